/*
 * Applying a mirror's queue to its lake table.
 *
 * An entry that was removed without being applied would hide a change forever.
 *
 * 1. One snapshot decides which entries are applied, which rows are copied, and which entries
 * are removed.  In the hosted catalog, all of that commits together with the lake table.
 *
 * 2. A refresh starts from the version that the previous one has left (mirror_state.c).  A
 * plain mirror rolls back any later change of the rows, or copies everything if it cannot.
 *
 * 3. A row that the lake table cannot hold is queued again, and its old version is deleted.
 *
 * 4. Cold rows are never stale (boundary.c).
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_foreign_table.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "io/file.h"
#include "pg/catalog/restored_table.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/command_logger.h"
#include "pg/mirror/evolve.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/stale_rows.h"
#include "pg/mirror/summarize.h"
#include "pg/pending/open_relation.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/relation_locks.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* With more entries than this, and than a quarter of the rows, a copy is cheaper. */
#define MIN_ENTRIES_FOR_COPY 100000

/* The state of one refresh */
typedef struct Refresh
{
	const Mirror *mirror;
	Snapshot	snapshot;
	MirrorState state;
	Boundary	boundary;
	int64		entries;		/* in the queue, under that snapshot */
	bool		copies_all;		/* copy even the rows that are not stale? */
	bool		is_embedded;	/* will the transaction do more with the
								 * mirror? */
	const LakeSnapshot *previous;	/* the version of the state, or NULL */
	MirrorWriter writer;
	RefreshResult result;
} Refresh;

/* Locks the foreign table, the source and the queue, in the same order as readers do. */
Mirror *
refresh_lock(Oid target)
{
	Mirror	   *mirror;

	if (mirror_writer_lock(target) == NULL)
		return NULL;
	mirror = mirror_of_target(target);
	(void) mirror_source_tables(mirror->source, AccessShareLock);
	if (!mirror_is_tracking(mirror))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("trigger \"%s\" on table \"%s\" is missing or disabled",
					   mirror_trigger_name(mirror->name, false), get_rel_name(mirror->source)),
				errhint("Finish the restore that dropped it, or add any missing key and then recreate it with ALTER TABLE ... ENABLE TRIGGER USER."));
	mirror_check_source(mirror->source);
	mirror_check_target_triggers(target);
	return mirror;
}

/*
 * lake_try callback: makes one request, which no cache can answer, to the storage of the Mirror
 * arg.
 */
static void
probe_lake(void *arg)
{
	const Mirror *mirror = arg;
	Relation	target = table_open(mirror->target, AccessShareLock);
	SavedIdentity caller = mirror_writer_become(mirror);
	const LakeRelation *relation = lake_relation_open_latest(mirror->target);
	LakeFileStatus status;

	(void) lake_file_find_status(relation->store, lake_current_arena(),
								 relation->table->metadata_location, &status);
	identity_restore(&caller);

	/* Release the lock, because the caller's upgrade of it could deadlock. */
	table_close(target, AccessShareLock);
}

void
refresh_probe_lake(const Mirror *mirror)
{
	ErrorData  *error = lake_try(probe_lake, unconstify(Mirror *, mirror));

	if (error != NULL && error->sqlerrcode == ERRCODE_CONNECTION_FAILURE)
		ReThrowError(error);
}

/* Raises 55000 if the lake table may have cold rows that the state does not know of. */
static void
check_cold_rows(const Refresh *refresh, const LakeRelation *relation, const MirrorVersion *version)
{
	const Mirror *mirror = refresh->mirror;
	bool		is_newer = version->last_refresh > refresh->state.refresh;

	boundary_check(mirror, relation);
	mirror_check_version(relation, version);

	/*
	 * The hosted catalog commits with the state, so only a partial restore
	 * gets here.
	 */
	if (is_newer && (mirror->phase == MIRROR_TIERED ||
					 table_property(lake_current_arena(), relation->table, PROPERTY_MIRROR_TIERED)))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("lake table of mirror \"%s\" is newer than its last refresh",
					   relation->name),
				errhint("It keeps all of its rows.  Call lake.abandon_mirror(), and then lake.attach_mirror()."));
}

/*
 * Returns the lake table to the version that the queue applies to, or else sets copies_all
 * (invariant 2).  Also sets copies_all if a copy is cheaper than applying the queue, records this
 * database as the writer, and chooses the number of this refresh.
 */
static void
restore_version(Refresh *refresh)
{
	const Mirror *mirror = refresh->mirror;
	LakeRelation *relation = history_open(mirror->target, InvalidOid);
	MirrorVersion version = mirror_find_version(relation, &refresh->state);
	int64		head = relation->snapshot == NULL ? -1 : relation->snapshot->id;
	int64		wanted = version.snapshot == NULL ? -1 : version.snapshot->id;
	bool		is_takeover = !mirror_writer_check_database(relation);
	bool		may_roll_back;

	check_cold_rows(refresh, relation, &version);
	mirror_writer_claim(mirror, relation);
	refresh->writer.number = version.last_refresh + 1;
	refresh->writer.base_id = head;
	cold_rows_keep_changes(mirror, version.match);
	if (version.match == VERSION_MATCHES)
		refresh->previous = version.snapshot;
	else if (refresh->boundary.value != DT_NOBEGIN)
		transaction_log_obstacle(mirror->source, OBSTACLE_OTHER_ENGINE);

	/*
	 * A branch cannot return to the empty table.  Nor do we roll back the
	 * refreshes of another database, because its backups would mistake our
	 * next refreshes for theirs.
	 */
	may_roll_back = wanted != -1 && !is_takeover;
	if (version.match != VERSION_MATCHES || (wanted != head && !may_roll_back))
	{
		refresh->copies_all = true;
		refresh->state.refresh = version.last_refresh;
	}
	else if (wanted != head)
	{
		HistoryChange change = {
			.kind = HISTORY_MOVE_BRANCH, .ref = "main", .snapshot_id = wanted, .seen_id = head
		};

		Assert(mirror->phase == MIRROR_PLAIN);
		(void) history_change_add(history_open(mirror->target, InvalidOid), &change, NULL);
	}
	if (mirror->has_key && version.snapshot != NULL &&
		refresh->entries > Max(MIN_ENTRIES_FOR_COPY, version.snapshot->total_records / 4))
		refresh->copies_all = true;
}

uint64
refresh_delete_keys(const Mirror *mirror, QueryScope *scope, const char *keys)
{
	const char *condition = psprintf("EXISTS (SELECT FROM %s q WHERE %s)", keys,
									 mirror_same_key_sql(scope, mirror));

	Assert(mirror_writer_of(mirror->target) != NULL);

	/* A shorter key could match cold rows (invariant 2 of boundary.c). */
	Assert(mirror->has_key);
	Assert(mirror->tiering_column == NULL || get_attnum(mirror->queue, mirror->tiering_column) > 0);
	return mirror_run_query(mirror, internal_delete(scope, mirror->target, condition), NULL, NULL);
}

uint64
refresh_delete_hot_rows(const Mirror *mirror, const Boundary *boundary, QueryScope *scope,
						const char *condition)
{
	Assert(mirror_writer_of(mirror->target) != NULL);
	Assert(GetUserId() == relation_owner(mirror->target) && identity_forbids_user_code());
	if (boundary->value != DT_NOBEGIN)
		condition = psprintf("(%s) AND (%s OR %s IS NULL)", condition,
							 boundary_sql(boundary, ">=", boundary->value),
							 quote_identifier(boundary->column));
	return internal_run(internal_delete(scope, mirror->target, condition), NULL, NULL);
}

/*
 * Deletes the lake's rows that satisfy the condition "stale", and returns their number.  Below the
 * boundary, it deletes only those whose keys are in the source, because the others are cold.
 */
static uint64
delete_stale_rows(const Mirror *mirror, const Boundary *boundary, QueryScope *scope,
				  const char *stale)
{
	uint64		rows = refresh_delete_hot_rows(mirror, boundary, scope, stale);

	if (boundary->value != DT_NOBEGIN && mirror->has_key)
		rows += refresh_delete_keys(mirror, scope,
									psprintf("(%s WHERE (%s) AND %s)",
											 mirror_rows_sql(scope, mirror->source,
															 mirror_columns(mirror->queue)),
											 stale, boundary_sql(boundary, "<", boundary->value)));
	return rows;
}

/*
 * Deletes the lake's rows that are stale or queued, and inserts the source's versions of them.  One
 * statement inserts all rows, because a second would see those that the first has queued again.
 */
static void
replace_rows(Refresh *refresh)
{
	const Mirror *mirror = refresh->mirror;
	RefreshResult *result = &refresh->result;
	QueryScope	scope = {0};
	const char *stale = refresh->copies_all ?
		"true" : stale_rows_sql(&scope, mirror, &refresh->state);
	List	   *columns = mirror_columns(mirror->target);
	bool		all_are_stale = stale != NULL && strcmp(stale, "true") == 0;
	bool		has_cold_rows = refresh->boundary.value != DT_NOBEGIN;
	bool		has_entries = refresh->entries > 0;
	StringInfo	rows = makeStringInfo();

	/* The statements must see the entries that will be removed (invariant 1). */
	Assert(GetActiveSnapshot() == refresh->snapshot);

	/* A restored lake table is not written before the claim has checked it. */
	Assert(mirror->phase != MIRROR_RESTORED);

	if (stale != NULL)
	{
		result->deleted_rows += delete_stale_rows(mirror, &refresh->boundary, &scope, stale);
		appendStringInfo(rows, "%s WHERE %s",
						 mirror_source_rows_sql(&scope, mirror, columns), stale);
	}

	/* Even a full copy needs the keys of the old rows that have been deleted. */
	if (mirror->has_key && has_entries && (!all_are_stale || has_cold_rows))
		result->deleted_rows += refresh_delete_keys(mirror, &scope,
													mirror_table_sql(&scope, mirror->queue));
	if (has_entries && !all_are_stale)
	{
		if (stale != NULL)
			appendStringInfoString(rows, " UNION ALL ");
		appendStringInfo(rows, "SELECT * FROM (%s) s WHERE (%s) IS NOT TRUE",
						 mirror_queued_rows_sql(&scope, mirror, columns),
						 stale != NULL ? stale : "false");
	}
	if (rows->len > 0)
		result->inserted_rows = internal_run(internal_insert(&scope, mirror->target, rows->data),
											 NULL, NULL);
}

/*
 * Prepares the writer, and calls replace_rows().  The writer holds back late rows that have no key;
 * see boundary.c.
 */
static void
write_rows(Refresh *refresh)
{
	const Mirror *mirror = refresh->mirror;

	if (!mirror->has_key && refresh->boundary.value != DT_NOBEGIN)
		refresh->writer.tiering_attnum = get_attnum(mirror->target, refresh->boundary.column);

	/*
	 * Admit parallel workers to a copy, unless late rows must be held back,
	 * which they cannot do.  Assign the transaction ID now: a rejected row is
	 * queued in parallel mode, where that is impossible.
	 */
	refresh->writer.admits_workers = (refresh->copies_all || refresh->state.stale != NIL) &&
		refresh->writer.tiering_attnum == InvalidAttrNumber;
	if (refresh->writer.admits_workers)
		(void) GetCurrentTransactionId();
	injection_point("mirror-refresh");
	injection_point_table(mirror->source);
	replace_rows(refresh);
}

/*
 * Are the source and the lake table as empty as a restore of the schema has left them?  The data
 * may still follow, so the refresh must do nothing.  It would bind the foreign table to its
 * placeholder, and the foreign table would then reject the real lake table.
 */
static bool
may_await_data(const Refresh *refresh)
{
	const Mirror *mirror = refresh->mirror;
	QueryScope	scope = {0};
	const char *sql;

	if (refresh->state.is_copied || refresh->is_embedded || refresh->entries > 0 ||
		!mirror_awaits_data(history_open(mirror->target, InvalidOid)))
		return false;
	sql = psprintf("%s LIMIT 1", mirror_rows_sql(&scope, mirror->source, NIL));
	return mirror_run_query(mirror, internal_select(&scope, sql, NIL), NULL, NULL) == 0;
}

/*
 * Raises 55000 if the worker would make the first commit to a restored mirror's placeholder.  The
 * source's rows can be those of a dump whose catalog has yet to arrive.
 */
static void
check_not_restoring(const Mirror *mirror)
{
	if (MyBackendType == B_BG_WORKER && restored_table_is_marked(mirror->target) &&
		mirror_awaits_data(history_open(mirror->target, InvalidOid)))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot refresh mirror \"%s\" automatically because it was restored from a dump",
					   get_rel_name(mirror->target)),
				errhint("When the restore is complete, call lake.claim_catalog().  If it has only the schema, you can call lake.refresh_mirrors() instead."));
}

/*
 * Moves a mirror from MIRROR_SCHEMA_ONLY to MIRROR_TIERED after its first refresh.  No row is cold,
 * because boundary_check() has found the lake table empty.
 */
static void
resume_tiering(Mirror mirror)
{
	mirror.phase = MIRROR_TIERED;
	mirror_store(&mirror);
	mirror_state_set_tiering(mirror.target, &(TieringState) {.boundary = DT_NOBEGIN});
}

/* Tags the version that the refresh replaces, if a command has left its rows to the history. */
static void
retain_for_history(const Refresh *refresh)
{
	bool		is_needed = false;

	foreach_ptr(const StaleRows, rows, refresh->state.stale)
		is_needed |= rows->kind == MIRROR_KEPT_VERSION;
	if (is_needed)
		history_retain_version(refresh->mirror, refresh->previous, refresh->state.refresh);
}

/*
 * Carries out the Refresh arg, whose writer is in effect and whose snapshot is active.  README.md
 * describes the steps.
 */
static void
run_refresh(void *arg)
{
	Refresh    *refresh = arg;
	const Mirror *mirror = refresh->mirror;

	refresh->state = mirror_state_read(mirror->target, refresh->snapshot);

	/*
	 * Check the source again, because our locks do not exclude ATTACH
	 * PARTITION.  Its mark of stale rows must stay if the new partition
	 * cannot be mirrored.
	 */
	if (refresh->state.stale != NIL)
		mirror_check_source(mirror->source);
	refresh->entries = mirror_queue_count(mirror, refresh->snapshot, PG_INT64_MAX);
	if (may_await_data(refresh))
		return;
	check_not_restoring(mirror);
	refresh->boundary = refresh->writer.boundary = boundary_of(mirror, &refresh->state);
	restore_version(refresh);
	if (refresh->entries == 0 && refresh->state.stale == NIL && !refresh->copies_all)
		return;
	if (mirror_evolve(mirror))
		refresh->copies_all = true;
	write_rows(refresh);
	if (refresh->state.stale != NIL || refresh->copies_all)
		summarize_span(mirror, &refresh->boundary,
					   (TimeSpan) {DT_NOBEGIN, refresh->boundary.value});
	else
		summarize_queued_rows(mirror, &refresh->boundary);
	refresh->result.renewed_entries = mirror_queue_clear(mirror, refresh->snapshot);
	retain_for_history(refresh);
	if (refresh->result.deleted_rows + refresh->result.inserted_rows > 0)
		refresh->state.refresh = refresh->writer.number;
	refresh->state.is_copied = true;
	mirror_state_replace(mirror->target, refresh->snapshot, &refresh->state);
	if (mirror->phase == MIRROR_SCHEMA_ONLY)
		resume_tiering(*mirror);
	ddl_push_snapshot();

	/*
	 * Open the table, so that the rest of the transaction finds a lake
	 * snapshot with this refresh's number.
	 */
	if (refresh->is_embedded)
		(void) history_open(mirror->target, InvalidOid);
	PopActiveSnapshot();
}

/*
 * Runs a refresh as the mirror's owner, under a copy of the snapshot.  refresh_embedded() describes
 * "released".
 */
static RefreshResult
refresh_as_owner(const Mirror *mirror, Snapshot snapshot, TimeSpan released, bool is_embedded)
{
	Refresh		refresh = {
		.mirror = mirror,
		.is_embedded = is_embedded,
		.writer = {.mirror = mirror, .context = CurrentMemoryContext, .released = released}
	};
	SavedIdentity caller = mirror_writer_become(mirror);

	Assert(mirror_excludes_refreshes(mirror->target));
	PushCopiedSnapshot(snapshot);
	refresh.snapshot = GetActiveSnapshot();
	mirror_writer_run(&refresh.writer, run_refresh, &refresh);
	PopActiveSnapshot();
	identity_restore(&caller);
	refresh.result.rejected_rows = refresh.writer.rejected_rows;
	refresh.result.rejection = refresh.writer.rejection;
	return refresh.result;
}

RefreshResult
refresh_mirror(const Mirror *mirror, Snapshot snapshot)
{
	return refresh_as_owner(mirror, snapshot, (TimeSpan) {DT_NOBEGIN, DT_NOBEGIN}, false);
}

RefreshResult
refresh_final(const Mirror *mirror, Snapshot snapshot)
{
	return refresh_as_owner(mirror, snapshot, (TimeSpan) {DT_NOBEGIN, DT_NOEND}, false);
}

RefreshResult
refresh_embedded(const Mirror *mirror, Snapshot snapshot, TimeSpan released)
{
	privilege_check_owner(mirror->target);
	return refresh_as_owner(mirror, snapshot, released, true);
}

MirrorVersion
refresh_find_version(const Mirror *mirror, const MirrorState *state)
{
	SavedIdentity caller = mirror_writer_become(mirror);
	LakeOpen	how = {.snapshot = GetActiveSnapshot(), .without_columns = true};
	MirrorVersion version = mirror_find_version(lake_relation_open(mirror->target, &how), state);

	identity_restore(&caller);
	return version;
}

void
refresh_check_snapshot(const Mirror *mirror, const MirrorState *state)
{
	if (IsolationUsesXactSnapshot() &&
		mirror_state_read(mirror->target, GetTransactionSnapshot()).refresh != state->refresh)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access due to concurrent refresh of mirror \"%s\"",
					   get_rel_name(mirror->target)));
}

void
refresh_check_fields(const Mirror *mirror)
{
	SavedIdentity caller = mirror_writer_become(mirror);

	(void) lake_relation_open(mirror->target, &(LakeOpen) {.snapshot = GetActiveSnapshot()});
	identity_restore(&caller);
}

/*
 * Sets *version to the version that a state describes, and returns whether the state's refresh is
 * the last one in the lake table.  Raises 55000 unless this database may write to that table.
 */
static bool
find_latest(const Mirror *mirror, const MirrorState *state, MirrorVersion *version)
{
	const LakeRelation *relation = history_open(mirror->target, InvalidOid);

	/*
	 * In a copy of the database, the files belong to the original, which may
	 * delete them.
	 */
	(void) mirror_writer_check_database(relation);
	*version = mirror_find_version(relation, state);
	return !version_is_missing(version) && version->last_refresh == state->refresh;
}

bool
refresh_is_latest(const Mirror *mirror, const MirrorState *state)
{
	MirrorVersion version;

	return find_latest(mirror, state, &version);
}

bool
refresh_is_in_lake(const Mirror *mirror, const MirrorState *state)
{
	MirrorVersion version;

	if (!find_latest(mirror, state, &version) || version.match != VERSION_MATCHES)
		return false;
	refresh_check_fields(mirror);
	return true;
}
