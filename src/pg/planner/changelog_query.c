/*
 * Expansion of lake.changes() in FROM into this subquery:
 *
 *	SELECT s.type, s.ordinal, s.snapshot_id, r.row
 *	FROM lake_private.change_parts(...) s, LATERAL (SELECT t FROM <t for s.part>) r(row)
 *
 * The planner pulls it up.  Then (c."row").id is a column of t, conditions on
 * it reach the scan, and conditions on the other columns keep parts from being
 * read at all.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/sysattr.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteManip.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/planner/changelog_query.h"
#include "pg/planner/time_travel.h"
#include "pg/pushdown/changelog_part.h"
#include "pg/util/compat.h"
#include "pg/util/system_scan.h"

/* Positions in the argument list of lake.changes; the table is at 0 */
enum
{
	ARGUMENT_FROM = 1,
	ARGUMENT_TO,
	ARGUMENT_FROM_AS_OF = 5,	/* followed by from_ref */
	ARGUMENT_TO_AS_OF = 7		/* followed by to_ref */
};

/* Columns of lake_private.change_parts; lake.changes returns the first three */
static const struct
{
	const char *name;
	Oid			type;
}			part_columns[] = {
	{"_change_type", TEXTOID},
	{"_change_ordinal", INT4OID},
	{"_commit_snapshot_id", INT8OID},
	{"part", BYTEAOID},
};

#define PART_COLUMN lengthof(part_columns)

/* Range table indexes in the generated subquery */
enum
{
	PARTS_VARNO = 1,
	TABLE_VARNO
};

/* Builds a Var for a column of lake_private.change_parts, counting from 1. */
static Var *
part_var(int column)
{
	Oid			type = part_columns[column - 1].type;

	return makeVar(PARTS_VARNO, column, type, -1, get_typcollation(type), 0);
}

/*
 * Returns a copy of the call's arguments in positional order, with defaults
 * filled in and Vars adjusted for use in the subquery.
 */
static List *
call_arguments(const FuncExpr *call)
{
	HeapTuple	tuple = system_cached_row(PROCOID, call->funcid);
	List	   *args;

	args = copyObject(expand_function_arguments(call->args, false,
												call->funcresulttype, tuple));
	IncrementVarSublevelsUp((Node *) args, 1, 0);
	return args;
}

/*
 * Builds the range table entry for lake_private.change_parts.  That function checks
 * no privileges, relying on the table's entry in the subquery, and so accepts
 * only calls that are marked with CHANGE_PARTS_FORMAT.  If the table is read
 * as another role, that role follows the declared arguments, where no user can
 * supply it.
 */
static RangeTblEntry *
make_parts(const FuncExpr *call, Oid relid, Oid user, List *args, const char *alias)
{
	static const Oid types[] = {REGCLASSOID, INT8OID, INT8OID, TEXTARRAYOID,
	BOOLOID, TIMESTAMPTZOID, TEXTOID, TIMESTAMPTZOID, TEXTOID};
	Oid			function = time_travel_companion("change_parts",
												 types, lengthof(types));
	RangeTblEntry *rte = makeNode(RangeTblEntry);
	RangeTblFunction *part = makeNode(RangeTblFunction);
	List	   *table = list_make1(makeConst(REGCLASSOID, -1, InvalidOid,
											 sizeof(Oid),
											 ObjectIdGetDatum(relid), false,
											 true));

	if (OidIsValid(user))
		args = lappend(list_copy(args),
					   makeConst(REGROLEOID, -1, InvalidOid, sizeof(Oid),
								 ObjectIdGetDatum(user), false, true));
	part->funcexpr = (Node *)
		makeFuncExpr(function, RECORDOID,
					 list_concat(table, list_copy_tail(args, ARGUMENT_FROM)),
					 InvalidOid, DEFAULT_COLLATION_OID,
					 CHANGE_PARTS_FORMAT);
	((FuncExpr *) part->funcexpr)->funcretset = true;
	part->funccolcount = PART_COLUMN;
	rte->rtekind = RTE_FUNCTION;
	rte->functions = list_make1(part);
	rte->eref = makeAlias(alias, NIL);
	for (int i = 0; i < PART_COLUMN; i++)
		rte->eref->colnames = lappend(rte->eref->colnames,
									  makeString(pstrdup(part_columns[i].name)));
	rte->lateral = contain_vars_of_level((Node *) args, 1);
	rte->inFromCl = true;
	return rte;
}

/* Returns the table's column names, with "" for dropped columns. */
static List *
column_names(Oid relid)
{
	Relation	rel = relation_open(relid, NoLock);
	TupleDesc	desc = RelationGetDescr(rel);
	List	   *names = NIL;

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);

		names = lappend(names, makeString(pstrdup(attribute->attisdropped ? "" :
												  NameStr(attribute->attname))));
	}
	relation_close(rel, NoLock);
	return names;
}

/* Does the expression depend on rows of any query level? */
static bool
depends_on_rows(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	return IsA(node, Var) || IsA(node, PlaceHolderVar) || IsA(node, SubLink) ||
		expression_tree_walker(node, depends_on_rows, arg);
}

/*
 * Returns a selector expression for one end of the range, for use in estimates.  It
 * omits arguments that depend on other relations, so that it does not add a lateral
 * reference to the table.
 */
static Expr *
selector_for_estimate(List *args, int snapshot, int as_of)
{
	const int	positions[] = {snapshot, as_of, as_of + 1};
	RowExpr    *row = makeNode(RowExpr);

	row->row_typeid = RECORDOID;
	row->row_format = COERCE_EXPLICIT_CALL;
	row->location = -1;
	for (int i = 0; i < lengthof(positions); i++)
	{
		Node	   *arg = list_nth(args, positions[i]);

		if (!depends_on_rows(arg, NULL))
			row->args = lappend(row->args, copyObject(arg));
	}
	return (Expr *) row;
}

/*
 * Builds the range table entry for the table.  As in time_travel.c, its
 * TABLESAMPLE clause holds the selector, here a part, and the function's OID.
 * These are followed by the two ends of the range for changelog_bounds().
 */
static RangeTblEntry *
make_table(const FuncExpr *call, Oid relid, List *args)
{
	static const Oid types[] = {INTERNALOID};
	RangeTblEntry *rte = makeNode(RangeTblEntry);
	TableSampleClause *sample = makeNode(TableSampleClause);

	sample->tsmhandler = time_travel_companion("at_pin", types,
											   lengthof(types));
	sample->args = list_make4(part_var(PART_COLUMN),
							  makeConst(OIDOID, -1, InvalidOid, sizeof(Oid),
										ObjectIdGetDatum(call->funcid), false,
										true),
							  selector_for_estimate(args, ARGUMENT_FROM, ARGUMENT_FROM_AS_OF),
							  selector_for_estimate(args, ARGUMENT_TO, ARGUMENT_TO_AS_OF));
	rte->rtekind = RTE_RELATION;
	rte->relid = relid;
	rte->relkind = RELKIND_FOREIGN_TABLE;
	rte->rellockmode = AccessShareLock;
	rte->tablesample = sample;
	rte->eref = makeAlias(get_rel_name(relid), column_names(relid));
	rte->inFromCl = true;
	return rte;
}

bool
changelog_bounds(const RangeTblEntry *rte, Expr **from, Expr **to)
{
	if (rte->tablesample == NULL || list_length(rte->tablesample->args) != 4)
		return false;
	*from = lthird(rte->tablesample->args);
	*to = lfourth(rte->tablesample->args);
	return true;
}

/* Builds a target entry for a column that holds the table's whole row. */
static TargetEntry *
row_target(AttrNumber resno, int varno, AttrNumber attnum, Oid row_type)
{
	return makeTargetEntry((Expr *) makeVar(varno, attnum, row_type, -1, InvalidOid, 0),
						   resno, pstrdup("row"), false);
}

/* Builds the target list: the three change columns and the whole row. */
static List *
make_target_list(Oid row_type)
{
	List	   *targets = NIL;

	for (int i = 1; i < PART_COLUMN; i++)
		targets = lappend(targets,
						  makeTargetEntry((Expr *) part_var(i), i,
										  pstrdup(part_columns[i - 1].name),
										  false));
	return lappend(targets, row_target(PART_COLUMN, TABLE_VARNO, 1, row_type));
}

static Node *
make_reference(int varno)
{
	RangeTblRef *reference = makeNode(RangeTblRef);

	reference->rtindex = varno;
	return (Node *) reference;
}

/*
 * Returns the whole row and each column, in the form of selectedCols.  The former covers the
 * privileges, but pgaudit looks only at the latter for an audit role with grants on columns.
 */
static Bitmapset *
all_columns(Oid relid)
{
	Relation	rel = relation_open(relid, AccessShareLock);
	TupleDesc	desc = RelationGetDescr(rel);
	Bitmapset  *columns = bms_make_singleton(-FirstLowInvalidHeapAttributeNumber);

	for (int i = 0; i < desc->natts; i++)
	{
		if (!TupleDescAttr(desc, i)->attisdropped)
			columns = bms_add_member(columns, i + 1 - FirstLowInvalidHeapAttributeNumber);
	}
	relation_close(rel, NoLock);
	return columns;
}

/*
 * Rows are compared on all columns, whichever ones the query references, so
 * SELECT privilege is required on all of them.
 */
void
changelog_convert_call(RangeTblEntry *rte, const FuncExpr *call,
					   Oid view_owner)
{
	Query	   *query = makeNode(Query);
	List	   *args = call_arguments(call);
	Oid			row_type = exprType(linitial(args));
	Oid			relid;
	RangeTblEntry *rows;
	RangeTblEntry *table;

	time_travel_check_syntax(rte, "lake.changes");
	relid = time_travel_relation(row_type, "lake.changes");
	time_travel_depend(relid, call->funcid);
	rows = make_table(call, relid, args);
	table = time_travel_make_lateral(rows,
									 list_make1(row_target(1, 1, InvalidAttrNumber, row_type)));
	rows->eref = makeAlias("rows", list_make1(makeString("row")));
	compat_copy_reader(table, rte);
	query->commandType = CMD_SELECT;
	query->canSetTag = true;
	compat_require_select(rows->subquery, table, all_columns(relid), view_owner);
	query->rtable = list_make2(make_parts(call, relid, compat_check_as_user(rows->subquery, table),
										  args, rte->eref->aliasname), rows);
	query->jointree = makeFromExpr(list_make2(make_reference(PARTS_VARNO),
											  make_reference(TABLE_VARNO)),
								   NULL);
	query->targetList = make_target_list(row_type);
	query->hasSubLinks = checkExprHasSubLink((Node *) args);
	rte->rtekind = RTE_SUBQUERY;
	rte->subquery = query;
	rte->functions = NIL;
}
