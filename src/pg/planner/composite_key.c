/*
 * Row estimates for joins on several columns.
 *
 * The planner treats the columns of a join as independent, and so expects far
 * more distinct keys than the tables have rows.  For heap tables, a foreign key
 * corrects that, but lake tables cannot have one.  So we add an entry to the
 * planner's list of foreign keys, which it uses only for estimates.  The entry
 * says that the larger table has at most one distinct key per row.
 */
#include "postgres.h"

#include "utils/selfuncs.h"

#include "pg/planner/composite_key.h"
#include "pg/planner/rel_info.h"
#include "pg/util/compat.h"

/* Returns the number of distinct values of a relation's column in a class, or 0. */
static double
count_distinct(PlannerInfo *root, const EquivalenceClass *eclass, const RelOptInfo *rel)
{
	foreach_ptr(const EquivalenceMember, member, eclass->ec_members)
	{
		VariableStatData data;
		double		distinct;
		bool		is_default;

		if (!bms_equal(member->em_relids, rel->relids))
			continue;
		examine_variable(root, (Node *) member->em_expr, 0, &data);
		distinct = get_variable_numdistinct(&data, &is_default);
		ReleaseVariableStats(data);
		return distinct;
	}
	return 0;
}

/* For a semi join, a foreign key would also claim that every row has a match. */
static bool
is_in_semi_join(const PlannerInfo *root, const RelOptInfo *rel)
{
	foreach_ptr(const SpecialJoinInfo, join, root->join_info_list)
	{
		if (join->jointype == JOIN_SEMI && bms_is_member(rel->relid, join->syn_righthand))
			return true;
	}
	return false;
}

static void
estimate_pair(PlannerInfo *root, const RelOptInfo *larger, const RelOptInfo *smaller)
{
	Bitmapset  *classes = bms_intersect(larger->eclass_indexes, smaller->eclass_indexes);
	ForeignKeyOptInfo *key;
	double		combinations = 1;

	if (bms_num_members(classes) < 2 || is_in_semi_join(root, larger))
		return;
	key = makeNode(ForeignKeyOptInfo);
	for (int i = -1; (i = bms_next_member(classes, i)) >= 0 && key->nkeys < INDEX_MAX_KEYS;)
	{
		EquivalenceClass *eclass = list_nth(root->eq_classes, i);
		double		left = eclass->ec_has_const ? 0 : count_distinct(root, eclass, larger);
		double		right = left == 0 ? 0 : count_distinct(root, eclass, smaller);

		if (right == 0)
			continue;
		key->eclass[key->nkeys++] = eclass;
		combinations *= Max(left, right);
	}
	if (key->nkeys < 2 || combinations <= larger->tuples)
		return;
	key->con_relid = smaller->relid;
	key->ref_relid = larger->relid;
	key->nmatched_ec = key->nkeys;
	root->fkey_list = lappend(root->fkey_list, key);
}

void
composite_keys_estimate(PlannerInfo *root, RelOptInfo *baserel)
{
	if (baserel->reloptkind != RELOPT_BASEREL || !baserel->has_eclass_joins)
		return;
	for (int i = 1; i < root->simple_rel_array_size; i++)
	{
		const RelOptInfo *other = root->simple_rel_array[i];

		/* A pair of lake tables is considered only once. */
		if (other == NULL || other->reloptkind != RELOPT_BASEREL ||
			(plan_is_lake_rel(other) && other->relid >= baserel->relid))
			continue;
		if (other->tuples > baserel->tuples)
			estimate_pair(root, other, baserel);
		else
			estimate_pair(root, baserel, other);
	}
}
