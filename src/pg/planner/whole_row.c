/*
 * Finds the columns that a scan fetches only as part of a whole row.
 *
 * The planner adds a whole-row reference for the target of UPDATE and DELETE
 * ... RETURNING, and for any foreign table that EvalPlanQual may have to
 * recheck.  An unconvertible value in such a row must not fail the statement
 * unless something reads it.  UPDATE itself copies the unassigned columns from
 * the data file.  Most such columns are therefore not read at all.
 *
 * Sets of attribute numbers are offset as by pull_varattnos.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "nodes/makefuncs.h"
#include "optimizer/appendinfo.h"
#include "optimizer/optimizer.h"
#include "optimizer/plancat.h"
#include "optimizer/prep.h"
#include "optimizer/tlist.h"
#include "parser/parsetree.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "pg/planner/rel_info.h"
#include "pg/planner/whole_row.h"
#include "pg/pushdown/system_columns.h"
#include "pg/relation/trusted_constraint.h"
#include "pg/util/compat.h"

#define MEMBER(attnum)	((attnum) - FirstLowInvalidHeapAttributeNumber)
#define WHOLE_ROW		MEMBER(0)

/* Does the query itself mention the whole row, apart from RETURNING? */
static bool
mentions_whole_row(PlannerInfo *root, RelOptInfo *top, RelOptInfo *rel)
{
	Bitmapset  *attnums = NULL;
	ListCell   *cell;

	/* Member 0 stands for the target list, the others for joins. */
	if (bms_next_member(top->attr_needed[0 - top->min_attr], 0) > 0)
		return true;
	foreach_ptr(TargetEntry, entry, root->processed_tlist)
	{
		if (!entry->resjunk || entry->resname == NULL ||
			strncmp(entry->resname, "wholerow", strlen("wholerow")) != 0)
			pull_varattnos((Node *) entry->expr, top->relid, &attnums);
	}
	foreach(cell, root->placeholder_list)
		pull_varattnos((Node *) lfirst_node(PlaceHolderInfo, cell)->ph_var, top->relid, &attnums);
	foreach(cell, rel->baserestrictinfo)
		pull_varattnos((Node *) lfirst_node(RestrictInfo, cell)->clause,
					   rel->relid, &attnums);
	return bms_is_member(WHOLE_ROW, attnums);
}

/*
 * Returns the columns that constraints and generated columns read, and the latter themselves.
 * Assigning DEFAULT to one keeps its old value, unless a column that it depends on changes.
 */
static Bitmapset *
checked_columns(Oid relid)
{
	Relation	rel = table_open(relid, NoLock);
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	Bitmapset  *attnums = NULL;

	for (int i = 0; constr != NULL && i < constr->num_check; i++)
		pull_varattnos(stringToNode(constr->check[i].ccbin), 1, &attnums);
	for (int i = 0; constr != NULL && i < constr->num_defval; i++)
	{
		pull_varattnos(stringToNode(constr->defval[i].adbin), 1, &attnums);
		if (get_attgenerated(relid, constr->defval[i].adnum) == ATTRIBUTE_GENERATED_STORED)
			attnums = bms_add_member(attnums, MEMBER(constr->defval[i].adnum));
	}
	pull_varattnos((Node *) trusted_partition_qual(relid), 1, &attnums);
	table_close(rel, NoLock);
	return attnums;
}

/* Translates columns of the table that the query names to those of a child. */
static Bitmapset *
translate(const Bitmapset *attnums, Oid parent, Oid child)
{
	Bitmapset  *result = NULL;
	int			member = -1;

	while ((member = bms_next_member(attnums, member)) >= 0)
	{
		AttrNumber	attnum = member + FirstLowInvalidHeapAttributeNumber;

		if (attnum > 0 && parent != child)
			attnum = get_attnum(child, get_attname(parent, attnum, false));
		result = bms_add_member(result, MEMBER(attnum));
	}
	return result;
}

/* Returns the columns that are read after the plan has produced a row. */
static Bitmapset *
columns_read_later(PlannerInfo *root, Index top, Oid relid)
{
	Query	   *query = root->parse;
	Oid			parent = planner_rt_fetch(top, root)->relid;
	Bitmapset  *used = NULL;
	Bitmapset  *assigned = NULL;
	ListCell   *cell;

	pull_varattnos((Node *) query->returningList, top, &used);
	pull_varattnos((Node *) query->withCheckOptions, top, &used);
	if (query->commandType == CMD_MERGE)
	{
		pull_varattnos((Node *) query->mergeActionList, top, &used);
		pull_varattnos(*compat_merge_condition(query), top, &used);
	}
	used = translate(used, parent, relid);
	if (top != query->resultRelation || query->commandType == CMD_DELETE)
		return used;
	used = bms_join(used, checked_columns(relid));

	/* These see the new values of assigned columns, except through OLD. */
	foreach(cell, pull_vars_of_level((Node *) query->returningList, 0))
	{
		if (!IsA(lfirst(cell), Var) || compat_var_is_old(lfirst(cell)))
			return used;
	}
	foreach(cell, root->update_colnos)
		assigned = bms_add_member(assigned, MEMBER(lfirst_int(cell)));
	return bms_del_members(used, translate(assigned, parent, relid));
}

List *
whole_row_unused_columns(PlannerInfo *root, RelOptInfo *rel, List *pushed)
{
	const LakePlan *plan = rel->fdw_private;
	Index		top = rel->relid;
	Bitmapset  *used;
	List	   *unused = NIL;

	if (!bms_is_member(WHOLE_ROW, plan->attnums))
		return NIL;
	if (IS_OTHER_REL(rel))
		top = bms_singleton_member(rel->top_parent_relids);
	if (planner_rt_fetch(top, root)->rtekind != RTE_RELATION ||
		mentions_whole_row(root, root->simple_rel_array[top], rel))
		return NIL;
	used = columns_read_later(root, top, plan->relation->relid);
	if (top != root->parse->resultRelation)
	{
		if (get_plan_rowmark(root->rowMarks, top) == NULL)
			return NIL;
		/* EvalPlanQual evaluates these on the saved row. */
		pull_varattnos((Node *) pushed, rel->relid, &used);
	}
	else if (root->parse->commandType == CMD_MERGE ?
			 has_row_triggers(root, rel->relid, CMD_UPDATE) ||
			 has_row_triggers(root, rel->relid, CMD_DELETE) :
			 root->parse->querySource != QSRC_TABLE_REWRITE &&
			 has_row_triggers(root, rel->relid, root->parse->commandType))
		return NIL;
	if (bms_is_member(WHOLE_ROW, used))
		return NIL;
	used = bms_add_members(used, plan->attnums);
	for (AttrNumber attnum = 1; attnum <= rel->max_attr; attnum++)
	{
		if (!bms_is_member(MEMBER(attnum), used))
			unused = lappend_int(unused, attnum);
	}
	return unused;
}

/*
 * Removes from omitted the columns whose old values are in the new row of an UPDATE and
 * could be noticed there: by a NOT NULL constraint, or in the detail of an error.
 */
static List *
keep_visible_columns(PlannerInfo *root, Oid relid, const List *colnos, List *omitted)
{
	Relation	rel = table_open(relid, NoLock);
	Bitmapset  *constrained = checked_columns(relid);
	Bitmapset  *assigned = NULL;
	bool		can_fail;
	ListCell   *cell;

	for (int i = 0; i < RelationGetDescr(rel)->natts; i++)
	{
		if (TupleDescAttr(RelationGetDescr(rel), i)->attnotnull)
			constrained = bms_add_member(constrained, MEMBER(i + 1));
	}
	table_close(rel, NoLock);
	foreach(cell, colnos)
		assigned = bms_add_member(assigned, MEMBER(lfirst_int(cell)));
	assigned = translate(assigned, planner_rt_fetch(root->parse->resultRelation, root)->relid,
						 relid);
	can_fail = root->parse->withCheckOptions != NIL || bms_overlap(assigned, constrained);
	foreach(cell, omitted)
	{
		if (!bms_is_member(MEMBER(lfirst_int(cell)), assigned) &&
			(can_fail || bms_is_member(MEMBER(lfirst_int(cell)), constrained)))
			omitted = foreach_delete_current(omitted, cell);
	}
	return omitted;
}

List *
whole_row_omitted_columns(PlannerInfo *root, RelOptInfo *rel, const List *unused)
{
	Oid			relid = planner_rt_fetch(rel->relid, root)->relid;
	List	   *omitted = list_copy(unused);

	if (omitted == NIL || !bms_is_member(rel->relid, root->all_result_relids))
		return omitted;
	if (root->parse->commandType == CMD_UPDATE)
		return keep_visible_columns(root, relid, root->update_colnos, omitted);
	foreach_ptr(const MergeAction, action, root->parse->mergeActionList)
	{
		if (action->commandType == CMD_UPDATE)
			omitted = keep_visible_columns(root, relid, action->updateColnos, omitted);
	}
	return omitted;
}

void
whole_row_add_to_merge(PlannerInfo *root, Oid relid, RelOptInfo *rel)
{
	Relation	table;

	/*
	 * Some versions, such as 17.12, add the named target to
	 * leaf_result_relids later.
	 */
	if (!plan_is_lake_rel(rel) ||
		(rel->relid == root->parse->resultRelation ? planner_rt_fetch(rel->relid, root)->inh :
		 !bms_is_member(rel->relid, root->leaf_result_relids)))
		return;
	table = table_open(relid, NoLock);
	system_columns_check_target(root, table);
	table_close(table, NoLock);
	add_row_identity_var(root, makeVar(rel->relid, InvalidAttrNumber, RECORDOID, -1, InvalidOid, 0),
						 rel->relid, "wholerow");
}

void
whole_row_set_type(PlannerInfo *root, RelOptInfo *rel, Oid relid)
{
	List	   *exprs;

	if (rel->relid != root->parse->resultRelation)
		return;
	exprs = list_concat(get_tlist_exprs(root->processed_tlist, true),
						rel->reltarget->exprs);
	foreach_ptr(Var, var, exprs)
	{
		if (IsA(var, Var) && var->varno == rel->relid && var->varattno == 0)
			var->vartype = get_rel_type_id(relid);
	}
}
