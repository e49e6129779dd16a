/*
 * Which ordinary tables have a history, and how far that goes back.
 *
 * Neither private table is dumped.  Entries name tables, types and enum values by OID, so they
 * mean nothing in a restored database.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/timestamp.h"

#include "pg/mirror/log/kept_history.h"
#include "pg/mirror/log/log_entry.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"

/* The columns of lake_private.histories, counting from 0 */
enum
{
	KEPT_SOURCE,
	KEPT_LOG,
	KEPT_FORMAT,
	KEPT_PERIOD,
	KEPT_SINCE,
	KEPT_OBSTACLE,
	KEPT_KEY,
	KEPT_SECRET,
	KEPT_COLUMNS
};

/* Likewise for lake_private.history_progress */
enum
{
	PROGRESS_LOG,
	PROGRESS_SOURCE,
	PROGRESS_SINCE,
	PROGRESS_OBSTACLE,
	PROGRESS_LOST_AT,
	PROGRESS_MOVED_UNTIL,
	PROGRESS_EXPIRED_UNTIL,
	PROGRESS_COLUMNS
};

const char *
obstacle_describe(HistoryObstacle obstacle)
{
	switch (obstacle)
	{
		case OBSTACLE_NONE:
		case OBSTACLE_START:
			return _("The history was started then.");
		case OBSTACLE_RESTORE:
			return _("The history began again then, after the table had been restored from a dump.");
		case OBSTACLE_PERIOD:
			return _("Earlier changes are older than the period of the history.");
		case OBSTACLE_KEY:
			return _("The key of the table was dropped or replaced.");
		case OBSTACLE_CONVERSION:
			return _("A column was converted to other values, or its type was altered.");
		case OBSTACLE_OWNER:
			return _("The table got another owner.");
		case OBSTACLE_MIRROR_COLUMNS:
			return _("The columns of the mirror were altered.");
		case OBSTACLE_REMOVAL:
			return _("Rows were removed in bulk that the mirror could not supply.");
		case OBSTACLE_ATTACH:
			return _("A large partition was attached.");
		case OBSTACLE_PARENT:
			return _("The table became a partition of one that has a history.");
		case OBSTACLE_KEEP_LAKE:
			return _("Rows were deleted by keep_lake.");
		case OBSTACLE_OTHER_ENGINE:
			return _("The cold rows were changed by another engine, or recovered from another version.");
		case OBSTACLE_UNTRACKED:
			return _("The table had a part whose changes cannot be captured.");
		case OBSTACLE_LARGE_ROW:
			return _("A row was changed whose old values were too large to log.");
		case OBSTACLE_OMITTED_VALUE:
			return _("A value was changed or deleted in a column that the mirror omits.");
	}
	log_throw_corrupt();
}

/* Begins a scan of the rows with an OID in the first column, or of all for InvalidOid. */
static SysScanDesc
begin_scan(Relation rel, Oid oid, Snapshot snapshot)
{
	ScanKeyData key;

	ScanKeyInit(&key, 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(oid));
	return systable_beginscan(rel, linitial_oid(RelationGetIndexList(rel)), true, snapshot,
							  OidIsValid(oid), &key);
}

/* ---- definitions ---- */

/*
 * Can the tables be read?  That must not depend on the extension's version, because applications
 * keep writing between the installation of a new library and ALTER EXTENSION.
 */
static bool
has_tables(void)
{
	Oid			schema = get_namespace_oid(PRIVATE_SCHEMA, true);

	return !IsBinaryUpgrade && OidIsValid(schema) &&
		OidIsValid(get_relname_relid("histories", schema));
}

static KeptHistory *
decode_history(Relation rel, HeapTuple row)
{
	KeptHistory *history = palloc0(sizeof *history);
	Datum		values[KEPT_COLUMNS];
	bool		nulls[KEPT_COLUMNS];
	const		int2vector *key;

	heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
	history->source = DatumGetObjectId(values[KEPT_SOURCE]);
	history->log = DatumGetObjectId(values[KEPT_LOG]);
	history->period = *DatumGetIntervalP(values[KEPT_PERIOD]);
	history->start.time = DatumGetTimestampTz(values[KEPT_SINCE]);
	history->start.obstacle = DatumGetChar(values[KEPT_OBSTACLE]);
	key = (const int2vector *) DatumGetPointer(values[KEPT_KEY]);
	history->key_count = key->dim1;
	memcpy(history->key, key->values, key->dim1 * sizeof *history->key);
	memcpy(history->secret, DatumGetPointer(values[KEPT_SECRET]), sizeof history->secret);
	return history;
}

/* Returns the KeptHistories of a source and a log, either of which can be InvalidOid for any. */
static List *
read_histories(Oid source, Oid log)
{
	List	   *histories = NIL;
	Relation	rel;
	SysScanDesc scan;
	HeapTuple	row;

	if (!has_tables())
		return NIL;
	rel = private_table_open("histories", AccessShareLock);
	scan = begin_scan(rel, source, NULL);
	while ((row = systable_getnext(scan)) != NULL)
	{
		KeptHistory *history = decode_history(rel, row);

		if (!OidIsValid(log) || history->log == log)
			histories = lappend(histories, history);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return histories;
}

KeptHistory *
kept_history_get(Oid source)
{
	List	   *found = OidIsValid(source) ? read_histories(source, InvalidOid) : NIL;

	return found == NIL ? NULL : linitial(found);
}

List *
kept_history_list(Oid log)
{
	return read_histories(InvalidOid, log);
}

void
kept_history_remove(Oid source)
{
	Relation	rel = private_table_open("histories", RowExclusiveLock);
	SysScanDesc scan = begin_scan(rel, source, NULL);
	HeapTuple	row;

	Assert(OidIsValid(source));
	while ((row = systable_getnext(scan)) != NULL)
		extension_table_delete(rel, &row->t_self);
	systable_endscan(scan);
	table_close(rel, NoLock);
	if (relation_exists(source))
		CacheInvalidateRelcacheByRelid(source);
	CommandCounterIncrement();
}

void
kept_history_store(const KeptHistory *history)
{
	Relation	rel = private_table_open("histories", RowExclusiveLock);
	bool		nulls[KEPT_COLUMNS] = {0};
	Datum		values[KEPT_COLUMNS] = {
		[KEPT_SOURCE] = ObjectIdGetDatum(history->source),
		[KEPT_LOG] = ObjectIdGetDatum(history->log),
		[KEPT_FORMAT] = Int16GetDatum(LOG_FORMAT),
		[KEPT_PERIOD] = PointerGetDatum(&history->period),
		[KEPT_SINCE] = TimestampTzGetDatum(history->start.time),
		[KEPT_OBSTACLE] = CharGetDatum(history->start.obstacle),
		[KEPT_KEY] = PointerGetDatum(buildint2vector(history->key, history->key_count)),
		[KEPT_SECRET] = PointerGetDatum(history->secret)
	};

	kept_history_remove(history->source);
	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
	CacheInvalidateRelcacheByRelid(history->source);
	CommandCounterIncrement();
}

/* ---- progress ---- */

static HistoryProgress *
decode_progress(Relation rel, HeapTuple row)
{
	HistoryProgress *progress = palloc(sizeof *progress);
	Datum		values[PROGRESS_COLUMNS];
	bool		nulls[PROGRESS_COLUMNS];

	heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
	progress->source = DatumGetObjectId(values[PROGRESS_SOURCE]);
	progress->start.time = DatumGetTimestampTz(values[PROGRESS_SINCE]);
	progress->start.obstacle = DatumGetChar(values[PROGRESS_OBSTACLE]);
	progress->lost_at = DatumGetTimestampTz(values[PROGRESS_LOST_AT]);
	progress->moved_until = DatumGetTimestampTz(values[PROGRESS_MOVED_UNTIL]);
	progress->expired_until = DatumGetTimestampTz(values[PROGRESS_EXPIRED_UNTIL]);
	return progress;
}

List *
history_progress_list(Oid log, Snapshot snapshot)
{
	Relation	rel = private_table_open("history_progress", AccessShareLock);
	SysScanDesc scan = begin_scan(rel, log, snapshot);
	List	   *rows = NIL;
	HeapTuple	row;

	while ((row = systable_getnext(scan)) != NULL)
		rows = lappend(rows, decode_progress(rel, row));
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return rows;
}

HistoryProgress *
history_progress_find(const List *rows, Oid source)
{
	HistoryProgress none = {source, {DT_NOBEGIN, OBSTACLE_START}, DT_NOBEGIN, DT_NOBEGIN,
	DT_NOBEGIN};

	foreach_ptr(HistoryProgress, progress, rows)
	{
		if (progress->source == source)
			return progress;
	}
	return memcpy(palloc(sizeof none), &none, sizeof none);
}

static bool
progress_equals(const HistoryProgress *a, const HistoryProgress *b)
{
	return a->start.time == b->start.time && a->lost_at == b->lost_at &&
		a->moved_until == b->moved_until && a->expired_until == b->expired_until;
}

static void
insert_progress(Relation rel, Oid log, const HistoryProgress *progress)
{
	bool		nulls[PROGRESS_COLUMNS] = {0};
	Datum		values[PROGRESS_COLUMNS] = {
		[PROGRESS_LOG] = ObjectIdGetDatum(log),
		[PROGRESS_SOURCE] = ObjectIdGetDatum(progress->source),
		[PROGRESS_SINCE] = TimestampTzGetDatum(progress->start.time),
		[PROGRESS_OBSTACLE] = CharGetDatum(progress->start.obstacle),
		[PROGRESS_LOST_AT] = TimestampTzGetDatum(progress->lost_at),
		[PROGRESS_MOVED_UNTIL] = TimestampTzGetDatum(progress->moved_until),
		[PROGRESS_EXPIRED_UNTIL] = TimestampTzGetDatum(progress->expired_until)
	};

	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
}

void
history_progress_store(Oid log, const List *rows)
{
	Relation	rel = private_table_open("history_progress", RowExclusiveLock);
	SysScanDesc scan = begin_scan(rel, log, NULL);
	List	   *missing = list_copy(rows);
	HeapTuple	row;

	Assert(OidIsValid(log));
	while ((row = systable_getnext(scan)) != NULL)
	{
		const HistoryProgress *old = decode_progress(rel, row);
		HistoryProgress *new = history_progress_find(missing, old->source);

		if (list_member_ptr(missing, new) && progress_equals(old, new))
			missing = list_delete_ptr(missing, new);
		else
			extension_table_delete(rel, &row->t_self);
	}
	systable_endscan(scan);
	foreach_ptr(const HistoryProgress, progress, missing)
		insert_progress(rel, log, progress);
	table_close(rel, NoLock);
}

TimestampTz
history_progress_latest(void)
{
	TimestampTz latest = DT_NOBEGIN;

	foreach_ptr(const HistoryProgress, progress, history_progress_list(InvalidOid, NULL))
		latest = Max(latest, progress->moved_until);
	return latest;
}

HistoryStart
history_start_at(const KeptHistory *history, const HistoryProgress *progress, TimestampTz now)
{
	HistoryStart start = history->start;

	history_start_raise(&start, progress->start.time, progress->start.obstacle);
	history_start_raise(&start, now - history_period_us(history), OBSTACLE_PERIOD);
	return start;
}
