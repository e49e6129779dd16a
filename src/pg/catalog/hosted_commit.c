/*
 * The commit's last step: a row of iceberg_tables is locked, compared and
 * pointed to a new metadata file, as part of the transaction.
 *
 * Not by SQL.  At commit there is no snapshot that a statement could run under,
 * and in REPEATABLE READ one would fail where the format allows a rebase.  A
 * tuple lock follows the row to its newest version in any isolation level, and
 * whether what it finds there is a conflict is decided by the caller
 * (design: "Pre-commit compare-and-swap").
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "executor/tuptable.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/catalog/hosted_catalog.h"
#include "pg/catalog/hosted_commit.h"
#include "pg/config/option.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"

/* a row that is being looked at */
typedef struct LockedRow
{
	HostedHeap	heap;
	const char *key[HOSTED_KEY_COLUMNS];
	TupleTableSlot *slot;		/* its newest version, locked */
	bool		nowait;			/* do not wait for another locker */
	bool		is_busy;		/* set if nowait prevented the lock */
} LockedRow;

/* the server's owner stands for those who write, as for those who read */
static void
check_owner_may(const HostedHeap *heap, const LakeServerOptions *options,
				AclMode right)
{
	if (pg_class_aclcheck(RelationGetRelid(heap->rel), options->owner,
						  right) == ACLCHECK_OK)
		return;
	ereport(ERROR,
			(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			 right == ACL_UPDATE ?
			 errmsg("owner \"%s\" of the foreign server may not update table \"%s.%s\"",
					GetUserNameFromId(options->owner, false),
					heap->schema, heap->table) :
			 errmsg("owner \"%s\" of the foreign server may not delete from table \"%s.%s\"",
					GetUserNameFromId(options->owner, false),
					heap->schema, heap->table),
			 errhint("Grant it %s on the table.",
					 right == ACL_UPDATE ? "UPDATE" : "DELETE")));
}

/*
 * A change below SQL keeps plain indexes only, and fires nothing.  A copy of
 * the catalog's tables that expects more is refused, before a row is touched.
 */
static void
check_is_plain(const HostedHeap *heap)
{
	const char *what = NULL;
	List	   *indexes = RelationGetIndexList(heap->rel);
	ListCell   *cell;

	foreach(cell, indexes)
	{
		Relation	index = index_open(lfirst_oid(cell), AccessShareLock);

		if (RelationGetIndexExpressions(index) != NIL ||
			RelationGetIndexPredicate(index) != NIL ||
			index->rd_index->indisexclusion || !index->rd_index->indimmediate)
			what = psprintf("its index \"%s\" is not a plain one",
							RelationGetRelationName(index));
		index_close(index, AccessShareLock);
	}
	list_free(indexes);
	if (heap->rel->trigdesc != NULL)
		what = "it has triggers, which a commit would not fire";
	else if (RelationGetDescr(heap->rel)->constr != NULL &&
			 (RelationGetDescr(heap->rel)->constr->num_check > 0 ||
			  RelationGetDescr(heap->rel)->constr->has_generated_stored))
		what = "it has check constraints or generated columns";
	if (what != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("table \"%s.%s\" cannot take commits of lake tables: %s",
						heap->schema, heap->table, what)));
}

/* the row's newest version as text; data lives in the slot */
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
 * tested here because SSI would take an MVCC scan for a read under the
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
 * Locks the newest version of the row that there is now; false when the row is
 * gone.  Waits for whoever has it locked.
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
	/* our own transaction may have made the row, or changed it, before */
	if (result != TM_Ok)
		elog(ERROR, "unexpected result %d of locking a row of \"%s.%s\"",
			 (int) result, row->heap.schema, row->heap.table);
	return true;
}

/* the column's declared length is ours to check, below SQL */
static Datum
location_datum(const HostedHeap *heap, int column, const char *location)
{
	const char *text = name_from_lake(location);
	int32		typmod = TupleDescAttr(RelationGetDescr(heap->rel),
									   heap->columns[column] - 1)->atttypmod;

	if (typmod >= (int32) VARHDRSZ &&
		pg_mbstrlen(text) > typmod - (int32) VARHDRSZ)
		ereport(ERROR,
				(errcode(ERRCODE_STRING_DATA_RIGHT_TRUNCATION),
				 errmsg("metadata location is longer than column \"%s.%s\" of the catalog can hold",
						heap->table,
						NameStr(TupleDescAttr(RelationGetDescr(heap->rel),
											  heap->columns[column] - 1)->attname)),
				 errdetail("The location is \"%s\".", text)));
	return CStringGetTextDatum(text);
}

static void
point_row(LockedRow *row, const char *expected, const char *replacement)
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

	replaces[location] = replaces[previous] = true;
	values[location] = location_datum(&row->heap, HOSTED_METADATA_LOCATION,
									  replacement);
	values[previous] = location_datum(&row->heap, HOSTED_PREVIOUS_LOCATION,
									  expected);
	tuple = heap_modify_tuple(old, desc, values, nulls, replaces);
	CatalogTupleUpdate(row->heap.rel, &row->slot->tts_tid, tuple);
	/* whoever looks next in this transaction sees it */
	CommandCounterIncrement();
	if (should_free)
		heap_freetuple(old);
}

static CommitResult
compare_row(const LockedRow *row, const TableCommit *commit, const char **current)
{
	const char *type = slot_text(row, HOSTED_ICEBERG_TYPE);

	/* The lock follows the row even if it was renamed. */
	if (!has_key(row))
		return CATALOG_GONE;
	if (type != NULL && strcmp(type, "TABLE") != 0)
		ereport(ERROR,
				(errcode(ERRCODE_WRONG_OBJECT_TYPE),
				 errmsg("lake table \"%s.%s\" has become a view",
						name_from_lake(commit->ident.name_space),
						name_from_lake(commit->ident.name))));
	*current = slot_text(row, HOSTED_METADATA_LOCATION);
	if (*current == NULL)
		return CATALOG_GONE;
	return strcmp(*current, commit->base.location) == 0 ? CATALOG_OK : CATALOG_STALE;
}

/* Open the catalog, and keep the latest snapshot active until end_row(). */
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
hosted_catalog_swap(const LakeServerOptions *options, const TableCommit *commit,
					const char **current)
{
	const char *replacement = commit->metadata_file;
	LockedRow	row = {0};
	CommitResult result = CATALOG_GONE;

	*current = NULL;
	begin_row(&row, options, commit->ident, RowExclusiveLock);
	check_owner_may(&row.heap, options, ACL_UPDATE);
	if (replacement != NULL)
		check_is_plain(&row.heap);
	if (lock_row(&row, replacement == NULL && !commit->exclusive))
		result = compare_row(&row, commit, current);
	if (result == CATALOG_OK && replacement != NULL)
	{
		point_row(&row, commit->base.location, replacement);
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
	check_owner_may(&row.heap, options, ACL_UPDATE);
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

	begin_row(&row, options, ident, RowExclusiveLock);
	check_owner_may(&row.heap, options, ACL_DELETE);
	check_is_plain(&row.heap);
	if (!lock_row(&row, false) || !has_key(&row))
	{
		end_row(&row);
		return false;
	}
	type = slot_text(&row, HOSTED_ICEBERG_TYPE);
	if (type != NULL && strcmp(type, "TABLE") != 0)
		ereport(ERROR,
				(errcode(ERRCODE_WRONG_OBJECT_TYPE),
				 errmsg("\"%s.%s\" is not a table of the lake",
						name_from_lake(ident.name_space), name_from_lake(ident.name)),
				 errdetail("Its iceberg_type is \"%s\".",
						   name_from_lake(type))));
	*location = slot_text(&row, HOSTED_METADATA_LOCATION);
	CatalogTupleDelete(row.heap.rel, &row.slot->tts_tid);

	/*
	 * whoever looks next misses it, also who has looked before in this
	 * session
	 */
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
