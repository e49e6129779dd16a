/*
 * Conversion of lake.at() in FROM into a scan of the foreign table.
 * planner_hook.c finds the calls.
 *
 * The expression that selects the version is stored in the range table
 * entry's TABLESAMPLE clause.  The planner maintains that clause through
 * subquery pull-up, LATERAL processing, constant folding and sublink
 * planning.  For a foreign table it otherwise ignores the clause, except to
 * check the parallel safety of its handler.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/sysattr.h"
#include "catalog/namespace.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/planner/time_travel.h"
#include "pg/pushdown/query_level.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/relcache_listener.h"
#include "pg/util/system_scan.h"

/* Position of the first argument of lake.at after the table */
#define FIRST_SELECTOR 1

/* ---- catalog lookups ---- */

static const struct
{
	const char *symbol;
	KnownFunction function;
}			known_functions[] = {
	{"lakefdw_at", FUNCTION_AT},
	{"lakefdw_changes", FUNCTION_CHANGES},
};

/*
 * Functions are identified by their C symbol, which only a superuser can
 * assign, so that another function named "at" is not mistaken for ours.
 */
KnownFunction
time_travel_identify(Oid function)
{
	HeapTuple	tuple;
	Form_pg_proc proc;
	KnownFunction found = FUNCTION_OTHER;

	if (function < FirstNormalObjectId)
		return FUNCTION_OTHER;
	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	if (!HeapTupleIsValid(tuple))
		return FUNCTION_OTHER;
	proc = (Form_pg_proc) GETSTRUCT(tuple);
	if (proc->prolang == ClanguageId && proc->proretset)
	{
		bool		is_null;
		Datum		datum = SysCacheGetAttr(PROCOID, tuple,
											Anum_pg_proc_prosrc, &is_null);
		const char *symbol = is_null ? "" : TextDatumGetCString(datum);

		for (int i = 0; i < lengthof(known_functions); i++)
		{
			if (strcmp(symbol, known_functions[i].symbol) == 0)
				found = known_functions[i].function;
		}
	}
	ReleaseSysCache(tuple);
	return found;
}

Oid
time_travel_companion(const char *name, const Oid *types, int count)
{
	Oid			found = GetSysCacheOid3(PROCNAMEARGSNSP, Anum_pg_proc_oid,
										CStringGetDatum(name),
										PointerGetDatum(buildoidvector(types,
																	   count)),
										ObjectIdGetDatum(get_namespace_oid(PRIVATE_SCHEMA, false)));

	if (!OidIsValid(found))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_FUNCTION),
				errmsg("function \"%s\" of extension \"lakefdw\" does not exist", name));
	return found;
}

/*
 * Returns the OID of lake_private.at_pin, the marker function that serves as the
 * TABLESAMPLE handler.  Unlike lake.at, it is parallel safe.
 */
static Oid
find_pin_function(void)
{
	static const Oid types[] = {INTERNALOID};

	return time_travel_companion("at_pin", types, lengthof(types));
}

Oid
time_travel_relation(Oid type, const char *function)
{
	Oid			relid = get_typ_typrelid(type);
	Relation	rel;

	extension_check_version();
	if (!SearchSysCacheExists1(TYPEOID, ObjectIdGetDatum(type)))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_TABLE),
				errmsg("table referenced by %s has been dropped", function));
	if (!OidIsValid(relid))
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("type %s is not the row type of a lake table",
					   format_type_be(type)),
				errhint("Write %s(NULL::table_name, ...).", function));
	/* The parser has not locked the table. Keep the lock for the planner. */
	rel = relation_open(relid, AccessShareLock);
	replica_reject_source(relid);
	if (!is_lake_foreign_table(relid))
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("\"%s\" is not a lake table", RelationGetRelationName(rel)),
				rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE ?
				errdetail("It is partitioned. Each lake partition has a history of its own, and heap partitions have none.") :
				0,
				rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE ?
				errhint("Call %s for each lake partition, and combine the results with UNION ALL.",
						function) :
				errhint("Write %s(NULL::table_name, ...).", function));
	relation_close(rel, NoLock);
	return relid;
}

/* ---- cached plans ---- */

/*
 * A table that has been planned through lake.at or lake.changes.
 *
 * The parse tree of a prepared statement depends on the function, but not on
 * the table, because the plan cache does not track row types.  When the table
 * changes, we force parse analysis to be repeated by simulating an
 * invalidation of the function.
 */
typedef struct ReadTable
{
	Oid			relid;			/* hash key */
	/* PROCOID hash values of the functions, newest first; 0 if unused */
	uint32		functions[lengthof(known_functions)];
} ReadTable;

/* The session's ReadTable entries; created on first use */
static HTAB * read_tables = NULL;

void
time_travel_depend(Oid relid, Oid function)
{
	uint32		hash = GetSysCacheHashValue1(PROCOID,
											 ObjectIdGetDatum(function));
	ReadTable  *entry;
	bool		is_known;

	if (read_tables == NULL)
	{
		HASHCTL		control = {
			.keysize = sizeof(Oid),
			.entrysize = sizeof(ReadTable)
		};

		read_tables = hash_create("tables of lake.at", 16, &control,
								  HASH_ELEM | HASH_BLOBS);
	}
	entry = hash_search(read_tables, &relid, HASH_ENTER, &is_known);
	if (!is_known)
		memset(entry->functions, 0, sizeof entry->functions);
	for (int i = 0; i < lengthof(entry->functions); i++)
	{
		uint32		other = entry->functions[i];

		entry->functions[i] = hash;
		if (other == hash || i == lengthof(entry->functions) - 1)
			break;
		hash = other;
	}
}

/* Invalidates the cached queries that call the entry's functions. */
static void
invalidate_functions(const ReadTable *entry)
{
	for (int i = 0; i < lengthof(entry->functions); i++)
	{
		if (entry->functions[i] != 0)
			CallSyscacheCallbacks(PROCOID, entry->functions[i]);
	}
}

/* Relcache invalidation callback. InvalidOid means all relations. */
static void
invalidate_queries(Datum arg, Oid relid)
{
	HASH_SEQ_STATUS all;
	const ReadTable *entry;

	if (read_tables == NULL)
		return;
	if (OidIsValid(relid))
	{
		entry = hash_search(read_tables, &relid, HASH_FIND, NULL);
		if (entry != NULL)
			invalidate_functions(entry);
		return;
	}
	hash_seq_init(&all, read_tables);
	while ((entry = hash_seq_search(&all)) != NULL)
		invalidate_functions(entry);
}

/* ---- selectors ---- */

Expr *
time_travel_selector(const RangeTblEntry *rte)
{
	return rte->tablesample == NULL ? NULL : linitial(rte->tablesample->args);
}

Oid
time_travel_function(const RangeTblEntry *rte)
{
	return rte->tablesample == NULL ? InvalidOid :
		DatumGetObjectId(lsecond_node(Const,
									  rte->tablesample->args)->constvalue);
}

/*
 * Returns the selector expression: the argument that is not a null constant.
 * If there are several, returns a row of them, and the executor checks that
 * exactly one is non-null.
 */
static Expr *
selector_argument(const FuncExpr *call)
{
	HeapTuple	tuple = system_cached_row(PROCOID, call->funcid);
	List	   *found = NIL;
	int			constants = 0;
	List	   *args;
	ListCell   *cell;
	RowExpr    *row;

	args = expand_function_arguments(call->args, false, call->funcresulttype,
									 tuple);
	for_each_from(cell, args, FIRST_SELECTOR)
	{
		Node	   *arg = lfirst(cell);
		Node	   *folded = eval_const_expressions(NULL, copyObject(arg));

		if (IsA(folded, Const) && ((Const *) folded)->constisnull)
			continue;
		if (IsA(folded, Const))
			constants++;
		found = lappend(found, arg);
	}
	if (constants > 1 || found == NIL)
		time_travel_check_count(constants);
	if (list_length(found) == 1)
		return linitial(found);
	row = makeNode(RowExpr);
	row->args = found;
	row->row_typeid = RECORDOID;
	row->row_format = COERCE_EXPLICIT_CALL;
	row->location = -1;
	return (Expr *) row;
}

/* ---- privileges ---- */

/* Context for finding the referenced columns of a range table entry */
typedef struct ColumnUse
{
	const Query *query;			/* query that contains the entry */
	Index		varno;
	int			depth;			/* current subquery depth below query */
	TupleDesc	desc;			/* the table's descriptor */
	Bitmapset  *attnums;		/* offset by
								 * FirstLowInvalidHeapAttributeNumber */
} ColumnUse;

static bool collect_columns(Node *node, void *arg);

/*
 * Collects the input columns that a join alias Var stands for.  A whole-row
 * reference stands for all of them.
 */
static void
collect_join_columns(const Var *var, const RangeTblEntry *join, ColumnUse *use)
{
	int			depth = use->depth;
	Node	   *columns = (Node *) join->joinaliasvars;

	if (var->varattno > 0)
		columns = list_nth(join->joinaliasvars, var->varattno - 1);
	use->depth = 0;
	collect_columns(columns, use);
	use->depth = depth;
}

/* Is this the test by which MERGE tells whether there is a source row? */
static bool
is_row_presence_test(const Node *node)
{
	const NullTest *test = (const NullTest *) node;

	return IsA(node, NullTest) && !test->argisrow && IsA(test->arg, Var) &&
		((const Var *) test->arg)->varattno == InvalidAttrNumber;
}

/* Tree walker that checks and collects the columns for a ColumnUse. */
static bool
collect_columns(Node *node, void *arg)
{
	ColumnUse  *use = arg;
	bool		result;

	if (node == NULL ||
		(use->query->mergeActionList != NIL && is_row_presence_test(node)))
		return false;
	if (IsA(node, Var))
	{
		Var		   *var = (Var *) node;
		RangeTblEntry *rte;

		if (var->varlevelsup != use->depth)
			return false;
		rte = rt_fetch(var->varno, use->query->rtable);
		if (rte->rtekind == RTE_JOIN)
			collect_join_columns(var, rte, use);
		else if (var->varno == use->varno)
		{
			binding_check_var(var, use->desc);
			use->attnums =
				bms_add_member(use->attnums, var->varattno -
							   FirstLowInvalidHeapAttributeNumber);
		}
		return false;
	}
	if (!IsA(node, Query))
		return expression_tree_walker(node, collect_columns, arg);
	use->depth++;
	result = query_tree_walker((Query *) node, collect_columns, arg,
							   QTW_IGNORE_JOINALIASES);
	use->depth--;
	return result;
}

/*
 * Returns the columns that need SELECT privilege, as the parser would find
 * them for an ordinary reference to the table.
 */
static Bitmapset *
referenced_columns(Query *query, Index varno, TupleDesc desc)
{
	ColumnUse	use = {.query = query, .varno = varno, .desc = desc};

	query_tree_walker(query, collect_columns, &use, QTW_IGNORE_JOINALIASES);
	return use.attnums;
}

/* Returns the columns of range table entry 1, with nulls for dropped ones. */
static List *
all_columns(TupleDesc desc)
{
	List	   *targets = NIL;

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(desc, i);
		Expr	   *value = column->attisdropped ?
			(Expr *) makeNullConst(INT4OID, -1, InvalidOid) :
			(Expr *) makeVar(1, i + 1, column->atttypid, column->atttypmod,
						 column->attcollation, 0);

		targets = lappend(targets,
						  makeTargetEntry(value, i + 1, pstrdup(NameStr(column->attname)), false));
	}
	return targets;
}

/* ---- conversion ---- */

void
time_travel_check_syntax(const RangeTblEntry *rte, const char *function)
{
	const RangeTblFunction *first = linitial(rte->functions);
	const char *shape = NULL;

	if (rte->funcordinality)
		shape = "WITH ORDINALITY";
	else if (list_length(rte->functions) > 1)
		shape = "ROWS FROM";
	else if (first->funccolnames != NIL)
		shape = "a column definition list";
	if (shape != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("%s cannot be used with %s", function, shape));
}

/*
 * The planner does not expand columns of joins in a TABLESAMPLE clause, and
 * we cannot do that until it has pulled up subqueries.  So the selector is
 * wrapped in a call of the marker, whose support function unwraps it at the
 * right time.
 *
 * The marker must not change how the query is classified.  It is STABLE, like
 * lake.at itself, and a selector that uses no columns goes without it.
 */
static Expr *
wrap_selector(Expr *selector, Oid marker)
{
	if (!contain_vars_of_level((Node *) selector, 0) &&
		!expression_is_correlated((Node *) selector))
		return selector;
	return (Expr *) makeFuncExpr(marker, exprType((Node *) selector),
								 list_make1(selector),
								 exprCollation((Node *) selector), InvalidOid,
								 COERCE_EXPLICIT_CALL);
}

Node *
time_travel_unwrap_selector(PlannerInfo *root, const FuncExpr *wrapper)
{
	Node	   *selector = linitial(wrapper->args);

	if (!root->hasJoinRTEs)
		return selector;
	return eval_const_expressions(root,
								  compat_flatten_join_alias_vars(root, selector));
}

/*
 * The parser never marks a table as LATERAL, and PostgreSQL 18 relies on that
 * when it expands virtual generated columns.  Subquery pull-up, which comes
 * later, does set the mark.
 */
RangeTblEntry *
time_travel_make_lateral(RangeTblEntry *rte, List *targets)
{
	RangeTblEntry *table = copyObject(rte);
	RangeTblRef *reference = makeNode(RangeTblRef);
	Query	   *query = makeNode(Query);

	IncrementVarSublevelsUp((Node *) table->tablesample, 1, 0);
	reference->rtindex = 1;
	query->commandType = CMD_SELECT;
	query->canSetTag = true;
	query->rtable = list_make1(table);
	query->jointree = makeFromExpr(list_make1(reference), NULL);
	query->targetList = targets;
	query->hasSubLinks = checkExprHasSubLink((Node *) table->tablesample);

	rte->rtekind = RTE_SUBQUERY;
	rte->subquery = query;
	rte->lateral = true;
	rte->relid = InvalidOid;
	rte->relkind = 0;
	rte->rellockmode = NoLock;
	rte->tablesample = NULL;
	return table;
}

/*
 * Vars need no renumbering.  The columns of a function that returns a table's
 * row type have the table's attribute numbers, even with dropped columns.
 */
void
time_travel_convert_call(Query *query, RangeTblEntry *rte, Index varno,
						 const FuncExpr *call, Oid view_owner)
{
	TableSampleClause *sample = makeNode(TableSampleClause);
	Expr	   *selector;
	Relation	rel;
	Bitmapset  *columns;

	time_travel_check_syntax(rte, "lake.at");
	rte->relid = time_travel_relation(call->funcresulttype, "lake.at");
	time_travel_depend(rte->relid, call->funcid);
	selector = selector_argument(call);
	sample->tsmhandler = find_pin_function();
	sample->args = list_make2(wrap_selector(selector, sample->tsmhandler),
							  makeConst(OIDOID, -1, InvalidOid, sizeof(Oid),
										ObjectIdGetDatum(call->funcid),
										false, true));
	rte->rtekind = RTE_RELATION;
	rte->relkind = RELKIND_FOREIGN_TABLE;
	rte->rellockmode = AccessShareLock;
	rte->inh = false;
	rte->tablesample = sample;
	rte->functions = NIL;
	rte->lateral = false;

	rel = relation_open(rte->relid, NoLock);
	columns = referenced_columns(query, varno, RelationGetDescr(rel));
	if (contain_vars_of_level((Node *) selector, 0))
	{
		RangeTblEntry *table = time_travel_make_lateral(rte, all_columns(RelationGetDescr(rel)));

		compat_require_select(rte->subquery, table, columns, view_owner);
	}
	else
		compat_require_select(query, rte, columns, view_owner);
	relation_close(rel, NoLock);
}

void
time_travel_init(void)
{
	relcache_listen(invalidate_queries);
}
