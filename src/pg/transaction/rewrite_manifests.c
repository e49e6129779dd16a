/*
 * Rewriting a table's manifests as part of the transaction.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "pg/transaction/rewrite_manifests.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/pending_table.h"
#include "pg/stats/progress.h"
#include "pg/transaction/begin_write.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"

bool
rewrite_manifests_is_worthwhile(const LakeRelation *relation)
{
	const TableFormat *format = relation->table->format;

	return format->needs_manifest_rewrite != NULL &&
		format->needs_manifest_rewrite(lake_current_arena(), relation->store,
									   relation->table);
}

bool
rewrite_manifests_erases_values(const LakeRelation *relation, int64 before)
{
	const TableFormat *format = relation->table->format;

	return format->lists_removed_partitions != NULL &&
		format->lists_removed_partitions(lake_current_arena(), relation->store, relation->table,
										 before);
}

RewrittenManifests
rewrite_manifests(const LakeRelation *relation)
{
	const TableFormat *format = relation->table->format;
	PendingTable *table;
	CommitOptions *options;
	HistoryChange *change;
	CommitAttempt attempt;

	format_require(format, format->needs_manifest_rewrite != NULL,
				   "rewriting manifests");
	table = pending_begin(relation, PENDING_HISTORY);
	change = MemoryContextAllocZero(table->context, sizeof *change);
	change->kind = HISTORY_REWRITE_MANIFESTS;
	change->sort_memory = (Size) maintenance_work_mem * 1024;
	options = pending_commit_options(table, NULL);
	options->history = change;

	progress_begin("rewrite_manifests", relation->relid);
	progress_phase("rewriting manifests");
	(void) pending_end_log(table, relation, options, &attempt);
	progress_end();
	return attempt.manifests;
}
