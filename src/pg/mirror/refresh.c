/*
 * Applying a mirror's queue to its lake table.
 *
 * An entry that was removed without being applied would hide a change forever.
 *
 * 1. One snapshot decides which entries are applied, which rows are copied, and which entries
 * are removed.  All of that commits together with the lake table.
 *
 * 2. A refresh starts from the version that the previous one has left (mirror_state.c).  It
 * rolls back any later change of the rows, or copies everything if it cannot.
 *
 * 3. A row that the lake table cannot hold is queued again, and its old version is deleted.
 *
 * 4. Cold rows are never stale (boundary.c).
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_foreign_table.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/ddl/ddl_definition.h"
#include "pg/mirror/evolve.h"
#include "pg/mirror/loaded_rows.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/restored_rows.h"
#include "pg/mirror/stale_rows.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/column_binding.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/lock.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/lake_objects.h"
#include "pg/util/try.h"

/* With more entries than this, and than a quarter of the rows, a copy is cheaper. */
#define MIN_ENTRIES_FOR_COPY 100000

typedef struct Refresh
{
	const Mirror *mirror;
	Snapshot	snapshot;
	MirrorState state;
	Boundary	boundary;
	int64		entries;
	bool		copies_all;		/* whatever the state says? */
	bool		may_repeat_rows;	/* see restored_rows_may_be_cold() */
	bool		is_embedded;	/* will the transaction do more with the
								 * mirror? */
	MirrorWriter writer;
	RefreshResult result;
} Refresh;

Mirror *
refresh_lock_target(Oid target)
{
	LockRelationOid(target, RowExclusiveLock);
	LockDatabaseObject(ForeignTableRelationId, target, 0, ExclusiveLock);
	return mirror_get(target);
}

/* Readers lock the tables in the same order. */
Mirror *
refresh_lock(Oid target)
{
	Mirror	   *mirror;

	if (refresh_lock_target(target) == NULL)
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

SavedIdentity
refresh_become_owner(const Mirror *mirror)
{
	SavedIdentity caller = mirror_become_owner(mirror);

	setting_override("lakefdw.as_of", "");
	setting_override("lakefdw.branch", "");
	setting_override("lakefdw.wap_id", "");

	/* These rows are not a dump's; see catalog_identity_check_restore(). */
	setting_override("check_function_bodies", "on");
	return caller;
}

typedef struct LakeQuery
{
	const Mirror *mirror;
	Query	   *query;
	RowCallback callback;
	void	   *arg;
	uint64		rows;
} LakeQuery;

static void
run_lake_query(void *arg)
{
	LakeQuery  *run = arg;

	run->rows = mirror_run_query(run->mirror, run->query, run->callback, run->arg);
}

static uint64
query_as_writer(LakeQuery run, MirrorWriter writer)
{
	SavedIdentity caller = refresh_become_owner(run.mirror);

	/* The transaction can be pinned to a version that lacks some cold values. */
	if (writer.reads_cold_rows)
		lock_check_snapshot(run.mirror->target);
	mirror_writer_run(&writer, run_lake_query, &run);
	identity_restore(&caller);
	return run.rows;
}

uint64
refresh_query_lake(const Mirror *mirror, const MirrorVersion *version, Query *query, RowCallback callback, void *arg)
{
	return query_as_writer((LakeQuery) {mirror, query, callback, arg},
						   (MirrorWriter) {mirror, MIRROR_COLD_CHANGE, .skips_later_refreshes = version->awaits_rollback});
}

uint64
refresh_count_cold_rows(const Mirror *mirror, QueryScope *scope, const char *condition)
{
	const char *sql = psprintf("%s WHERE %s", mirror_rows_sql(scope, mirror->target, NIL), condition);
	uint64		rows;

	CommandCounterIncrement();
	PushActiveSnapshot(GetLatestSnapshot());
	rows = query_as_writer((LakeQuery) {mirror, internal_select(scope, sql, NIL)},
						   (MirrorWriter) {mirror, MIRROR_COLD_CHANGE, .reads_cold_rows = true});
	PopActiveSnapshot();
	return rows;
}

/* Unlike the summary of a snapshot, a table property does not expire. */
static void
record_number(const Refresh *refresh, const char *property)
{
	property_change_add(history_open(refresh->mirror->target, InvalidOid), 1,
						&(KeyValue) {property, psprintf(INT64_FORMAT, refresh->state.refresh)});
}

/* Returns the lake table to the version that the state describes, or marks all of it as stale. */
static void
restore_version(Refresh *refresh)
{
	LakeRelation *relation = history_open(refresh->mirror->target, InvalidOid);
	MirrorVersion version = mirror_find_version(relation, &refresh->state);
	int64		head = relation->snapshot == NULL ? -1 : relation->snapshot->id;
	int64		wanted = version.snapshot == NULL ? -1 : version.snapshot->id;

	mirror_writer_claim(relation);

	/* The rollback undoes the recall, but not its record. */
	if (version.precedes_recall)
		record_number(refresh, PROPERTY_MIRROR_RECALL);

	/* The claim may have started a new range of numbers. */
	relation = history_open(relation->relid, InvalidOid);
	refresh->writer.number = mirror_find_version(relation, &refresh->state).next_number;
	refresh->writer.base_id = head;
	boundary_check(&refresh->boundary, relation);
	mirror_check_version(relation, &version);
	if (refresh->boundary.is_lost)
		mirror_state_set_tiering(refresh->mirror->target, &(TieringState) {DT_NOBEGIN});
	else if (refresh->state.is_tiered && (version.has_other_writer || version.is_undone || version.is_ahead))
	{
		/* From now on, earlier takeovers do not affect these cold rows. */
		refresh->state.tiering.eviction = refresh->writer.number;
		mirror_state_set_tiering(refresh->mirror->target, &refresh->state.tiering);
	}

	/*
	 * A rollback would not bring back the fields that a backup's cold rows
	 * need.
	 */
	if (version.last_refresh > refresh->state.refresh && refresh->boundary.value != DT_NOBEGIN)
		refresh_check_fields(refresh->mirror);

	/* A rollback would discard the later changes of cold rows. */
	if (version.omits_commits)
	{
		version.is_found = false;
		version.is_ahead = version.precedes_late_rows;
	}

	/*
	 * Even if this refresh writes nothing, late rows must not remain in
	 * doubt, nor may readers return to a version that lacks the queue's
	 * changes.
	 */
	refresh->may_repeat_rows = restored_rows_may_be_cold(refresh->mirror, &refresh->state, version.is_ahead, refresh->snapshot);
	if (version.is_ahead || version.omits_commits)
		refresh->state.refresh = version.last_refresh;
	if (!version.is_found || version.is_changed || (wanted == -1 && head != -1) ||
		(refresh->mirror->has_key && version.snapshot != NULL &&
		 refresh->entries > Max(MIN_ENTRIES_FOR_COPY, version.snapshot->total_records / 4)))
		refresh->copies_all = true;
	if (version.is_found && wanted == -1)
		refresh->boundary.value = DT_NOBEGIN;
	else if (version.is_found && wanted != head)
	{
		HistoryChange change = {
			.kind = HISTORY_MOVE_BRANCH, .ref = "main", .snapshot_id = wanted, .seen_id = head
		};

		(void) history_change_add(relation, &change, NULL);
	}
}

uint64
refresh_delete_keys(const Mirror *mirror, QueryScope *scope, const char *keys)
{
	const char *condition = psprintf("EXISTS (SELECT FROM %s q WHERE %s)", keys,
									 mirror_same_key_sql(scope, mirror));

	return mirror_run_query(mirror, internal_delete(scope, mirror->target, condition), NULL, NULL);
}

uint64
refresh_delete_hot_rows(const Mirror *mirror, const Boundary *boundary, QueryScope *scope,
						const char *condition)
{
	if (boundary->value != DT_NOBEGIN)
		condition = psprintf("(%s) AND (%s OR %s IS NULL)", condition,
							 boundary_sql(boundary, ">=", boundary->value), quote_identifier(boundary->column));
	return internal_run(internal_delete(scope, mirror->target, condition), NULL, NULL);
}

/* Below the boundary, only the rows that the source has are replaced. */
static uint64
delete_stale_rows(const Mirror *mirror, const Boundary *boundary, QueryScope *scope, const char *stale)
{
	uint64		rows = refresh_delete_hot_rows(mirror, boundary, scope, stale);

	if (boundary->value != DT_NOBEGIN && mirror->has_key)
		rows += refresh_delete_keys(mirror, scope,
									psprintf("(%s WHERE (%s) AND %s)",
											 mirror_rows_sql(scope, mirror->source, mirror_columns(mirror->queue)),
											 stale, boundary_sql(boundary, "<", boundary->value)));
	return rows;
}

/* One statement inserts all rows, because a second would see those that the first has requeued. */
static void
replace_rows(Refresh *refresh)
{
	const Mirror *mirror = refresh->mirror;
	RefreshResult *result = &refresh->result;
	QueryScope	scope = {0};
	const char *stale = refresh->copies_all ? "true" : stale_rows_sql(&scope, mirror, &refresh->state);
	List	   *columns = mirror_columns(mirror->target);
	bool		applies_queue = refresh->entries > 0 && (stale == NULL || strcmp(stale, "true") != 0);
	StringInfo	rows = makeStringInfo();

	if (stale != NULL)
	{
		result->deleted_rows += delete_stale_rows(mirror, &refresh->boundary, &scope, stale);
		appendStringInfo(rows, "%s WHERE %s", mirror_source_rows_sql(&scope, mirror, columns), stale);
	}
	if (mirror->has_key &&
		(applies_queue || (refresh->entries > 0 && refresh->boundary.value != DT_NOBEGIN)))
		result->deleted_rows += refresh_delete_keys(mirror, &scope, mirror_table_sql(&scope, mirror->queue));
	if (applies_queue)
		appendStringInfo(rows, "%sSELECT * FROM (%s) s WHERE (%s) IS NOT TRUE",
						 stale != NULL ? " UNION ALL " : "", mirror_queued_rows_sql(&scope, mirror, columns),
						 stale != NULL ? stale : "false");
	if (rows->len > 0)
		result->inserted_rows = internal_run(internal_insert(&scope, mirror->target, rows->data), NULL, NULL);
}

/* Calls replace_rows(), and watches for late rows where that matters. */
static void
write_rows(Refresh *refresh)
{
	const Mirror *mirror = refresh->mirror;
	bool		has_own_rows = mirror_writer_added_rows(mirror->target, refresh->writer.boundary.value) &&
		mirror_is_external(mirror);

	/* Stale rows may have just been given a key, which a backup lacks. */
	if ((!mirror->has_key || refresh->state.stale != NIL || has_own_rows) &&
		refresh->writer.boundary.value != DT_NOBEGIN)
		refresh->writer.tiering_attnum = get_attnum(mirror->target, refresh->boundary.column);

	/*
	 * Workers cannot hold back late rows.  A rejected row is queued in
	 * parallel mode, when no transaction ID can be assigned.
	 */
	refresh->writer.admits_workers = (refresh->copies_all || refresh->state.stale != NIL) &&
		refresh->writer.tiering_attnum == InvalidAttrNumber;
	if (refresh->writer.admits_workers)
		(void) GetCurrentTransactionId();
	injection_point("mirror-refresh");
	injection_point_table(mirror->source);
	replace_rows(refresh);

	/*
	 * A crashed refresh cannot always be rolled back, and uncommitted late
	 * rows would then pass for cold rows.
	 */
	if (has_own_rows && refresh->writer.has_late_rows)
		mirror_refuse_external(mirror->target, _("A crash could keep the old rows that this transaction has added."),
							   _("Add those rows in a separate transaction."));
}

/*
 * After a restore of the schema, the data may still follow.  A refresh would bind the foreign table
 * to its placeholder, and it would then reject the real lake table.
 */
static bool
may_await_data(const Refresh *refresh)
{
	const Mirror *mirror = refresh->mirror;
	const LakeRelation *relation;
	QueryScope	scope = {0};
	const char *sql;

	if (refresh->state.is_copied || refresh->is_embedded || refresh->entries > 0)
		return false;
	relation = history_open(mirror->target, InvalidOid);
	if (relation->snapshot != NULL ||
		binding_id_state(relation->table, relation->options->table_uuid) != FIELD_IDS_STALE)
		return false;
	sql = psprintf("%s LIMIT 1", mirror_rows_sql(&scope, mirror->source, NIL));
	return mirror_run_query(mirror, internal_select(&scope, sql, NIL), NULL, NULL) == 0;
}

static void
check_restored_rows(const Refresh *refresh)
{
	const Mirror *mirror = refresh->mirror;
	Query	   *changes;

	if (refresh->may_repeat_rows)
		restored_rows_check_times(mirror, &refresh->boundary);
	if (mirror->has_key && refresh->state.is_restored && !refresh->state.is_loaded &&
		(changes = restored_rows_find_changes(mirror, &refresh->boundary)) != NULL &&
		mirror_run_query(mirror, changes, NULL, NULL) > 0)
		restored_rows_throw_changed(mirror);
}

static void
run_refresh(void *arg)
{
	Refresh    *refresh = arg;
	const Mirror *mirror = refresh->mirror;

	refresh->state = mirror_state_read(mirror->target, refresh->snapshot);

	/*
	 * Our locks do not exclude ATTACH, whose mark must stay if the partition
	 * is unsuitable.
	 */
	if (refresh->state.stale != NIL)
		mirror_check_source(mirror->source);
	if (refresh->is_embedded)
		loaded_rows_check(mirror, &refresh->state);
	refresh->entries = mirror_queue_count(mirror, refresh->snapshot, PG_INT64_MAX);
	if (may_await_data(refresh))
		return;
	refresh->boundary = refresh->writer.boundary = boundary_of(mirror, &refresh->state);
	restore_version(refresh);
	if (refresh->entries == 0 && refresh->state.stale == NIL && !refresh->copies_all)
		return;

	/* Our snapshot would not see the fields that are added below. */
	check_restored_rows(refresh);
	if (mirror_evolve(mirror))
		refresh->copies_all = true;
	if (refresh->state.is_loaded)
	{
		refresh->result.deleted_rows = loaded_rows_settle(mirror, &refresh->writer.boundary);
		refresh->boundary = refresh->writer.boundary;
	}
	write_rows(refresh);
	mirror_queue_clear(mirror, refresh->snapshot);
	if (refresh->result.deleted_rows + refresh->result.inserted_rows > 0)
		refresh->state.refresh = refresh->writer.number;
	refresh->state.is_copied = true;
	mirror_state_replace(mirror->target, refresh->snapshot, &refresh->state);
	ddl_push_snapshot();

	/* Rows may have moved back. */
	if (refresh->state.stale != NIL && refresh->state.tiering.drops > 0 && refresh->boundary.value == DT_NOBEGIN)
		record_number(refresh, PROPERTY_MIRROR_RECALL);
	if (refresh->writer.has_late_rows)
		record_number(refresh, PROPERTY_MIRROR_LATE_ROWS);

	/* The rest of the transaction must find a snapshot with this number. */
	if (refresh->is_embedded)
		(void) history_open(mirror->target, InvalidOid);
	PopActiveSnapshot();
}

static RefreshResult
refresh_as_owner(const Mirror *mirror, Snapshot snapshot, TimeSpan released, bool is_embedded)
{
	Refresh		refresh = {
		.mirror = mirror,
		.is_embedded = is_embedded,
		.writer = {.mirror = mirror, .context = CurrentMemoryContext, .released = released}
	};
	SavedIdentity caller = refresh_become_owner(mirror);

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
	SavedIdentity caller = refresh_become_owner(mirror);
	LakeOpen	how = {.snapshot = GetActiveSnapshot(), .without_columns = true};
	MirrorVersion version = mirror_find_version(lake_relation_open(mirror->target, &how), state);

	identity_restore(&caller);
	return version;
}

void
refresh_confirm_restored_rows(const Mirror *mirror)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);
	Boundary	boundary;
	Query	   *changes;

	if (!state.is_restored || state.is_loaded)
		return;
	(void) mirror_source_tables(mirror->source, AccessExclusiveLock);
	boundary = mirror_latest_boundary(mirror);
	PushActiveSnapshot(GetLatestSnapshot());
	if (mirror->has_key && (changes = restored_rows_find_changes(mirror, &boundary)) != NULL)
	{
		MirrorVersion version = refresh_find_version(mirror, &state);

		if (refresh_query_lake(mirror, &version, changes, NULL, NULL) > 0)
			restored_rows_throw_changed(mirror);
	}
	if (mirror_is_tracking(mirror) &&
		(mirror->has_key || !restored_rows_are_unqueued(mirror, &boundary, GetActiveSnapshot())))
		mirror_state_clear(mirror->target, MIRROR_RESTORED_ROWS);
	PopActiveSnapshot();
}

typedef struct OwnTable
{
	const Mirror *mirror;
	bool		is_ours;		/* does this database refresh it? */
} OwnTable;

/* lake_try callback */
static void
check_own_table(void *arg)
{
	OwnTable   *table = arg;
	SavedIdentity caller = refresh_become_owner(table->mirror);
	const LakeRelation *relation;

	LockRelationOid(table->mirror->target, AccessShareLock);
	ddl_push_snapshot();
	relation = lake_relation_open(table->mirror->target,
								  &(LakeOpen) {.snapshot = GetActiveSnapshot(), .without_columns = true});
	table->is_ours = !mirror_find_version(relation, &(MirrorState) {0}).has_other_writer;
	if (table->is_ours)
		boundary_check(&(Boundary) {.is_lost = true}, relation);
	PopActiveSnapshot();
	identity_restore(&caller);
}

/* A copy of the schema has no boundary either, but must run migrations, even without the lake. */
bool
refresh_decide_cold_rows(const Mirror *mirror)
{
	OwnTable	table = {mirror};
	MirrorState state = mirror_state_read(mirror->target, NULL);
	ErrorData  *error;

	if (state.is_tiered || mirror->tiering_column == NULL)
		return state.is_tiered && state.tiering.boundary != DT_NOBEGIN;
	if (catalog_identity_name() != NULL && (error = lake_try(check_own_table, &table)) != NULL && table.is_ours)
		ReThrowError(error);
	if (!state.is_doubtful)
		mirror_state_mark_stale(mirror->target, MIRROR_DOUBTFUL_ROWS, false);
	return false;
}

void
refresh_note_eviction(const Mirror *mirror, TieringState *tiering)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);
	MirrorVersion version = refresh_find_version(mirror, &state);

	/* The original can give the same number to another eviction. */
	tiering->eviction = version.has_other_writer ? state.tiering.eviction : version.next_number;
	if (version.needs_claim)
		tiering->eviction = MIRROR_UNCLAIMED_EVICTION;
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
	SavedIdentity caller = refresh_become_owner(mirror);

	(void) lake_relation_open(mirror->target, &(LakeOpen) {.snapshot = GetActiveSnapshot()});
	identity_restore(&caller);
}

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
	return version->is_found && version->last_refresh == state->refresh;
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

	if (!find_latest(mirror, state, &version) || version.is_changed ||
		(version.has_other_writer && mirror_is_external(mirror)))
		return false;
	refresh_check_fields(mirror);
	return true;
}
