/*
 * The TableFormat implementation for Apache Iceberg.
 */
#include "base/text.h"
#include "iceberg/commit/commit.h"
#include "iceberg/commit/manifest_filter.h"
#include "iceberg/commit/manifest_rewrite.h"
#include "iceberg/commit/pick_planner.h"
#include "iceberg/commit/snapshot_check.h"
#include "iceberg/commit/write_options.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/inspect/file_listing.h"
#include "iceberg/inspect/other_writers.h"
#include "iceberg/maintenance/expire.h"
#include "iceberg/maintenance/expired_files.h"
#include "iceberg/maintenance/metadata_listing.h"
#include "iceberg/maintenance/reachable_files.h"
#include "iceberg/maintenance/segment_files.h"
#include "iceberg/maintenance/segment_writer.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/metadata/log_gap.h"
#include "iceberg/metadata/metadata.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/resolve.h"
#include "iceberg/metadata/segment_index.h"
#include "iceberg/metadata/snapshot.h"
#include "iceberg/metadata/snapshot_bond.h"
#include "iceberg/metadata/table_directories.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/scan/changelog.h"
#include "iceberg/scan/column_bounds.h"
#include "iceberg/scan/scan_plan.h"
#include "iceberg/update/commit_evidence.h"
#include "iceberg/update/creation_match.h"
#include "iceberg/update/metadata_writer.h"
#include "iceberg/update/property_rules.h"
#include "iceberg/update/table_copy.h"
#include "iceberg/update/table_creation.h"
#include "iceberg/update/table_evolution.h"
#include "iceberg/update/table_update.h"
#include "iceberg/update/update_stamp.h"
#include "io/store.h"
#include "table/changes.h"
#include "table/cleanup.h"
#include "table/handle.h"
#include "table/history.h"
#include "table/metadata_name.h"

static LakeTable *
iceberg_open(LakeArena *arena, ObjectStore *store, const TableHandle *handle)
{
	LakeTable  *table;

	if (handle->metadata == NULL)
	{
		LakeArena  *holder = lake_arena_create(arena, "earlier metadata");
		const LakeTable *similar = name_has_suffix(handle->location, ".gz.metadata.json") ?
			format_find_sibling(holder, store, handle) : NULL;

		table = iceberg_metadata_read(arena, store, handle->location, similar);
		lake_arena_destroy(holder);
	}
	else
	{
		const char *copy = lake_strdup(arena, handle->metadata);
		LakeBytes	text = text_as_bytes(copy);

		table = iceberg_metadata_parse(arena, text, handle->location);
		table->inline_metadata = copy;
	}
	table->format = &iceberg_format;
	return table;
}

static LakeBytes
metadata_text(LakeArena *arena, const LakeTable *table)
{
	return splice_text(arena, iceberg_table(table)->members);
}

static LakeTable *
iceberg_apply(LakeArena *arena, const LakeTable *base,
			  const TableUpdates *updates, const char *location)
{
	LakeTable  *table = iceberg_metadata_parse(arena,
											   metadata_apply(arena, base, updates),
											   location);

	table->format = &iceberg_format;
	return table;
}

static void
snapshot_totals(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				const LakeSnapshot *snapshot, LakeSnapshot *totals)
{
	IcebergTotals listed;

	(void) table;
	iceberg_totals(arena, store, snapshot, &listed);
	if (totals->total_data_files < 0)
		totals->total_data_files = listed.data_files;
	if (totals->total_records < 0)
		totals->total_records = listed.data_rows;
}

static const LakeSnapshot *
find_snapshot(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			  int64_t id)
{
	(void) store;
	return iceberg_find_snapshot(arena, table, id);
}

static const SnapshotLogEntry *
snapshot_log(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			 size_t *count)
{
	(void) store;
	return iceberg_snapshot_log(arena, table, count);
}

static const HistoryOps history_ops = {
	.find_snapshot = find_snapshot,
	.snapshots = iceberg_snapshots,
	.snapshot_log = snapshot_log,
	.log_has_gap = iceberg_log_has_gap,
	.segments = iceberg_segments,
	.open_segment = iceberg_open_segment,
	.uses_spec = iceberg_uses_spec,
	.refs = iceberg_refs,
	.plan_changes = iceberg_plan_changes,
	.plan_step = iceberg_plan_step,
	.prefetch_changes = iceberg_prefetch_changes,
	.check_snapshot = iceberg_check_snapshot,
	.count_copies = iceberg_count_copies,
	.find_bond = iceberg_find_bond
};

static size_t
visit_files(LakeArena *arena, ObjectStore *store, const LakeTable *table, VisitScope scope,
			FileVisitor visitor, void *arg)
{
	if (scope >= VISIT_ALL)
		segments_visit_files(arena, store, table, visitor, arg);
	return iceberg_visit_files(arena, store, table, scope, visitor, arg);
}

static StorageUsage
storage_usage(LakeArena *arena, ObjectStore *store, const LakeTable *table,
			  const LakeSnapshot *snapshot, bool with_history)
{
	StorageUsage usage = iceberg_storage_usage(arena, store, table, with_history);
	size_t		manifests = 0;

	if (snapshot != NULL)
		(void) manifest_list_read(arena, store, snapshot, &manifests);
	usage.manifests = manifests;
	return usage;
}

static const CleanupOps cleanup_ops = {
	.metadata_subdirectory = "metadata",
	.directories = iceberg_directories,
	.allows_deletion = iceberg_allows_deletion,
	.visit_files = visit_files,
	.visit_segments = segments_visit_needed,
	.visit_lost_segments = segments_visit_lost,
	.find_expired = iceberg_find_expired,
	.visit_expired = iceberg_visit_expired,
	.update_segments = iceberg_update_segments,
	.storage_usage = storage_usage,
	.limit_cutoff = iceberg_limit_cutoff,
	.list_metadata = iceberg_list_metadata_files,
	.mark_history = iceberg_mark_history,
	.metadata_log = iceberg_metadata_log,
	.log_limit = metadata_log_limit,
	.deletes_old_metadata = metadata_deletes_old
};

static const KeyValue *
list_properties(LakeArena *arena, const LakeTable *table, int *count)
{
	KeyValue   *pairs;

	*count = iceberg_property_count(table);
	pairs = lake_alloc_array(arena, (size_t) *count, sizeof *pairs);
	for (int i = 0; i < *count; i++)
		iceberg_property_at(table, i, &pairs[i].key, &pairs[i].value);
	return pairs;
}

static const PropertyOps property_ops = {
	.list = list_properties,
	.path_keys = iceberg_path_properties,
	.path_key_count = ICEBERG_PATH_PROPERTIES,
	.correct_name = iceberg_correct_property_name,
	.check_value = iceberg_check_property,
	.check_changes = iceberg_check_property_changes
};

const TableFormat iceberg_format = {
	.name = "iceberg",
	.history = &history_ops,
	.cleanup = &cleanup_ops,
	.properties = &property_ops,
	.open = iceberg_open,
	.metadata_text = metadata_text,
	.resolve = iceberg_resolve,
	.plan = iceberg_plan,
	.estimate = iceberg_estimate,
	.totals = snapshot_totals,
	.list_files = iceberg_list_files,
	.default_version = 2,
	.field_defaults_since = 3,
	.spatial_types_since = 3,
	.promotes_types = true,
	.evolve = iceberg_evolve,
	.creation_mismatch = iceberg_creation_mismatch,
	.check_truncate = iceberg_check_truncate,
	.plan_pick = iceberg_plan_pick,
	.write_options = iceberg_write_options,
	.needs_manifest_rewrite = iceberg_needs_manifest_rewrite,
	.lists_removed_partitions = iceberg_lists_removed_partitions,
	.retry_policy = iceberg_retry_policy,
	.commit_create = iceberg_commit_create,
	.commit_build = iceberg_commit_build,
	.commit_updates = iceberg_commit_updates,
	.new_snapshots = iceberg_new_snapshots,
	.earliest_time = iceberg_earliest_time,
	.stamp = iceberg_stamp,
	.commit_validate = iceberg_commit_validate,
	.commit_copy = iceberg_commit_copy,
	.commit_discard_originals = iceberg_commit_discard_originals,
	.create = iceberg_create,
	.copy = iceberg_copy,
	.encode = metadata_encode,
	.apply = iceberg_apply,
	.commit_evidence = iceberg_commit_evidence,
	.match_evidence = iceberg_match_evidence,
	.search_files = iceberg_search_manifests
};
