/*
 * Members of structs and documents as additional columns of the scan tuple.
 *
 * fdw_scan_tlist lists the table's columns, followed by expressions such as
 * "attrs ->> 'mode'".  The planner then replaces these in the scan's quals and
 * target list with plain Vars.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "catalog/pg_type.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/restrictinfo.h"
#include "utils/rel.h"

#include "pg/planner/member_columns.h"
#include "pg/pushdown/plan_private.h"
#include "pg/pushdown/quals/member_path.h"
#include "pg/util/compat.h"

typedef struct MemberSearch
{
	const PlannerInfo *root;
	const RelOptInfo *rel;
} MemberSearch;

/*
 * Should a path become a column?  The scan may compute that for rows that its quals reject.  A
 * policy counts even if the user may read the partition itself, as under FORCE ROW LEVEL SECURITY:
 * the operand can come from the caller of a SECURITY DEFINER function.
 */
static bool
is_wanted(const MemberSearch *search, const MemberPath *path)
{
	const RelOptInfo *rel = search->rel;
	const LakePlan *plan = rel->fdw_private;
	bool		has_policy = rel->baserestrict_min_security < search->root->qual_security_level;

	if ((has_policy || plan->hides_values) && member_path_can_leak(path))
		return false;
	return member_path_is_column(plan->relation, rel->relid, path);
}

/* Tree walker.  arg is a MemberSearch. */
static bool
find_members(Node *node, void *arg)
{
	const MemberSearch *search = arg;
	const RelOptInfo *rel = search->rel;
	LakePlan   *plan = rel->fdw_private;
	MemberPath	path;

	if (node == NULL)
		return false;
	if (member_path_match(node, &path) && is_wanted(search, &path))
	{
		plan->members = list_append_unique(plan->members, node);
		return false;
	}
	if (IsA(node, Var) && ((Var *) node)->varno == rel->relid)
		plan->whole_columns = lappend_int(plan->whole_columns, ((Var *) node)->varattno);
	return expression_tree_walker(node, find_members, arg);
}

/* EvalPlanQual, whole rows and system columns all need the table's row type. */
static bool
may_add_columns(const PlannerInfo *root, const LakePlan *plan)
{
	CmdType		command = root->parse->commandType;
	int			first = bms_next_member(plan->attnums, -1);

	return (command == CMD_SELECT || command == CMD_INSERT) && root->rowMarks == NIL &&
		!plan->reads_changes && (first < 0 || first > 0 - FirstLowInvalidHeapAttributeNumber);
}

/* Tree walker that finds values which can change at a rescan.  arg is the RelOptInfo. */
static bool
has_outer_value(Node *node, void *arg)
{
	if (node == NULL)
		return false;
	if (IsA(node, Var))
		return ((Var *) node)->varno != ((RelOptInfo *) arg)->relid;
	if (IsA(node, Param))
		return ((Param *) node)->paramkind == PARAM_EXEC;
	return expression_tree_walker(node, has_outer_value, arg);
}

void
member_columns_find_keys(PlannerInfo *root, RelOptInfo *rel, const List *pushed)
{
	MemberSearch search = {.root = root, .rel = rel};
	ListCell   *cell;

	foreach(cell, pushed)
	{
		if (may_add_columns(root, rel->fdw_private) && has_outer_value(lfirst(cell), rel))
			find_members(lfirst(cell), &search);
	}
}

void
member_columns_find(PlannerInfo *root, RelOptInfo *rel)
{
	LakePlan   *plan = rel->fdw_private;
	MemberSearch search = {.root = root, .rel = rel};

	if (!may_add_columns(root, plan))
		return;
	find_members((Node *) rel->reltarget->exprs, &search);
	find_members((Node *) extract_actual_clauses(plan->local, false), &search);
}

static List *
append_entry(List *tlist, Expr *expr)
{
	return lappend(tlist, makeTargetEntry(expr, list_length(tlist) + 1, NULL, false));
}

/* Returns a target list in which the columns have their attribute numbers. */
static List *
table_tlist(Oid relid, Index varno)
{
	Relation	rel = table_open(relid, NoLock);
	List	   *tlist = NIL;

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute form = TupleDescAttr(RelationGetDescr(rel), i);

		if (form->attisdropped)
			tlist = append_entry(tlist, (Expr *) makeNullConst(INT4OID, -1, InvalidOid));
		else
			tlist = append_entry(tlist, (Expr *) makeVar(varno, i + 1, form->atttypid,
														 form->atttypmod, form->attcollation, 0));
	}
	table_close(rel, NoLock);
	return tlist;
}

void
member_columns_add(const LakePlan *plan, ForeignScan *scan)
{
	ListCell   *attnums = list_nth_cell(scan->fdw_private, LAKE_PRIVATE_ATTNUMS);
	List	   *fetched = NIL;
	ListCell   *cell;

	if (plan->members == NIL)
		return;
	scan->fdw_scan_tlist = table_tlist(plan->relation->relid, scan->scan.scanrelid);
	foreach(cell, plan->members)
		scan->fdw_scan_tlist = append_entry(scan->fdw_scan_tlist, copyObject(lfirst(cell)));
	foreach(cell, (List *) lfirst(attnums))
	{
		if (list_member_int(plan->whole_columns, lfirst_int(cell)))
			fetched = lappend_int(fetched, lfirst_int(cell));
	}
	lfirst(attnums) = fetched;
}
