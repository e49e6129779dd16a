/*
 * Rejects the system columns of lake tables, other than tableoid.  The
 * executor would supply meaningless values for them.
 */
#include "postgres.h"

#include "catalog/heap.h"
#include "commands/trigger.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/prep.h"
#include "parser/parsetree.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "pg/pushdown/system_columns.h"
#include "pg/util/compat.h"

static const char *
qualified_name(Oid relid)
{
	return psprintf("%s.%s", get_namespace_name(get_rel_namespace(relid)),
					get_rel_name(relid));
}

/*
 * Raises an error if attnums, which is offset as by pull_varattnos(),
 * contains an unsupported system column. name is the name of the table.
 */
static void
reject_system_columns(const char *name, const Bitmapset *attnums,
					  bool allow_tid)
{
	int			member = -1;

	while ((member = bms_next_member(attnums, member)) >= 0)
	{
		int			attnum = member + FirstLowInvalidHeapAttributeNumber;
		NameData	column;

		if (attnum >= 0)
			break;
		if (attnum == TableOidAttributeNumber ||
			(allow_tid && attnum == SelfItemPointerAttributeNumber))
			continue;
		column = SystemAttributeDefinition(attnum)->attname;
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("lake table %s has no system column \"%s\"",
					   name, NameStr(column)),
				errhint("Columns named _file and _pos identify rows."));
	}
}

typedef struct CtidCount
{
	int			varno;
	int			level;			/* current subquery nesting depth */
	int			references;
} CtidCount;

/* Tree walker that counts the references to one relation's ctid. */
static bool
count_ctid_references(Node *node, CtidCount *count)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
	{
		count->level++;
		query_tree_walker((Query *) node, count_ctid_references, count, 0);
		count->level--;
		return false;
	}
	if (IsA(node, Var))
	{
		const Var  *var = (const Var *) node;

		if (var->varno == count->varno && var->varlevelsup == count->level &&
			var->varattno == SelfItemPointerAttributeNumber)
			count->references++;
	}
	return expression_tree_walker(node, count_ctid_references, count);
}

/*
 * Is the relation's ctid needed only by a row mark?
 *
 * When a parent table is locked, or joined in an UPDATE, DELETE or MERGE, the
 * planner fetches ctid from all of its children, but uses it only for heap
 * tables.  That adds one reference to the query; any other is the user's.
 */
static bool
ctid_is_only_for_row_mark(const PlannerInfo *root, const RelOptInfo *rel)
{
	const PlanRowMark *mark = get_plan_rowmark(root->rowMarks, rel->relid);
	Query		query = *root->parse;
	CtidCount	count = {.level = -1};

	if (mark == NULL)
		return false;
	mark = get_plan_rowmark(root->rowMarks, mark->prti);
	if (mark->allMarkTypes == (1 << ROW_MARK_COPY))
		return false;
	count.varno = mark->rti;
	query.targetList = root->processed_tlist;
	count_ctid_references((Node *) &query, &count);
	return count.references == 1;
}

Bitmapset *
system_columns_check_scan(PlannerInfo *root, RelOptInfo *baserel,
						  const char *name, Bitmapset *attnums, bool is_target)
{
	if (ctid_is_only_for_row_mark(root, baserel))
		attnums = bms_del_member(attnums, SelfItemPointerAttributeNumber -
								 FirstLowInvalidHeapAttributeNumber);
	/* system_columns_check_target has rejected the user's own references. */
	reject_system_columns(name, attnums, is_target);
	return attnums;
}

void
system_columns_check_target(PlannerInfo *root, Relation relation)
{
	Query	   *query = root->parse;
	Index		varno = query->resultRelation;
	Bitmapset  *attnums = NULL;

	pull_varattnos((Node *) query->targetList, varno, &attnums);
	pull_varattnos((Node *) query->jointree, varno, &attnums);
	pull_varattnos((Node *) query->returningList, varno, &attnums);
	pull_varattnos((Node *) query->mergeActionList, varno, &attnums);
	pull_varattnos((Node *) query->withCheckOptions, varno, &attnums);
	pull_varattnos((Node *) planner_rt_fetch(varno, root)->securityQuals, varno,
				   &attnums);
	reject_system_columns(qualified_name(RelationGetRelid(relation)),
						  attnums, false);
}

/*
 * No scan checks the system columns of an inserted row.  All result relations
 * of a plan use the same ones, so the first stands for any partition.
 */
void
system_columns_check_plan(const ModifyTable *plan, Oid relid)
{
	Index		varno = linitial_int(plan->resultRelations);
	Bitmapset  *attnums = NULL;

	if (plan->returningLists != NIL)
		pull_varattnos(linitial(plan->returningLists), varno, &attnums);
	if (plan->withCheckOptionLists != NIL)
		pull_varattnos(linitial(plan->withCheckOptionLists), varno, &attnums);
	pull_varattnos((Node *) plan->onConflictSet, varno, &attnums);
	pull_varattnos(plan->onConflictWhere, varno, &attnums);
	if (attnums != NULL)
		reject_system_columns(qualified_name(relid), attnums, false);
}

void
system_columns_check_expression(const char *name, Node *expression)
{
	Bitmapset  *attnums = NULL;

	pull_varattnos(expression, 1, &attnums);
	reject_system_columns(name, attnums, false);
}

void
system_columns_check_triggers(const ResultRelInfo *result, int event)
{
	const TriggerDesc *triggers = result->ri_TrigDesc;
	Oid			relid = RelationGetRelid(result->ri_RelationDesc);
	Bitmapset  *attnums = NULL;

	for (int i = 0; triggers != NULL && i < triggers->numtriggers; i++)
	{
		const Trigger *trigger = &triggers->triggers[i];
		Node	   *condition;

		if (trigger->tgqual == NULL || (trigger->tgtype & event) == 0 ||
			trigger->tgenabled == TRIGGER_DISABLED)
			continue;
		condition = stringToNode(trigger->tgqual);
		pull_varattnos(condition, PRS2_OLD_VARNO, &attnums);
		pull_varattnos(condition, PRS2_NEW_VARNO, &attnums);
	}
	if (attnums != NULL)
		reject_system_columns(qualified_name(relid), attnums, false);
}
