/*
 * Queries that lakefdw generates, whose tables and operators are bound by OID.
 *
 * A lock on a table does not protect its qualified name.  The owner of a schema can exchange it
 * for another, and a query that used the name would then run that role's views and functions,
 * and return whatever rows and types it chooses.
 *
 * The parser therefore sees each table as an ephemeral named relation, which it finds without a
 * schema.  Afterwards, we turn those into ordinary range table entries.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/catalog.h"
#include "catalog/heap.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "parser/parse_expr.h"
#include "parser/parsetree.h"
#include "storage/lmgr.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"
#include "utils/typcache.h"

#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/internal_query.h"
#include "pg/util/lake_objects.h"
#include "pg/util/user_code.h"

/* ---- placeholders ---- */

char *
internal_table(QueryScope *scope, Oid relid)
{
	EphemeralNamedRelation table = palloc0(sizeof *table);

	LockRelationOid(relid, AccessShareLock);
	table->md.name = psprintf("table_%u", relid);
	table->md.reliddesc = relid;
	if (scope->tables == NULL)
		scope->tables = create_queryEnv();
	if (get_ENR(scope->tables, table->md.name) == NULL)
		register_ENR(scope->tables, table);
	return table->md.name;
}

static Node *
relabel(Node *value, Oid type)
{
	return (Node *) makeRelabelType((Expr *) value, type, -1, InvalidOid, COERCE_IMPLICIT_CAST);
}

Node *
internal_column(const char *alias, const char *name, Oid type)
{
	ColumnRef  *column = makeNode(ColumnRef);

	column->fields = list_make2(makeString(pstrdup(alias)), makeString(pstrdup(name)));
	column->location = -1;
	return relabel((Node *) column, type);
}

char *
internal_expression(QueryScope *scope, Node *expression)
{
	scope->expressions = lappend(scope->expressions, expression);
	return psprintf("$%d", list_length(scope->expressions));
}

Node *
internal_comparison(Node *left, StrategyNumber strategy, Node *right, Oid collation)
{
	const TypeCacheEntry *type = lookup_type_cache(exprType(left), TYPECACHE_BTREE_OPFAMILY);
	Oid			input = type->btree_opintype;
	Oid			operator = get_opfamily_member(type->btree_opf, input, input, strategy);

	if (!OidIsValid(operator))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_FUNCTION),
				errmsg("could not identify an ordering operator for type %s",
					   format_type_be(type->type_id)));
	if (input != type->type_id && get_typtype(input) != TYPTYPE_PSEUDO)
	{
		left = relabel(left, input);
		right = relabel(right, input);
	}
	return (Node *) make_opclause(operator, BOOLOID, false, (Expr *) left, (Expr *) right,
								  InvalidOid, collation);
}

char *
internal_compare(QueryScope *scope, Node *left, StrategyNumber strategy, Node *right)
{
	return internal_expression(scope, internal_comparison(left, strategy, right, InvalidOid));
}

/* ---- analysis ---- */

static void
check_type(const char *column, Node *value, Oid type)
{
	if (getBaseType(exprType(value)) != getBaseType(type))
		ereport(ERROR,
				errcode(ERRCODE_DATATYPE_MISMATCH),
				errmsg("column \"%s\" has type %s, but type %s was expected",
					   column, format_type_be(exprType(value)), format_type_be(type)));
}

/* Expression mutator for the results of internal_column(); arg is the ParseState. */
static Node *
resolve_columns(Node *node, void *arg)
{
	ColumnRef  *column;
	Node	   *value;

	if (node == NULL || !IsA(node, RelabelType) || !IsA(((RelabelType *) node)->arg, ColumnRef))
		return expression_tree_mutator(node, resolve_columns, arg);
	column = (ColumnRef *) ((RelabelType *) node)->arg;
	value = transformExpr(arg, (Node *) column, ((ParseState *) arg)->p_expr_kind);
	check_type(strVal(llast(column->fields)), value, exprType(node));
	return exprType(value) == exprType(node) ? value : relabel(value, exprType(node));
}

static Node *
resolve_placeholder(ParseState *pstate, ParamRef *param)
{
	const QueryScope *scope = pstate->p_ref_hook_state;
	Node	   *result = resolve_columns(list_nth(scope->expressions, param->number - 1), pstate);

	fix_opfuncids(result);
	return result;
}

/* Ephemeral relations have no system columns, so supply those for a query on one table. */
static Node *
resolve_system_column(ParseState *pstate, ColumnRef *ref, Node *var)
{
	const FormData_pg_attribute *column = var != NULL || list_length(pstate->p_rtable) != 1 ? NULL :
		SystemAttributeByName(strVal(linitial(ref->fields)));

	return column == NULL ? NULL :
		(Node *) makeVar(1, column->attnum, column->atttypid, -1, InvalidOid, 0);
}

static void
set_parser_hooks(ParseState *pstate, void *scope)
{
	pstate->p_paramref_hook = resolve_placeholder;
	pstate->p_post_columnref_hook = resolve_system_column;
	pstate->p_ref_hook_state = scope;
}

static void
bind_table(Query *query, RangeTblEntry *rte, AclMode privilege)
{
	*rte = (RangeTblEntry)
	{
		.type = T_RangeTblEntry, .rtekind = RTE_RELATION, .relid = rte->relid, .eref = rte->eref
	};
	rte->enrname = pstrdup(INTERNAL_ENTRY_NAME);
	rte->rellockmode = privilege == ACL_SELECT ? AccessShareLock : RowExclusiveLock;
	LockRelationOid(rte->relid, rte->rellockmode);
	rte->relkind = get_rel_relkind(rte->relid);
	rte->inh = rte->relkind != RELKIND_FOREIGN_TABLE && privilege != ACL_INSERT;
	compat_require_privilege(query, rte, privilege, relation_owner(rte->relid));
}

/* Tree walker that replaces the ephemeral relations, and rejects any that were found by name */
static bool
bind_tables(Node *node, void *context)
{
	Query	   *query = (Query *) node;

	if (node == NULL || !IsA(node, Query))
		return expression_tree_walker(node, bind_tables, NULL);
	foreach_ptr(RangeTblEntry, rte, query->rtable)
	{
		if (rte->rtekind == RTE_RELATION && !IsCatalogRelationOid(rte->relid))
			elog(ERROR, "internal query names relation \"%s\"", get_rel_name(rte->relid));
		if (rte->rtekind == RTE_NAMEDTUPLESTORE)
			bind_table(query, rte,
					   foreach_current_index(rte) + 1 != query->resultRelation ? ACL_SELECT :
					   query->commandType == CMD_INSERT ? ACL_INSERT : ACL_DELETE);
	}
	return query_tree_walker(query, bind_tables, NULL, 0);
}

/* Analyzes a SELECT.  For another command, its first FROM item becomes the target. */
static Query *
analyze(QueryScope *scope, const char *sql, const List *types, CmdType command)
{
	SavedIdentity caller = identity_restrict(GetUserId());
	Query	   *query;
	ListCell   *entry;
	ListCell   *type;

	injection_point("before-parse");
	query = parse_analyze_withcb(linitial(pg_parse_query(sql)), sql, set_parser_hooks, scope,
								 scope->tables);
	identity_restore(&caller);
	if (ExecCleanTargetListLength(query->targetList) != list_length(types))
		elog(ERROR, "internal query has the wrong number of columns");
	forboth(entry, query->targetList, type, types)
		check_type(lfirst_node(TargetEntry, entry)->resname,
				   (Node *) lfirst_node(TargetEntry, entry)->expr, lfirst_oid(type));
	query->commandType = command;
	query->resultRelation = command != CMD_SELECT;
	/* pg_stat_statements would look for the text when the query runs. */
	query->queryId = 0;
	(void) bind_tables((Node *) query, NULL);
	return query;
}

Query *
internal_select(QueryScope *scope, const char *sql, const List *types)
{
	return analyze(scope, sql, types, CMD_SELECT);
}

Query *
internal_delete(QueryScope *scope, Oid relid, const char *condition)
{
	return analyze(scope,
				   psprintf("SELECT FROM %s s WHERE %s", internal_table(scope, relid), condition),
				   NIL, CMD_DELETE);
}

Query *
internal_insert(QueryScope *scope, Oid relid, const char *sql)
{
	Relation	rel = table_open(relid, RowExclusiveLock);
	List	   *types = NIL;
	Query	   *query;

	for (int i = 0; i < rel->rd_att->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(rel->rd_att, i);

		if (!column->attisdropped && !column->attgenerated)
			types = lappend_oid(types, column->atttypid);
	}
	query = analyze(scope,
					psprintf("SELECT r.* FROM %s, (%s) r", internal_table(scope, relid), sql),
					types, CMD_INSERT);
	query->jointree->fromlist = list_delete_first(query->jointree->fromlist);
	for (int i = 0, next = 0; i < rel->rd_att->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(rel->rd_att, i);
		TargetEntry *entry;

		if (column->attisdropped || column->attgenerated)
			continue;
		entry = list_nth(query->targetList, next++);
		entry->resno = column->attnum;
		entry->expr = (Expr *)
			coerce_to_target_type(NULL, (Node *) entry->expr, exprType((Node *) entry->expr),
								  column->atttypid, column->atttypmod, COERCION_ASSIGNMENT,
								  COERCE_IMPLICIT_CAST, -1);
	}
	table_close(rel, NoLock);
	return query;
}

/* ---- execution ---- */

/* The planner simplifies the expressions of a table's statistics, constraints and indexes. */
PlannedStmt *
internal_plan(Query *query)
{
	Oid			relid = query->rtable == NIL ? InvalidOid : rt_fetch(1, query->rtable)->relid;
	int			options = query->commandType == CMD_INSERT ? CURSOR_OPT_PARALLEL_OK : 0;
	SavedIdentity caller = identity_reduce(relation_owner(relid));
	PlannedStmt *plan;

	if (identity_forbids_user_code())
		plan = user_code_plan(query, INTERNAL_QUERY_TEXT, options);
	else
		plan = compat_plan_query(query, INTERNAL_QUERY_TEXT, options, NULL);
	identity_restore(&caller);
	return plan;
}

typedef struct RowReceiver
{
	DestReceiver receiver;
	RowCallback callback;
	void	   *arg;
	MemoryContext context;
	TupleTableSlot *named;		/* has the descriptor of the result */
} RowReceiver;

static bool
receive_row(TupleTableSlot *row, DestReceiver *receiver)
{
	RowReceiver *self = (RowReceiver *) receiver;
	MemoryContext executor = MemoryContextSwitchTo(self->context);

	/* An Append returns the slots of its children, which can lack the names. */
	if (row->tts_tupleDescriptor->natts > 0 &&
		*NameStr(TupleDescAttr(row->tts_tupleDescriptor, 0)->attname) == '\0')
		row = ExecCopySlot(self->named, row);
	if (self->callback != NULL)
		self->callback(row, self->arg);
	MemoryContextSwitchTo(executor);
	return true;
}

uint64
internal_run(Query *query, RowCallback callback, void *arg)
{
	RowReceiver receiver = {*None_Receiver, callback, arg, CurrentMemoryContext};
	MemoryContext context = AllocSetContextCreate(CurTransactionContext, "internal query",
												  ALLOCSET_DEFAULT_SIZES);
	bool		writes = query->commandType != CMD_SELECT;
	const char *source = query->querySource == QSRC_VALIDATION ?
		VALIDATION_QUERY_TEXT : INTERNAL_QUERY_TEXT;
	QueryDesc  *run;
	uint64		rows;

	receiver.receiver.receiveSlot = receive_row;
	MemoryContextSwitchTo(context);
	PushCopiedSnapshot(GetActiveSnapshot());
	if (writes)
	{
		CommandCounterIncrement();
		UpdateActiveSnapshotCommandId();
	}
	run = CreateQueryDesc(internal_plan(query), source, GetActiveSnapshot(),
						  InvalidSnapshot, &receiver.receiver, NULL, NULL, 0);
	ExecutorStart(run, 0);
	receiver.named = MakeSingleTupleTableSlot(run->tupDesc, &TTSOpsVirtual);
	compat_executor_run(run);
	rows = run->estate->es_processed;
	ExecutorFinish(run);
	ExecDropSingleTupleTableSlot(receiver.named);
	ExecutorEnd(run);
	FreeQueryDesc(run);
	PopActiveSnapshot();
	if (writes)
		CommandCounterIncrement();
	MemoryContextSwitchTo(receiver.context);
	MemoryContextDelete(context);
	return rows;
}
