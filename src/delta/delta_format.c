/*
 * The TableFormat for Delta Lake.  README.md describes how the parts fit together.
 */
#include <limits.h>

#include "delta/delta_format.h"
#include "delta/read/delta_history.h"
#include "delta/read/delta_scan.h"
#include "delta/read/delta_table.h"
#include "delta/write/delta_cleanup.h"
#include "delta/write/delta_commit.h"
#include "delta/write/delta_evolve.h"
#include "delta/write/delta_options.h"
#include "delta/write/delta_pick.h"
#include "delta/write/delta_properties.h"

static const KeyValue *
list_properties(LakeArena *arena, const LakeTable *table, int *count)
{
	const Properties *configuration = delta_table(table)->definition->configuration;

	(void) arena;
	*count = configuration->count;
	return configuration->items;
}

static const PropertyOps property_ops = {
	.list = list_properties,
	.correct_name = delta_correct_property_name,
	.check_value = delta_check_property,
	.check_changes = delta_check_property_changes
};

static void
check_truncate(LakeArena *arena, ObjectStore *store, const LakeTable *table,
			   const LakeSnapshot *snapshot)
{
	(void) arena, (void) store, (void) snapshot;
	delta_check_removal(delta_table(table)->definition);
}

/* Delta has no properties for this.  A retry is cheap, because it rewrites only the commit. */
static RetryPolicy
retry_policy(const LakeTable *table)
{
	(void) table;
	return (RetryPolicy) {.retries = 100, .min_wait_ms = 10, .max_wait_ms = 1000,
						  .total_ms = 1800000};
}

/* Building a commit writes no files. */
static void
discard_originals(LakeCommit *commit)
{
	(void) commit;
}

static const TableUpdates *
create(LakeArena *arena, const TableCreation *creation)
{
	return delta_create(arena, &delta_format, creation);
}

const TableFormat delta_format = {
	.name = "delta",
	.history = &delta_history_ops,
	.cleanup = &delta_cleanup_ops,
	.properties = &property_ops,
	.open = delta_open,
	.resolve = delta_resolve,
	.plan = delta_plan,
	.estimate = delta_estimate,
	.totals = delta_totals,
	.list_files = delta_list_files,
	.default_version = 1,
	.field_defaults_since = INT_MAX,
	.creation_mismatch = delta_creation_mismatch,
	.check_truncate = check_truncate,
	.plan_pick = delta_plan_pick,
	.write_options = delta_write_options,
	.retry_policy = retry_policy,
	.commit_create = delta_commit_create,
	.commit_build = delta_commit_build,
	.commit_updates = delta_commit_updates,
	.new_snapshots = delta_new_snapshots,
	.stamp = delta_stamp,
	.commit_validate = delta_commit_validate,
	.commit_copy = delta_commit_copy,
	.commit_discard_originals = discard_originals,
	.create = create,
	.evolve = delta_evolve,
	.encode = delta_encode,
	.apply = delta_apply,
	.commit_evidence = delta_commit_evidence,
	.search_files = delta_search_log
};
