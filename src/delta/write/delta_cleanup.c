/*
 * VACUUM and log cleanup of Delta tables.
 *
 * Files wait in the deletion queue, and are checked again before they are deleted.  The
 * table must therefore record what has expired.  An expiration commits two "txn" actions,
 * which checkpoints preserve and which conflict with no other writer.  One has the oldest
 * version whose data files are kept, and the other the checkpoint at which the log starts.
 *
 * Delta protocol, "Metadata Cleanup", "Checkpoint Protection" and "VACUUM Protocol Check".
 */
#include <string.h>

#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/text.h"
#include "delta/log/checkpoint_reader.h"
#include "delta/read/delta_history.h"
#include "delta/write/delta_cleanup.h"
#include "delta/write/delta_options.h"
#include "io/backend.h"
#include "io/location.h"

#define EXPIRY_OPERATION "VACUUM END"

/* ---- what has expired ---- */

typedef struct Horizon
{
	ActionVisitor base;
	const DeltaTable *table;
	int64_t		first_kept;
	int64_t		first_logged;
} Horizon;

/*
 * Returns an application id as a JSON string; kind is DELTA_VACUUM_ID or DELTA_LOG_ID.  A clone can
 * inherit txn actions, so the id identifies the table.
 */
static const char *
application_id(LakeArena *arena, const DeltaTable *table, const char *kind)
{
	const char *uuid = table->base.uuid;

	uuid = lake_strndup(arena, uuid, strspn(uuid, "0123456789abcdefABCDEF-"));
	return lake_printf(arena, "\"%s\"", lake_printf(arena, kind, uuid));
}

static void
note_transaction(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	Horizon    *horizon = (Horizon *) visitor;
	LakeBytes	id = commit_info_member(action->body, "appId");
	int64_t		version;

	if (!json_scan_int64(commit_info_member(action->body, "version"), &version) || version < 0 ||
		version > delta_committed_version(horizon->table))
		return;
	if (token_is(id, application_id(scratch, horizon->table, DELTA_VACUUM_ID)))
		horizon->first_kept = version;
	else if (token_is(id, application_id(scratch, horizon->table, DELTA_LOG_ID)))
		horizon->first_logged = version;
}

static Horizon
read_horizon(LakeArena *parent, ObjectStore *store, const DeltaTable *table)
{
	LakeArena  *arena = lake_arena_create(parent, "Delta expiration");
	Horizon		horizon = {.base = {ACTION_BIT(ACTION_TXN), note_transaction}, .table = table};
	LogReplay	replay;

	replay_init(&replay, arena, store, &table->log, horizon.base.kinds);
	replay.max_keys = 0;
	if (table->private_commit.data != NULL)
		replay_add_text(&replay, table->private_commit);
	if (delta_committed_version(table) >= 0)
		replay_load(&replay, delta_committed_version(table));
	replay_visit(&replay, &horizon.base);
	lake_arena_destroy(arena);
	return horizon;
}

static int64_t
lower(int64_t a, int64_t b)
{
	return a < b ? a : b;
}

static int64_t
higher(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

/* With delta.setTransactionRetentionDuration, Spark discards an action without a time at once. */
static const char *
horizon_action(const DeltaUpdates *updates, const DeltaTable *head, const char *kind,
			   int64_t version)
{
	return lake_printf(updates->arena,
					   "{\"txn\":{\"appId\":%s,\"version\":%lld,\"lastUpdated\":%lld}}\n",
					   application_id(updates->arena, head, kind), (long long) version,
					   (long long) updates->time_ms);
}

void
delta_expire(DeltaUpdates *updates, ObjectStore *store, const DeltaTable *head,
			 const HistoryChange *change)
{
	LakeArena  *arena = updates->arena;
	Horizon		old = read_horizon(arena, store, head);

	updates->expiration =
		lake_printf(arena, "%s%s",
					horizon_action(updates,
								   head, DELTA_VACUUM_ID,
								   higher(old.first_kept, change->first_kept)),
					horizon_action(updates, head, DELTA_LOG_ID,
								   higher(old.first_logged, change->first_logged)));
	if (updates->operation == NULL)
		updates->operation = EXPIRY_OPERATION;
}

bool
delta_has_expired(LakeArena *arena, ObjectStore *store, const DeltaTable *head, int64_t version)
{
	return version < read_horizon(arena, store, head).first_kept;
}

static bool
is_turned_off(const DeltaTable *table, const char *key)
{
	const char *value = properties_get(table->definition->configuration, key);

	return value != NULL && !text_equal_ignore_case(value, "true");
}

/*
 * Returns the last checkpoint up to a version at which the log may start, or 0.  Protected
 * checkpoints must be deleted in one operation, which the queue cannot promise.
 */
static int64_t
log_start(const DeltaTable *table, const LogListing *listing, int64_t version)
{
	const LogCheckpoint *checkpoint = log_find_checkpoint(listing, version);
	int64_t		protected = definition_number(table->definition,
											  "delta.requireCheckpointProtectionBeforeVersion", 0);

	return checkpoint == NULL || is_turned_off(table, "delta.enableExpiredLogCleanup") ||
		listing->checkpoints[0].version < protected ||
		(listing->commit_count > 0 && listing->commits[0].version < protected) ?
		0 : checkpoint->version;
}

/* Returns the oldest version that a retention property keeps, or -1 for all. */
static int64_t
first_retained(LakeArena *arena, ObjectStore *store, const DeltaTable *table,
			   const ExpiryRules *rules, int64_t cutoff_ms, const char *key, const char *fallback)
{
	const char *value = properties_get(table->definition->configuration, key);
	int64_t		period = delta_parse_interval(value != NULL ? value : fallback);

	if (period < 0)
		lake_throw(LAKE_ERROR_INVALID, "invalid value for table property \"%s\": \"%s\"",
				   key, value);
	if (cutoff_ms == EXPIRY_BY_PROPERTY)
		cutoff_ms = rules->now_ms - period;
	if (rules->keep_since_ms != 0)
		cutoff_ms = lower(cutoff_ms, rules->keep_since_ms);
	return delta_version_as_of(arena, table, store, cutoff_ms);
}

/* Expirations supersede no version, or each one would be the reason for another. */
static int64_t
last_change(LakeArena *arena, ObjectStore *store, const DeltaTable *table)
{
	int64_t		version = delta_committed_version(table);
	CommitSummary commit;

	while (version > 0 && delta_summarize(arena, table, store, version, &commit) &&
		   !commit.adds_rows && !commit.removes_rows &&
		   token_is(commit_info_member(commit.info, "operation"), "\"" EXPIRY_OPERATION "\""))
		version--;
	return version;
}

static const Expiry *
find_expired(LakeArena *arena, ObjectStore *store, const LakeTable *base, const ExpiryRules *rules)
{
	const DeltaTable *table = delta_table(base);
	Horizon		old = read_horizon(arena, store, table);
	LogListing	listing = log_list_all(arena, store, &delta_table(base)->log);
	Expiry	   *expiry = lake_alloc(arena, sizeof *expiry);
	int64_t    *ids = lake_alloc_array(arena, listing.commit_count + 1, sizeof *ids);
	int64_t		first = first_retained(arena, store, table, rules, rules->older_than_ms,
									   "delta.deletedFileRetentionDuration", "interval 1 week");
	int64_t		hint;

	delta_check_writable(table->definition);
	format_require(base->format, rules->named_count == 0, "argument \"snapshot_ids\"");
	first = lower(first, last_change(arena, store, table));
	if (rules->retain_last > 0)
		first = lower(first, delta_committed_version(table) - rules->retain_last + 1);
	for (int i = 0; i < rules->kept_count; i++)
	{
		if (log_find_commit(&listing, rules->kept[i]) != NULL)
			first = lower(first, rules->kept[i]);
	}
	expiry->first_kept = higher(first, old.first_kept);
	first = lower(first, first_retained(arena, store, table, rules, EXPIRY_BY_PROPERTY,
										"delta.logRetentionDuration", "interval 30 days"));
	/* Some readers fail if _last_checkpoint names a checkpoint that is gone. */
	hint = log_read_hint(arena, store, base->location);
	expiry->first_logged = log_start(table, &listing, hint > 0 ? lower(first, hint) : first);
	for (size_t i = 0; i < listing.commit_count; i++)
	{
		const LogCommit *commit = &listing.commits[i];

		expiry->unlogged_count += commit->version >= old.first_logged &&
			commit->version < expiry->first_logged;
		if (commit->version < old.first_kept || commit->version >= expiry->first_kept)
			continue;
		ids[expiry->snapshot_count++] = commit->version;
		expiry->newest_ms = commit->modified_ms;
	}
	expiry->snapshots = ids;
	return expiry;
}

/* ---- data files ---- */

typedef struct FileReporter
{
	ActionVisitor base;
	ObjectStore *store;
	const DeltaTable *table;
	LogListing	listing;
	BytesPool	pool;
	BytesMap	reported;
	FileVisitor visitor;		/* NULL while collecting the files to omit */
	void	   *arg;
} FileReporter;

static void
report_once(FileReporter *reporter, TableFileKind kind, const char *location, int64_t size)
{
	if (bytes_map_find(&reporter->reported, text_as_bytes(location)) != NULL)
		return;
	bytes_map_add(&reporter->reported, bytes_pool_copy(&reporter->pool, text_as_bytes(location)),
				  reporter);
	if (reporter->visitor != NULL)
		reporter->visitor(reporter->arg, kind, location, size);
}

static void
report_action(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	FileReporter *reporter = (FileReporter *) visitor;
	const char *root = reporter->table->base.location;
	const DeleteFile *vector = action->vector.data == NULL ? NULL :
		vector_descriptor_parse(scratch, root, action->vector);
	const char *uri = action->uri != NULL ? action->uri :
		token_cstring(scratch, commit_info_member(action->body, "path"), "path");

	if (action->kind == ACTION_SIDECAR)
		report_once(reporter, TABLE_FILE_MANIFEST,
					action_location(scratch, log_file_location(scratch, root, "_sidecars"),
									location_name(uri)), -1);
	else
		report_once(reporter, TABLE_FILE_DATA, action_location(scratch, root, uri),
					action->uri != NULL ? action->size : -1);
	if (vector != NULL && vector->inline_blob == NULL)
		report_once(reporter, TABLE_FILE_DELETES, vector->path, -1);
}

static void
begin_report(FileReporter *reporter, LakeArena *arena, ObjectStore *store, const LakeTable *table)
{
	*reporter = (FileReporter) {.base = {.visit = report_action}, .store = store};
	reporter->table = delta_table(table);
	reporter->listing = log_list_all(arena, store, &delta_table(table)->log);
	bytes_pool_init(&reporter->pool, arena);
	bytes_map_init(&reporter->reported, arena);
}

static void
report_live(FileReporter *reporter, const DeltaTable *version)
{
	version = delta_with_files(reporter->pool.arena, version, reporter->store);
	for (int i = 0; i < version->file_count; i++)
	{
		const DeltaFile *file = &version->files[i];

		lake_check_interrupts();
		report_once(reporter, TABLE_FILE_DATA, file->location, file->size);
		if (file->vector != NULL && file->vector->file->inline_blob == NULL)
			report_once(reporter, TABLE_FILE_DELETES, file->vector->file->path, -1);
	}
}

/* Does a checkpoint have files that no retained commit or earlier checkpoint mentions? */
static bool
starts_history(const LogListing *listing, size_t index)
{
	int64_t		first = index == 0 ? 0 : listing->checkpoints[index - 1].version + 1;
	int64_t		last = listing->checkpoints[index].version;
	const LogCommit *from = log_find_commit(listing, first);
	const LogCommit *to = log_find_commit(listing, last);

	return from == NULL || to == NULL || to - from != last - first;
}

/*
 * Reports the files that the versions after "after" and up to "last" mention.  Returns the
 * number of commits that have vanished.
 */
static size_t
report_changes(FileReporter *reporter, unsigned kinds, int64_t after, int64_t last)
{
	LakeArena  *arena = reporter->pool.arena;
	const LogListing *listing = &reporter->listing;
	const char *root = reporter->table->base.location;
	size_t		missing = 0;

	reporter->base.kinds = kinds;
	for (size_t i = 0; i < listing->checkpoint_count; i++)
	{
		const LogCheckpoint *checkpoint = &listing->checkpoints[i];

		if (checkpoint->version > after && checkpoint->version <= last &&
			starts_history(listing, i))
			checkpoint_read(arena, reporter->store, root, checkpoint, &reporter->base);
	}
	reporter->base.kinds |= ACTION_BIT(ACTION_CDC);
	for (size_t i = 0; i < listing->commit_count; i++)
	{
		int64_t		version = listing->commits[i].version;

		if ((version > after || after == 0) && version <= last)
			missing += !actions_read(arena, reporter->store,
									 log_commit_file(arena, &reporter->table->log, version),
									 &reporter->base);
	}
	return missing;
}

/* ---- log files ---- */

/* Also recognizes the hidden checksums and temporary files that belong to a version. */
static int64_t
file_version(const char *name)
{
	int64_t		version = log_name_version(name);

	if (name[0] != '.')
		return version;
	for (const char *dot = name; version < 0 && dot != NULL; dot = strchr(dot + 1, '.'))
		version = log_name_version(dot + 1);
	return version;
}

/* Reports the sidecars of the checkpoints in [first, end). */
static void
report_sidecars(FileReporter *reporter, int64_t first, int64_t end)
{
	for (size_t i = 0; i < reporter->listing.checkpoint_count; i++)
	{
		const LogCheckpoint *checkpoint = &reporter->listing.checkpoints[i];

		reporter->base.kinds = ACTION_BIT(ACTION_SIDECAR);
		if (checkpoint->version >= first && checkpoint->version < end &&
			properties_get(reporter->table->definition->protocol.reader_features,
						   "v2Checkpoint") != NULL)
			checkpoint_read(reporter->pool.arena, reporter->store, reporter->table->base.location,
							checkpoint, &reporter->base);
	}
}

/* Reports the log files of the versions in [first, end).  All other files count as the newest. */
static void
report_log(FileReporter *reporter, int64_t first, int64_t end)
{
	LakeArena  *arena = reporter->pool.arena;
	const char *log = location_join(arena, reporter->table->base.location, DELTA_LOG_DIRECTORY);
	LakeListEntry *entries;
	size_t		count;

	if (!lake_store_list_with(reporter->store, arena, log, (ListOptions) {0}, &entries, &count))
		return;
	for (size_t i = 0; i < count; i++)
	{
		int64_t		version = file_version(entries[i].name);

		if (!entries[i].is_directory &&
			(version < 0 ? end == INT64_MAX : version >= first && version < end))
			report_once(reporter, TABLE_FILE_METADATA, location_join(arena, log, entries[i].name),
						(int64_t) entries[i].size);
	}
	report_sidecars(reporter, first, end);
}

/* ---- CleanupOps ---- */

/* A retained version's file is live, or has been removed by a later version. */
static size_t
visit_files(LakeArena *parent, ObjectStore *store, const LakeTable *table, VisitScope scope,
			FileVisitor visitor, void *arg)
{
	LakeArena  *arena = lake_arena_create(parent, "files of a Delta table");
	Horizon		horizon = read_horizon(arena, store, delta_table(table));
	FileReporter reporter;
	size_t		missing = 0;

	/* An unknown feature may refer to files in other ways. */
	delta_check_writable(delta_table(table)->definition);
	begin_report(&reporter, arena, store, table);
	reporter.visitor = visitor;
	reporter.arg = arg;
	report_log(&reporter, scope == VISIT_ALL ? 0 :
			   log_start(reporter.table, &reporter.listing,
						 lower(horizon.first_logged, horizon.first_kept)), INT64_MAX);
	if (scope > VISIT_METADATA)
	{
		report_live(&reporter, reporter.table);
		missing = report_changes(&reporter, FILE_ACTIONS, horizon.first_kept, INT64_MAX);
	}
	lake_arena_destroy(arena);
	return missing;
}

/*
 * This does not read the retained commits.  A file that one of them has restored is
 * noticed when the queue is processed.  Log files are reported until they are deleted,
 * so that a crash cannot leave a gap in the log.
 */
static void
visit_expired(LakeArena *arena, ObjectStore *store, const LakeTable *table, const Expiry *expiry,
			  DamageGuard guard, FileVisitor visitor, void *arg)
{
	FileReporter reporter;

	(void) guard;
	begin_report(&reporter, arena, store, table);
	if (expiry->snapshot_count > 0)
	{
		const DeltaTable *oldest = delta_find_version(arena, reporter.table, store,
													  expiry->first_kept);

		report_live(&reporter, reporter.table);
		if (oldest != NULL)
			report_live(&reporter, oldest);
	}
	report_sidecars(&reporter, expiry->first_logged, INT64_MAX);
	reporter.visitor = visitor;
	reporter.arg = arg;
	if (expiry->snapshot_count > 0)
		(void) report_changes(&reporter, ACTION_BIT(ACTION_REMOVE),
							  read_horizon(arena, store, reporter.table).first_kept,
							  expiry->first_kept);
	report_log(&reporter, 0, expiry->first_logged);
}

static void
add_size(void *total, TableFileKind kind, const char *location, int64_t size)
{
	(void) kind, (void) location;
	*(uint64_t *) total += size < 0 ? 0 : (uint64_t) size;
}

static StorageUsage
storage_usage(LakeArena *arena, ObjectStore *store, const LakeTable *table,
			  const LakeSnapshot *snapshot, bool with_history)
{
	StorageUsage usage = {0};
	FileReporter reporter;

	(void) snapshot;
	begin_report(&reporter, arena, store, table);
	report_live(&reporter, reporter.table);
	reporter.visitor = add_size;
	reporter.arg = &usage.metadata_bytes;
	usage.first_kept = read_horizon(arena, store, reporter.table).first_kept;

	/* The log of expired versions is history too, since it has the bounds of their files. */
	if (with_history && usage.first_kept > 0)
		report_log(&reporter, 0, usage.first_kept);
	usage.history_bytes = usage.metadata_bytes;
	report_log(&reporter, 0, INT64_MAX);
	if (!with_history)
		return usage;
	reporter.arg = &usage.history_bytes;
	(void) report_changes(&reporter, ACTION_BIT(ACTION_REMOVE), usage.first_kept, INT64_MAX);
	return usage;
}

static const TableDirectories *
list_directories(LakeArena *arena, const LakeTable *table)
{
	TableDirectories *directories = lake_alloc(arena, sizeof *directories);

	directories->metadata = location_join(arena, table->location, DELTA_LOG_DIRECTORY);
	directories_add(arena, directories, table->location);
	return directories;
}

static bool
allows_deletion(const LakeTable *table)
{
	return !is_turned_off(delta_table(table), "gc.enabled");
}

const CleanupOps delta_cleanup_ops = {
	.metadata_subdirectory = DELTA_LOG_DIRECTORY,
	.hidden_data_directory = "_change_data",
	.directories = list_directories,
	.allows_deletion = allows_deletion,
	.visit_files = visit_files,
	.find_expired = find_expired,
	.visit_expired = visit_expired,
	.storage_usage = storage_usage
};
