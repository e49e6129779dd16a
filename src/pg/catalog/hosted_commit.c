/*
 * Locking, updating and deleting rows of the hosted catalog.  The last step
 * of a commit is a compare-and-swap of the metadata location in
 * iceberg_tables.
 *
 * We do not use SQL for this.  There is no active snapshot at commit, and in
 * REPEATABLE READ an UPDATE would fail even where the changes can be rebased.
 * A tuple lock follows the row to its newest version at any isolation level,
 * and the caller decides whether that version is a conflict.
 *
 * Invariants:
 *
 * 1. A row is updated only if, once locked, it still has the table's name and the location
 * that the commit was built on.
 *
 * 2. Each update sets a new location, or a concurrent commit could not tell that it is
 * stale.
 */
#include "postgres.h"

#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "executor/tuptable.h"
#include "mb/pg_wchar.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/catalog/hosted_catalog.h"
#include "pg/catalog/hosted_commit.h"
#include "pg/catalog/hosted_ssi.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* State for accessing one row of iceberg_tables */
typedef struct LockedRow
{
	HostedHeap	heap;
	const char *key[HOSTED_KEY_COLUMNS];
	TupleTableSlot *slot;		/* newest version of the row */
	bool		nowait;			/* do not wait for another locker */
	bool		is_busy;		/* set if nowait prevented the lock */
} LockedRow;

/* Returns a column of the fetched row in UTF-8, or NULL if null or missing. */
static const char *
slot_text(const LockedRow *row, int column)
{
	bool		is_null;
	Datum		datum;

	if (row->heap.columns[column] == InvalidAttrNumber)
		return NULL;
	datum = slot_getattr(row->slot, row->heap.columns[column], &is_null);
	return is_null ? NULL : name_to_lake(TextDatumGetCString(datum));
}

/* Does the fetched row still have the key that we searched for? */
static bool
has_key(const LockedRow *row)
{
	for (int i = 0; i < HOSTED_KEY_COLUMNS; i++)
	{
		const char *text = slot_text(row, i);

		if (text == NULL || strcmp(text, row->key[i]) != 0)
			return false;
	}
	return true;
}

/*
 * Fetches the row that the active snapshot sees into the slot.  Visibility is
 * tested here because SSI would treat an MVCC scan as a read under the
 * transaction's snapshot, and report conflicts with commits that we do see.
 */
static bool
fetch_row(LockedRow *row)
{
	SysScanDesc scan = hosted_heap_scan(&row->heap, SnapshotAny, row->key,
										HOSTED_KEY_COLUMNS);
	bool		found = false;

	while (!found && systable_getnext(scan) != NULL)
		found = table_tuple_satisfies_snapshot(row->heap.rel, scan->slot,
											   GetActiveSnapshot());
	if (found)
		found = table_tuple_fetch_row_version(row->heap.rel, &scan->slot->tts_tid,
											  SnapshotAny, row->slot);
	systable_endscan(scan);
	return found;
}

/*
 * Locks the newest version of the row and fetches it into the slot.  Returns
 * false if the row is gone, or if nowait is set and the lock is not
 * available.
 */
static bool
lock_row(LockedRow *row, bool shared)
{
	Snapshot	snapshot = GetActiveSnapshot();
	ItemPointerData tid;
	TM_FailureData failure;
	TM_Result	result;

	if (!fetch_row(row))
		return false;
	tid = row->slot->tts_tid;
	ExecClearTuple(row->slot);
	result = table_tuple_lock(row->heap.rel, &tid, snapshot, row->slot,
							  GetCurrentCommandId(false),
							  shared ? LockTupleShare :
							  LockTupleNoKeyExclusive,
							  row->nowait ? LockWaitSkip : LockWaitBlock,
							  TUPLE_LOCK_FLAG_FIND_LAST_VERSION, &failure);
	row->is_busy = result == TM_WouldBlock;
	if (row->is_busy || result == TM_Deleted || result == TM_Invisible)
		return false;

	/*
	 * Our own earlier changes are visible, so TM_SelfModified cannot occur.
	 */
	if (result != TM_Ok)
		elog(ERROR, "unexpected result %d while locking a row of \"%s.%s\"",
			 (int) result, row->heap.schema, row->heap.table);
	return true;
}

/* Converts a location to a Datum, enforcing the column's declared length. */
static Datum
location_datum(const HostedHeap *heap, int column, const char *location)
{
	const char *text = name_from_lake(location);
	int32		typmod = TupleDescAttr(RelationGetDescr(heap->rel),
									   heap->columns[column] - 1)->atttypmod;

	if (typmod >= (int32) VARHDRSZ &&
		pg_mbstrlen(text) > typmod - (int32) VARHDRSZ)
		ereport(ERROR,
				errcode(ERRCODE_STRING_DATA_RIGHT_TRUNCATION),
				errmsg("metadata location is too long for catalog column \"%s.%s\"",
					   heap->table,
					   NameStr(TupleDescAttr(RelationGetDescr(heap->rel),
											 heap->columns[column] - 1)->attname)),
				errdetail("The location is \"%s\".", text));
	return CStringGetTextDatum(text);
}

/* Sets the locked row's current and previous metadata locations. */
static void
update_location(LockedRow *row, const char *expected, const char *replacement)
{
	TupleDesc	desc = RelationGetDescr(row->heap.rel);
	Datum	   *values = palloc0_array(Datum, desc->natts);
	bool	   *nulls = palloc0_array(bool, desc->natts);
	bool	   *replaces = palloc0_array(bool, desc->natts);
	int			location = row->heap.columns[HOSTED_METADATA_LOCATION] - 1;
	int			previous = row->heap.columns[HOSTED_PREVIOUS_LOCATION] - 1;
	bool		should_free;
	HeapTuple	old = ExecFetchSlotHeapTuple(row->slot, false, &should_free);
	HeapTuple	tuple;

	/* Invariants 1 and 2 */
	Assert(has_key(row));
	Assert(strings_equal(slot_text(row, HOSTED_METADATA_LOCATION), expected));
	Assert(strcmp(expected, replacement) != 0);
	replaces[location] = replaces[previous] = true;
	values[location] = location_datum(&row->heap, HOSTED_METADATA_LOCATION,
									  replacement);
	values[previous] = location_datum(&row->heap, HOSTED_PREVIOUS_LOCATION,
									  expected);
	tuple = heap_modify_tuple(old, desc, values, nulls, replaces);
	CatalogTupleUpdate(row->heap.rel, &row->slot->tts_tid, tuple);
	/* Make the change visible to the rest of the transaction. */
	CommandCounterIncrement();
	if (should_free)
		heap_freetuple(old);
}

/* Compares the locked row with the commit's base, and sets *current. */
static CommitResult
compare_row(const LockedRow *row, const TableCommit *commit, const char **current)
{
	const char *type = slot_text(row, HOSTED_ICEBERG_TYPE);

	/* The lock follows the row even if it was renamed. */
	if (!has_key(row))
		return CATALOG_GONE;
	if (type != NULL && strcmp(type, "TABLE") != 0)
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("lake table \"%s.%s\" has become a view",
					   name_from_lake(commit->ident.name_space),
					   name_from_lake(commit->ident.name)));
	*current = slot_text(row, HOSTED_METADATA_LOCATION);
	if (*current == NULL)
		return CATALOG_GONE;
	return strcmp(*current, commit->base.location) == 0 ? CATALOG_OK : CATALOG_STALE;
}

/* Opens the catalog, and keeps the latest snapshot active until end_row(). */
static void
begin_row(LockedRow *row, const LakeServerOptions *options, TableIdent ident,
		  LOCKMODE mode)
{
	row->key[HOSTED_CATALOG_NAME] = options->catalog_name;
	row->key[HOSTED_TABLE_NAMESPACE] = ident.name_space;
	row->key[HOSTED_TABLE_NAME] = ident.name;
	PushActiveSnapshot(GetLatestSnapshot());
	hosted_heap_open(&row->heap, options);
	LockRelationOid(RelationGetRelid(row->heap.rel), mode);
	row->slot = table_slot_create(row->heap.rel, NULL);
}

static void
end_row(LockedRow *row)
{
	ExecDropSingleTupleTableSlot(row->slot);
	hosted_heap_close(&row->heap);
	PopActiveSnapshot();
}

CommitResult
hosted_catalog_commit(const LakeServerOptions *options, const TableCommit *commit,
					  const char **current)
{
	const char *replacement = commit->metadata_file;
	LockedRow	row = {0};
	CommitResult result = CATALOG_GONE;

	*current = NULL;
	begin_row(&row, options, commit->ident, RowExclusiveLock);
	hosted_heap_check_privilege(&row.heap, options, ACL_UPDATE);
	if (lock_row(&row, replacement == NULL && !commit->exclusive))
		result = compare_row(&row, commit, current);
	if (result == CATALOG_OK && replacement != NULL)
	{
		SavedIdentity caller = hosted_heap_begin_write(&row.heap, options, ACL_UPDATE);

		update_location(&row, commit->base.location, replacement);
		identity_restore(&caller);
		hosted_ssi_write(&row.heap, options, commit->ident);
		*current = replacement;
	}
	end_row(&row);
	return result;
}

bool
hosted_catalog_lock(const LakeServerOptions *options, TableIdent ident,
					bool nowait)
{
	LockedRow	row = {.nowait = nowait};

	begin_row(&row, options, ident, RowShareLock);
	hosted_heap_check_privilege(&row.heap, options, ACL_UPDATE);
	(void) lock_row(&row, false);
	end_row(&row);
	return !row.is_busy;
}

bool
hosted_catalog_delete(const LakeServerOptions *options, TableIdent ident,
					  const char **location)
{
	const char *type;
	LockedRow	row = {0};
	SavedIdentity caller;

	begin_row(&row, options, ident, RowExclusiveLock);
	caller = hosted_heap_begin_write(&row.heap, options, ACL_DELETE);
	identity_restore(&caller);
	if (!lock_row(&row, false) || !has_key(&row))
	{
		end_row(&row);
		return false;
	}
	type = slot_text(&row, HOSTED_ICEBERG_TYPE);
	if (type != NULL && strcmp(type, "TABLE") != 0)
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("\"%s.%s\" is not a lake table",
					   name_from_lake(ident.name_space), name_from_lake(ident.name)),
				errdetail("Its iceberg_type is \"%s\".",
						  name_from_lake(type)));
	*location = slot_text(&row, HOSTED_METADATA_LOCATION);
	CatalogTupleDelete(row.heap.rel, &row.slot->tts_tid);

	/* Invalidate cached lookups, and make the deletion visible. */
	CacheInvalidateRelcache(row.heap.rel);
	CommandCounterIncrement();
	end_row(&row);
	return true;
}

bool
hosted_catalog_latest(const LakeServerOptions *options, TableIdent ident,
					  CatalogEntry *entry)
{
	LockedRow	row = {0};
	bool		found;

	begin_row(&row, options, ident, AccessShareLock);
	found = fetch_row(&row);
	if (found)
		hosted_heap_entry(&row.heap, ExecFetchSlotHeapTuple(row.slot, false, NULL),
						  entry);
	end_row(&row);
	return found;
}
