/*
 * Listing the commits in runs of a table's history.
 */
#include "postgres.h"

#include "pg/history/common/run_commits.h"
#include "pg/util/runtime_pg.h"
#include "table/lineage/revert_path.h"

List *
run_commits_list(const LakeRelation *relation, const LineageStep *runs, size_t count)
{
	List	   *commits = NIL;

	for (const LineageStep *run = runs; run < runs + count; run++)
	{
		HistoryPeriod period;
		RevertPath *path;

		if (run->before_id == run->after_id)
			continue;
		period = relation_period(relation, run->before_id, run->after_id);
		period.with_earlier = run->before_id == -1;
		path = revert_path_read(lake_current_arena(), relation->table, relation->store,
								run->after_id, period);
		for (int i = revert_path_find(path, run->before_id) + 1; i < path->count; i++)
			commits = lappend(commits, &path->commits[i].info);
	}
	return commits;
}
