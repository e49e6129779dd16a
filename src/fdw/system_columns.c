/*
 * Rejects the system columns of rows that a statement writes.  The executor
 * would supply meaningless values for them.
 */
#include "fdw/system_columns.h"

#include "commands/trigger.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

static const char *
qualified_name(Oid relid)
{
	return psprintf("%s.%s", get_namespace_name(get_rel_namespace(relid)),
					get_rel_name(relid));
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
	pull_varattnos((Node *) query->withCheckOptions, varno, &attnums);
	pull_varattnos((Node *) planner_rt_fetch(varno, root)->securityQuals, varno,
				   &attnums);
	plan_refuse_system_columns(qualified_name(RelationGetRelid(relation)),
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
	if (attnums != NULL)
		plan_refuse_system_columns(qualified_name(relid), attnums, false);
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
		plan_refuse_system_columns(qualified_name(relid), attnums, false);
}
