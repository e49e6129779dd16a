/*
 * Marks the foreign tables that a dump defines, so that nothing changes their lake tables unasked.
 *
 * A restore creates the foreign tables before any row can show that the database is a copy, and a
 * schema-only restore has no rows at all.  Yet a table that is addressed by its path, or is in an
 * external catalog, already refers to the files of the original.  The database as a whole cannot
 * be released then, because test databases are made this way and must be writable.
 *
 * A marked table is not maintained, gets no first refresh from the worker, and accepts no rows
 * from a restore.  The claim removes all marks.  So does the first commit to a placeholder for its
 * own table, which then has files that belong to this database.
 *
 * The mark is a row of the maintenance schedule whose poll_at is infinite.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "foreign/fdwapi.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/timestamp.h"

#include "pg/catalog/restored_table.h"
#include "pg/util/extension_objects.h"

#define SCHEDULE "maintenance_schedule"

/* Returns copies of the rows that mark a table, or any table if relid is InvalidOid. */
static List *
find_marks(Relation rel, Oid relid)
{
	bool		has_key = OidIsValid(relid);
	List	   *marks = NIL;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&key, SCHEDULE_RELID + 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(relid));
	scan = systable_beginscan(rel, linitial_oid(RelationGetIndexList(rel)), has_key, NULL,
							  has_key ? 1 : 0, &key);
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		bool		is_null;
		Datum		poll_at = heap_getattr(tuple, SCHEDULE_POLL_AT + 1, RelationGetDescr(rel),
										   &is_null);

		if (TIMESTAMP_IS_NOEND(DatumGetTimestampTz(poll_at)))
			marks = lappend(marks, heap_copytuple(tuple));
	}
	systable_endscan(scan);
	return marks;
}

void
restored_table_mark(Oid relid)
{
	Relation	rel = private_table_open(SCHEDULE, RowExclusiveLock);
	Datum		values[SCHEDULE_COLUMNS] = {
		[SCHEDULE_RELID] = ObjectIdGetDatum(relid),
		[SCHEDULE_SERVER] = ObjectIdGetDatum(GetForeignServerIdByRelId(relid)),
		[SCHEDULE_POLL_AT] = TimestampTzGetDatum(DT_NOEND),
		[SCHEDULE_REVIEW_AT] = TimestampTzGetDatum(DT_NOEND),
		[SCHEDULE_CLEANUP_AT] = TimestampTzGetDatum(DT_NOEND)
	};
	bool		nulls[SCHEDULE_COLUMNS] = {false};

	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

bool
restored_table_is_marked(Oid relid)
{
	Relation	rel = private_table_open(SCHEDULE, AccessShareLock);
	bool		is_marked = find_marks(rel, relid) != NIL;

	Assert(OidIsValid(relid));
	table_close(rel, AccessShareLock);
	return is_marked;
}

void
restored_table_unmark(Oid relid)
{
	Relation	rel = private_table_open(SCHEDULE, RowExclusiveLock);
	ListCell   *cell;

	/* The worker can be deleting the row of a dropped table. */
	foreach(cell, find_marks(rel, relid))
		(void) extension_table_try_delete(rel, &((HeapTuple) lfirst(cell))->t_self);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}
