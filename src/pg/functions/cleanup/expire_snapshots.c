/*
 * lake.expire_snapshots(), which removes old snapshots and the files that no
 * retained snapshot references.
 *
 * The files are queued instead of being deleted immediately, because running
 * statements might still read them and the transaction can roll back.  See
 * "Snapshot Retention Policy" in the Iceberg specification.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/array.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "io/location.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/holds.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/past_definitions.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/cleanup/drop_table.h"
#include "pg/functions/cleanup/expire_snapshots.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/spill.h"
#include "pg/relation/history_events.h"
#include "pg/relation/replica.h"
#include "pg/stats/progress.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/changes.h"

PG_FUNCTION_INFO_V1(lakefdw_expire_snapshots);

/* arguments */
enum
{
	ARG_REL,
	ARG_OLDER_THAN,
	ARG_RETAIN_LAST,
	ARG_SNAPSHOT_IDS,
	ARG_DRY_RUN
};

/* The result has a count for each of these, then the snapshot IDs. */
static const TableFileKind counted_kinds[] = {
	TABLE_FILE_DATA, TABLE_FILE_DELETES, TABLE_FILE_EQUALITY_DELETES,
	TABLE_FILE_MANIFEST, TABLE_FILE_MANIFEST_LIST, TABLE_FILE_STATISTICS
};

typedef struct Expiration
{
	const LakeRelation *relation;
	bool		is_dry_run;
	const Expiry *expiry;
	HistoryChange change;
	CleanupTable *table;
	LakeArena  *scratch;
	DeletionQueue *queue;		/* NULL in a dry run */
	BytesMap	queued;			/* names of log files that are already waiting */
	int64		counts[TABLE_FILE_KINDS];
} Expiration;

/* ---- arguments ---- */

/* Copies the snapshot_ids argument, if any, into the rules. */
static void
get_snapshot_ids(FunctionCallInfo fcinfo, ExpiryRules *rules)
{
	int64	   *ids;
	Datum	   *values;
	bool	   *nulls;

	if (PG_ARGISNULL(ARG_SNAPSHOT_IDS))
		return;
	deconstruct_array(PG_GETARG_ARRAYTYPE_P(ARG_SNAPSHOT_IDS), INT8OID,
					  sizeof(int64), FLOAT8PASSBYVAL, TYPALIGN_DOUBLE, &values,
					  &nulls, &rules->named_count);
	ids = palloc_array(int64, rules->named_count + 1);
	for (int i = 0; i < rules->named_count; i++)
	{
		if (nulls[i])
			ereport(ERROR,
					errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
					errmsg("snapshot IDs must not be NULL"));
		ids[i] = DatumGetInt64(values[i]);
	}
	rules->named = ids;
}

/* Builds the expiration rules from the function's arguments. */
static ExpiryRules
get_rules(FunctionCallInfo fcinfo)
{
	ExpiryRules rules = {
		.now_ms = change_now(),
		.older_than_ms = EXPIRY_BY_PROPERTY,
		.discards_lost = true
	};

	if (!PG_ARGISNULL(ARG_OLDER_THAN))
		rules.older_than_ms = change_get_time(fcinfo, ARG_OLDER_THAN,
											  "older_than");
	if (!PG_ARGISNULL(ARG_RETAIN_LAST))
	{
		rules.retain_last = PG_GETARG_INT32(ARG_RETAIN_LAST);
		if (rules.retain_last < 1)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("argument \"retain_last\" must be positive"));
	}
	get_snapshot_ids(fcinfo, &rules);
	return rules;
}

/* ---- safety checks ---- */

/* Raises an error if the table might share its files with another table. */
static void
check_table(const LakeRelation *relation)
{
	if (!relation->table->format->cleanup->allows_deletion(relation->table))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot expire snapshots of lake table \"%s\" because its property gc.enabled is false",
					   change_table_name(relation)),
				errdetail("The files might belong to other tables."));
	catalog_identity_check();
	(void) ownership_check(cleanup_table_of(relation), OVERLAP_OWNERS);
}

/* The limit on the number of snapshots is not a role's choice, so it applies to all tables. */
int64
expire_protected_since(const ExpiryRules *rules)
{
	return Max(rules->now_ms - MIN_EXPIRE_AGE_MS, rules->excess_before_ms);
}

/*
 * Other engines and standbys without hot_standby_feedback can read snapshots
 * without our knowledge.  Only the foreign server's owner can therefore
 * expire recent snapshots.
 */
static void
check_age(const LakeRelation *relation, const ExpiryRules *rules,
		  const Expiry *expiry)
{
	int64		limit = expire_protected_since(rules);

	if ((rules->older_than_ms == EXPIRY_BY_PROPERTY ||
		 rules->older_than_ms <= limit) &&
		expiry->newest_ms <= limit)
		return;
	if (has_privs_of_role(GetUserId(), relation->server->owner))
		return;
	ereport(ERROR,
			errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			errmsg("permission denied to expire snapshots of lake table \"%s\" that are younger than one hour",
				   change_table_name(relation)),
			errdetail("Only the owner of the foreign server can expire recent snapshots, because other engines might be reading them."));
}

void
expire_check_client(const LakeRelation *relation, int64 newest_ms)
{
	if (table_property(lake_current_arena(), relation->table, PROPERTY_CLONE_OF) != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("another engine cannot expire snapshots of clone \"%s\"", relation->name),
				errdetail("It might go on to delete files of the source."),
				errhint("Use lake.expire_snapshots()."));
	check_table(relation);
	check_age(relation,
			  &(ExpiryRules) {.now_ms = change_now(), .older_than_ms = EXPIRY_BY_PROPERTY},
			  &(Expiry) {.snapshot_count = 1, .newest_ms = newest_ms});
}

/* Chooses the snapshots and refs to expire, and checks that this is allowed. */
static const Expiry *
find_expired(const LakeRelation *relation, const ExpiryRules *rules)
{
	const Expiry *expiry = relation->table->format->cleanup->find_expired(lake_current_arena(),
																		  relation->store,
																		  relation->table, rules);

	if (expiry->needed_by != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot expire snapshot " INT64_FORMAT " of lake table \"%s\"",
					   (int64) expiry->needed_id,
					   change_table_name(relation)),
				errdetail("The snapshot is referenced by these branches or tags: %s.",
						  name_from_lake(expiry->needed_by)));
	check_age(relation, rules, expiry);
	return expiry;
}

/* ---- files ---- */

/* Does the SQLSTATE indicate an unreadable file? */
static bool
is_file_error(int code)
{
	return code == ERRCODE_DATA_CORRUPTED || code == ERRCODE_IO_ERROR ||
		code == ERRCODE_UNDEFINED_FILE ||
		code == ERRCODE_INSUFFICIENT_PRIVILEGE ||
		code == ERRCODE_FEATURE_NOT_SUPPORTED;
}

/* DamageGuard: an unreadable file causes only a warning. */
static bool
tolerate_damage(bool (*read) (void *state), void *state)
{
	MemoryContext caller = CurrentMemoryContext;
	volatile bool has_more = true;

	progress_advance(PROGRESS_FILES, 1);
	PG_TRY();
	{
		has_more = read(state);
	}
	PG_CATCH();
	{
		ErrorData  *error;

		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		if (!is_file_error(error->sqlerrcode))
			PG_RE_THROW();
		FlushErrorState();
		ereport(WARNING,
				errmsg("files referenced only by an expired snapshot might be left behind"),
				errdetail_internal("%s", error->message),
				errhint("Use lake.remove_orphan_files() to remove them."));
	}
	PG_END_TRY();
	return has_more;
}

/* FileVisitor.  Files outside the recorded directories may belong to other tables. */
static void
queue_file(void *arg, TableFileKind kind, const char *location, int64 size)
{
	Expiration *expiration = arg;
	const CleanupTable *table = expiration->table;

	if (bytes_map_find(&expiration->queued, text_as_bytes(location_name(location))) != NULL)
		return;
	if (expiration->queue != NULL)
	{
		expiration->counts[kind] += deletion_queue_add(expiration->queue, kind, location, size);
		return;
	}
	lake_arena_reset(expiration->scratch);
	if (cleanup_table_find(table, lake_store_canonical(table->catalog->store, expiration->scratch,
													   location)) != NULL)
		expiration->counts[kind]++;
}

/* QueueVisitor.  Queuing a file again would restart its delay. */
static void
note_queued(void *arg, const QueuedFile *file)
{
	Expiration *expiration = arg;
	const char *name = location_name(file->path);

	if (file->is_in_log && cleanup_table_find(expiration->table, file->path) != NULL &&
		bytes_map_find(&expiration->queued, text_as_bytes(name)) == NULL)
		bytes_map_add(&expiration->queued, text_as_bytes(pstrdup(name)), expiration);
}

/* Writes the new segments and their index, and passes the files of expired ones to queue_file(). */
static void
update_segments(LakeArena *arena, Expiration *expiration)
{
	const LakeRelation *relation = expiration->relation;
	const CleanupOps *cleanup = relation->table->format->cleanup;
	ObjectStore *store = expiration->is_dry_run ? relation->store :
		pending_store(pending_begin(relation, PENDING_HISTORY));
	const char *prefix = expiration->is_dry_run ? NULL : pending_make_prefix();
	const char *index = cleanup->update_segments(arena, store, relation->table, expiration->expiry,
												 prefix, tolerate_damage, queue_file, expiration);

	expiration->change.new_index = text_copy_or_null(lake_current_arena(), index);
	expiration->change.restored_count = expiration->expiry->restored_count;
	expiration->change.restored = expiration->expiry->restored;
}

/* Queues what can still be found of the segments that a damaged index has made unreachable. */
static void
discard_lost_segments(Expiration *expiration)
{
	const LakeRelation *relation = expiration->relation;

	if (!expiration->is_dry_run)
		ereport(WARNING,
				errmsg("expiring the oldest history of lake table \"%s\" because its index is missing or damaged",
					   change_table_name(relation)));
	visit_lost_segments(relation->store, relation->table, queue_file, expiration);
}

/* Counts and queues the files that only the expired snapshots reference. */
static void
queue_files(Expiration *expiration, const Expiry *expiry)
{
	const LakeRelation *relation = expiration->relation;
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake expired files");

	progress_begin("expire_snapshots", relation->relid);
	progress_phase("reading manifests");
	expiration->table = cleanup_table_of(relation);
	expiration->scratch = lake_arena_create(arena, "lake file path");
	bytes_map_init(&expiration->queued, arena);
	if (expiry->first_logged > 0)
		deletion_queue_visit(relation->table->uuid, note_queued, expiration);
	if (!expiration->is_dry_run)
		expiration->queue = deletion_queue_begin(expiration->table);
	if (expiry->discards_lost)
		discard_lost_segments(expiration);
	if (expiration->change.seen_index != NULL || expiry->saved_count > 0)
		update_segments(arena, expiration);
	else
		relation->table->format->cleanup->visit_expired(arena, relation->store, relation->table,
														expiry, tolerate_damage, queue_file,
														expiration);
	if (expiration->queue != NULL)
		deletion_queue_end(expiration->queue);
	progress_end();
	lake_arena_destroy(arena);
}

/* Deletes the events that precede the history that remains. */
static void
expire_events(const LakeRelation *relation)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *table = relation->table;

	history_events_expire(relation->server, table->uuid,
						  location_parent(arena, table->metadata_location),
						  table_history_start(arena, table, relation->store));
}

/*
 * Adds the expiration to the current transaction, and queues its files.  A concurrent
 * commit may need some of them again, for example by cherry-picking an expired
 * snapshot.  That is noticed when the queue is processed.
 */
static const Expiry *
expire(Expiration *expiration, const ExpiryRules *rules)
{
	const Expiry *expiry;
	const LakeTable *table = expiration->relation->table;
	HistoryChange *change = &expiration->change;

	check_table(expiration->relation);
	expiry = find_expired(expiration->relation, holds_extend_rules(expiration->relation, rules));
	expiration->expiry = expiry;
	change->kind = HISTORY_EXPIRE;
	if (table->format->cleanup->update_segments != NULL)
		change->seen_index = change->new_index =
			table_property(lake_current_arena(), table, PROPERTY_HISTORY_INDEX);
	if (expiry_count(expiry) > expiry->ref_count && !expiration->relation->store->is_managed)
		queue_files(expiration, expiry);
	if (expiration->relation->is_replica && expiry->snapshot_count > 0 && !expiration->is_dry_run)
	{
		/* The hook can add a commit.  Maintenance has no active snapshot. */
		replica_write.before_expiry(expiration->relation);
		expiration->relation = history_open_in_query(expiration->relation->relid, InvalidOid);
	}
	change->expired_count = expiry->snapshot_count;
	change->expired = expiry->snapshots;
	change->dropped_count = expiry->ref_count;
	change->dropped = expiry->refs;
	change->first_kept = expiry->first_kept;
	change->first_logged = expiry->first_logged;
	if (expiration->is_dry_run || expiry_count(expiry) == 0)
		return expiry;
	(void) history_change_add(expiration->relation, change, NULL);
	if (expiry->segments.count > 0 || (expiry->snapshot_count > 0 && expiry->saved_count == 0))
	{
		expire_events(pending_get(expiration->relation)->relation);
		past_definitions_expire(pending_get(expiration->relation)->relation);
	}
	return expiry;
}

int
expire_snapshots(const LakeRelation *relation, const ExpiryRules *rules)
{
	Expiration	expiration = {relation};
	const Expiry *expiry = expire(&expiration, rules);

	return expiry->snapshot_count + segments_count_snapshots(expiry->segments);
}

static Datum
make_row(FunctionCallInfo fcinfo, const Expiration *expiration, const Expiry *expiry)
{
	const LakeRelation *relation = expiration->relation;
	Datum		values[lengthof(counted_kinds) + 1];
	bool		nulls[lengthof(values)] = {false};
	ArrayBuildState *ids = initArrayResult(INT8OID, CurrentMemoryContext, false);

	for (int i = 0; i < lengthof(counted_kinds); i++)
		values[i] = Int64GetDatum(expiration->counts[counted_kinds[i]]);
	for (size_t i = 0; i < expiry->segments.count; i++)
	{
		const HistorySegment *segment = &expiry->segments.items[i];

		for (size_t j = 0; j < segment->count; j++)
		{
			if (!table_lists_snapshot(lake_current_arena(), relation->table, relation->store,
									  segment->ids[j]))
				accumArrayResult(ids, Int64GetDatum(segment->ids[j]), false, INT8OID, NULL);
		}
	}
	for (int i = 0; i < expiry->snapshot_count; i++)
		accumArrayResult(ids, Int64GetDatum(expiry->snapshots[i]), false, INT8OID, NULL);
	values[lengthof(counted_kinds)] = makeArrayResult(ids, CurrentMemoryContext);
	return inspect_row(fcinfo, values, nulls);
}

Datum
lakefdw_expire_snapshots(PG_FUNCTION_ARGS)
{
	Expiration	expiration = {
		.relation = change_open(fcinfo, "lake.expire_snapshots()", CHANGE_AS_MAINTAINER),
		.is_dry_run = !PG_ARGISNULL(ARG_DRY_RUN) && PG_GETARG_BOOL(ARG_DRY_RUN)
	};
	ExpiryRules rules = get_rules(fcinfo);

	require_cleanup(fcinfo, expiration.relation->table->format);
	return make_row(fcinfo, &expiration, expire(&expiration, &rules));
}
