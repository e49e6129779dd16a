/*
 * What a mirror's lake table is known to contain, as recorded in lake_private.mirror_state.
 *
 * The queue lists what has changed since one version of the lake table, and would give wrong
 * results with any other.  But an external catalog knows nothing of PostgreSQL's snapshots, a
 * crash or a restore can undo the local half of a refresh, and other engines can write.
 *
 * 1. Each refresh that writes to the lake has a number, which it stores both here and in the
 * summary of its lake snapshots.  Readers and refreshes start from the version that matches.
 *
 * 2. Rows are never updated.  Other commands only add some, so they never wait for a refresh or
 * for each other.  A refresh folds the rows that it sees into one.  Tiering has a row of its own.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/table.h"
#include "access/xact.h"
#include "storage/lmgr.h"
#include "storage/procarray.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/key_set.h"
#include "pg/mirror/cold/known_row.h"
#include "pg/mirror/cold/mirror_records.h"
#include "pg/mirror/mirror_state.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"
#include "table/lineage/lineage.h"

/* The columns of lake_private.mirror_state, counting from 0 */
enum
{
	STATE_TARGET,
	STATE_REFRESH,
	STATE_STALE_SINCE,
	STATE_CHANGES,
	STATE_STALE,
	STATE_BOUNDS,
	STATE_BOUNDARY,
	STATE_DROPS,
	STATE_RESUME_AT,
	STATE_EXPIRED_AT,
	STATE_EVICTED_REFRESH,
	STATE_OBSOLETE,				/* always null */
	STATE_RESTORE,				/* from here on, missing in version 0.10.0 */
	STATE_DUMPED_ROWS,
	STATE_COLUMNS
};

uint64		mirror_state_generation = 0;

/*
 * Appends a mark to state->stale, unless it has no bounds and repeats the last one.  Busy writers
 * of a table without a key add the same kind many times.
 */
static void
add_stale_rows(MirrorState *state, StaleKind kind, Datum bounds)
{
	StaleRows	rows = {kind, bounds == 0 ? NULL : DatumGetByteaPCopy(bounds)};
	const StaleRows *last = state->stale != NIL ? llast(state->stale) : NULL;
	bool		repeats_kind = last != NULL && last->kind == kind;

	if (rows.bounds != NULL || !repeats_kind)
		state->stale = lappend_copy(state->stale, rows);
}

MirrorState
mirror_state_read(Oid target, Snapshot snapshot)
{
	Relation	rel = private_table_open("mirror_state", AccessShareLock);
	SysScanDesc scan = mirror_records_scan(rel, target, snapshot);
	MirrorState state = {.stale_since = DT_NOEND};
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Datum		values[STATE_COLUMNS] = {0};
		bool		nulls[STATE_COLUMNS];

		heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
		state.changes += DatumGetInt64(values[STATE_CHANGES]);
		state.tiering.drops = Max(state.tiering.drops, DatumGetInt64(values[STATE_DROPS]));
		if (!nulls[STATE_STALE])
			add_stale_rows(&state, DatumGetChar(values[STATE_STALE]), values[STATE_BOUNDS]);
		if (!nulls[STATE_STALE_SINCE])
			state.stale_since = Min(state.stale_since,
									DatumGetTimestampTz(values[STATE_STALE_SINCE]));
		if (!nulls[STATE_BOUNDARY])
		{
			state.is_tiered = true;
			state.tiering.boundary = DatumGetTimestamp(values[STATE_BOUNDARY]);
			state.tiering.resume_at = DatumGetTimestampTz(values[STATE_RESUME_AT]);
			state.tiering.expired_at = DatumGetTimestampTz(values[STATE_EXPIRED_AT]);
			state.tiering.refresh = DatumGetInt64(values[STATE_EVICTED_REFRESH]);
			state.tiering.restore = DatumGetInt16(values[STATE_RESTORE]);
			state.tiering.dumped_rows = DatumGetInt64(values[STATE_DUMPED_ROWS]);
			known_row_put((KnownRowKey) {KNOWN_TIERING, target}, tuple, &state.tiering.boundary,
						  sizeof state.tiering.boundary);
		}
		if (nulls[STATE_REFRESH])
			continue;
		state.is_copied = true;
		state.refresh = DatumGetInt64(values[STATE_REFRESH]);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	if (!state.is_copied)
		add_stale_rows(&state, MIRROR_ALL_ROWS, 0);
	return state;
}

bool
mirror_state_knows_boundary(Oid target, Snapshot snapshot, Timestamp *boundary)
{
	const Timestamp *known = known_row_get((KnownRowKey) {KNOWN_TIERING, target}, snapshot);

	if (known != NULL)
		*boundary = *known;
	return known != NULL;
}

bool
mirror_state_knows_latest(Oid target, Snapshot snapshot)
{
	KnownRowKey key = {KNOWN_TIERING, target};

	return known_row_get(key, snapshot) != NULL && known_row_get(key, SnapshotSelf) != NULL;
}

/*
 * Inserts one row into mirror_state.  It is a mark of stale rows if stale.kind is set, the row for
 * tiering if the state is tiered but not copied, and otherwise the row for the last refresh.
 */
static void
insert_row(Relation rel, Oid target, const MirrorState *state, StaleRows stale)
{
	bool		is_mark = stale.kind != 0;
	bool		is_tiering = state->is_tiered && !state->is_copied;
	TimestampTz stale_since = is_mark ? GetCurrentTimestamp() : state->stale_since;
	Datum		values[STATE_COLUMNS] = {
		[STATE_TARGET] = ObjectIdGetDatum(target),
		[STATE_REFRESH] = Int64GetDatum(state->refresh),
		[STATE_STALE_SINCE] = TimestampTzGetDatum(stale_since),
		[STATE_CHANGES] = Int64GetDatum(state->changes),
		[STATE_STALE] = CharGetDatum(stale.kind),
		[STATE_BOUNDS] = PointerGetDatum(stale.bounds),
		[STATE_BOUNDARY] = TimestampGetDatum(state->tiering.boundary),
		[STATE_DROPS] = Int64GetDatum(state->tiering.drops),
		[STATE_RESUME_AT] = TimestampTzGetDatum(state->tiering.resume_at),
		[STATE_EXPIRED_AT] = TimestampTzGetDatum(state->tiering.expired_at),
		[STATE_EVICTED_REFRESH] = Int64GetDatum(state->tiering.refresh),
		[STATE_RESTORE] = Int16GetDatum(state->tiering.restore),
		[STATE_DUMPED_ROWS] = Int64GetDatum(state->tiering.dumped_rows)
	};
	bool		nulls[STATE_COLUMNS] = {
		[STATE_REFRESH] = !state->is_copied,

		/*
		 * Keep the time until the first copy, since mirror_writer_is_other()
		 * compares it with that of the claim.
		 */
		[STATE_STALE_SINCE] = !is_mark && (state->is_copied || is_tiering),
		[STATE_STALE] = !is_mark,
		[STATE_BOUNDS] = stale.bounds == NULL,
		[STATE_BOUNDARY] = !is_tiering,
		[STATE_RESUME_AT] = !is_tiering,
		[STATE_EXPIRED_AT] = !is_tiering
	};

	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
}

void
mirror_state_replace(Oid target, Snapshot snapshot, const MirrorState *state)
{
	Relation	rel = private_table_open("mirror_state", RowExclusiveLock);
	SysScanDesc scan = mirror_records_scan(rel, target, snapshot);
	HeapTuple	tuple;

	Assert(mirror_excludes_refreshes(target));

	/* insert_row() would store any other state as a second row for tiering. */
	Assert(state == NULL || state->is_copied || !state->is_tiered);
	mirror_state_generation++;
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		if (state == NULL || heap_attisnull(tuple, STATE_BOUNDARY + 1, NULL))
			extension_table_delete(rel, &tuple->t_self);
	}
	systable_endscan(scan);
	if (state != NULL)
		insert_row(rel, target, state, (StaleRows) {0});
	table_close(rel, NoLock);
}

/*
 * Raises 55006 if a query of this session is scanning a mirror, and so has its queue open.  The
 * scan would not learn of a change that ignores snapshots, and would miss rows; see scan_mirror.c.
 */
static void
check_not_scanned(Oid target)
{
	const Mirror *mirror = mirror_get(target);
	Oid			relid = mirror == NULL ? InvalidOid : mirror->queue;
	Relation	queue;
	bool		is_open;

	/* A scan has the lock already, and our callers must not wait for it. */
	if (!OidIsValid(relid) || !ConditionalLockRelationOid(relid, AccessShareLock))
		return;
	queue = try_relation_open(relid, NoLock);
	is_open = queue != NULL && queue->rd_refcnt > 1;
	if (queue != NULL)
		relation_close(queue, NoLock);
	UnlockRelationOid(relid, AccessShareLock);
	if (is_open)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("cannot change a mirrored table in this way because its mirror is being used by active queries in this session"));
}

/* Records stale rows.  A change that ignores snapshots also counts in MirrorState.changes. */
static void
mark_stale(Oid target, StaleRows stale, bool ignores_snapshots)
{
	Relation	rel = private_table_open("mirror_state", RowExclusiveLock);

	Assert((stale.kind == MIRROR_BOUNDED_ROWS) == (stale.bounds != NULL));
	if (ignores_snapshots)
		check_not_scanned(target);
	insert_row(rel, target, &(MirrorState) {.changes = ignores_snapshots}, stale);
	table_close(rel, NoLock);
}

void
mirror_state_mark_stale(Oid target, StaleKind kind, bool ignores_snapshots)
{
	mark_stale(target, (StaleRows) {kind}, ignores_snapshots);
}

void
mirror_state_mark_bounds(Oid target, bytea *bounds)
{
	mark_stale(target, (StaleRows) {MIRROR_BOUNDED_ROWS, bounds}, true);
}

void
mirror_state_set_tiering(Oid target, const TieringState *tiering)
{
	Relation	rel = private_table_open("mirror_state", RowExclusiveLock);
	SysScanDesc scan = mirror_records_scan(rel, target, NULL);
	HeapTuple	tuple;

	Assert(mirror_excludes_refreshes(target));
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		if (!heap_attisnull(tuple, STATE_BOUNDARY + 1, NULL))
			extension_table_delete(rel, &tuple->t_self);
	}
	systable_endscan(scan);
	insert_row(rel, target, &(MirrorState) {.is_tiered = true, .tiering = *tiering},
			   (StaleRows) {0});
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

bool
mirror_state_was_stale(Oid target)
{
	Relation	rel = private_table_open("mirror_state", AccessShareLock);
	SnapshotData any;
	SysScanDesc scan;
	HeapTuple	tuple;
	bool		result = false;

	/* This brings the horizon of GlobalVisTestFor() up to date. */
	(void) GetOldestNonRemovableTransactionId(rel);
	InitNonVacuumableSnapshot(any, GlobalVisTestFor(rel));
	scan = mirror_records_scan(rel, target, &any);
	while (!result && (tuple = systable_getnext(scan)) != NULL)
		result = !heap_attisnull(tuple, STATE_STALE + 1, NULL);
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return result;
}

/* ---- the matching version ---- */

/*
 * If a lake snapshot is known to have the hot rows of a refresh, sets *number to that refresh and
 * returns true.  Either the refresh wrote the snapshot, or "verified" names both.  That is the
 * value of PROPERTY_MIRROR_VERIFIED, a refresh's number followed by a snapshot id, or NULL.
 */
static bool
find_refresh(const SnapshotInfo *info, const char *verified, const MirrorState *state,
			 int64 *number)
{
	char	   *id;
	int64		expired;

	if (snapshot_summary_id(info, SUMMARY_MIRROR_REFRESH, number))
		return true;
	if (verified == NULL)
		return false;

	/* The property says nothing about a refresh before the one that it names. */
	expired = strtoi64(verified, &id, 10);
	if (expired > state->refresh || strtoi64(id, NULL, 10) != info->id)
		return false;
	*number = expired;
	return true;
}

/*
 * Walks back from the relation's snapshot to the first refresh that is not later than the state's.
 *
 * "candidate" is the newest snapshot that may have the state's rows.  It moves to the parent of
 * each snapshot that must not count: a later refresh or, unless the mirror is tiered, any change
 * but a compaction.  "reached" is the refresh at which the walk ends.  It is 0 for the empty table,
 * and -1 if the history has expired before either.
 */
MirrorVersion
mirror_find_version(const LakeRelation *relation, const MirrorState *state)
{
	LakeArena  *arena = lake_current_arena();
	SnapshotIterator *iterator = table_snapshots(arena, relation->table, relation->store);
	KeySet	   *visited = key_set_create(arena);
	const char *verified = table_property(arena, relation->table, PROPERTY_MIRROR_VERIFIED);
	MirrorVersion version = {
		.match = VERSION_MATCHES, .snapshot = relation->snapshot, .last_refresh = state->refresh
	};
	int64		id = relation->snapshot == NULL ? -1 : relation->snapshot->id;
	int64		candidate = id;
	int64		reached = id == -1 ? 0 : -1;	/* the refresh where the
												 * search ends */
	bool		is_tiered = mirror_tiering_column(relation->relid) != NULL;

	for (uint32 i = 0; id != -1 && iterator->seek != NULL && iterator->seek(iterator, id); i++)
	{
		const SnapshotInfo *info = snapshot_iterator_next(iterator, arena);
		int64		number = 0;
		bool		is_refresh = find_refresh(info, verified, state, &number);

		/* Hostile metadata can make the parents form a cycle. */
		if (key_set_add(visited, (LakeBytes) {(const uint8 *) &id, sizeof id}) != i)
			break;
		if (is_refresh && number <= state->refresh)
		{
			reached = Max(number, 0);
			break;
		}
		version.last_refresh = Max(version.last_refresh, Min(number, PG_INT64_MAX / 2));
		reached = snapshot_starts_empty(info) ? 0 : -1;
		id = info->has_parent ? info->parent_id : -1;
		if (snapshot_has_operation(info, "replace"))
			continue;
		if (is_refresh || !is_tiered)
		{
			candidate = id;
			version.match = VERSION_MATCHES;
		}
		else if (snapshot_summary_value(info, SUMMARY_MIRROR_COLD) == NULL)
			version.match = VERSION_CHANGED;
	}
	if (reached == -1)
		version.match = VERSION_EXPIRED;
	else if (reached < state->tiering.refresh && state->tiering.boundary != DT_NOBEGIN)
		version.match = VERSION_LACKS_COLD_ROWS;
	else if (reached < state->refresh)
		version.match = VERSION_MISSING;
	else
		version.snapshot = candidate == -1 ? NULL :
			table_find_snapshot(arena, relation->table, relation->store, candidate);
	return version;
}

void
mirror_check_version(const LakeRelation *relation, const MirrorVersion *version)
{
	if (version->match == VERSION_LACKS_COLD_ROWS)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("lake table of mirror \"%s\" is older than its cold rows", relation->name),
				errdetail("It lacks a refresh after which rows were removed from the source."),
				errhint("If the later snapshot still exists, return to it by calling lake.set_current_snapshot() on another foreign table for the same lake table.  Otherwise accept the loss with lake.abandon_mirror()."));
}
