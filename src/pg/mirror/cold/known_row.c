/*
 * A session's cache of values that come from single rows of ordinary tables.
 *
 * Each statement on a transparent table needs a few such values under its own snapshot, and
 * searching for them would take longer than the statement.  Invalidation messages cannot keep a
 * copy right, because they ignore snapshots, and plain SQL on the hosted catalog sends none.
 *
 * So the cache keeps the row and its position, and a lookup fetches that position under the
 * caller's snapshot.  If the same bytes are visible there, a search would have found them too.
 * This depends on no other session, so it also holds on a standby and in a parallel worker.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/relation.h"
#include "access/xact.h"
#include "storage/bufmgr.h"
#include "storage/proc.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/mirror/cold/known_row.h"
#include "pg/util/compat.h"
#include "pg/util/relcache_listener.h"

/* Unless a subtransaction has aborted, snapshots that agree in these fields see the same rows. */
typedef struct SnapshotKey
{
	LocalTransactionId transaction;
	uint32		rollbacks;
	CommandId	command;
	TransactionId xmin;
	TransactionId xmax;
	uint32		running;
	int32		running_subtransactions;
} SnapshotKey;

typedef struct KnownRow
{
	KnownRowKey key;
	HeapTuple	row;			/* NULL until known_row_put() */
	void	   *value;
	SnapshotKey seen_by;		/* the last snapshot that has seen the row */
} KnownRow;

static HTAB * cache = NULL;

/* The number of subtransactions that have aborted */
static uint32 rollbacks = 0;

static void
clear_entry(KnownRow *entry)
{
	if (entry->row == NULL)
		return;
	pfree(entry->row);
	pfree(entry->value);
	entry->row = NULL;
}

/* Relcache invalidation callback: removes the rows in a table or for a mirror, or all of them. */
static void
forget_table(Datum arg, Oid relid)
{
	HASH_SEQ_STATUS all;
	KnownRow   *entry;

	hash_seq_init(&all, cache);
	while ((entry = hash_seq_search(&all)) != NULL)
	{
		if (OidIsValid(relid) && entry->row != NULL && relid != entry->row->t_tableOid &&
			relid != entry->key.target)
			continue;
		clear_entry(entry);
		(void) hash_search(cache, &entry->key, HASH_REMOVE, NULL);
	}
}

/* Syscache invalidation callback: removes all rows, since a mirror may now have another entry. */
static void
forget_all(Datum arg, int cache_id, uint32 hash)
{
	forget_table(arg, InvalidOid);
}

static void
count_rollback(SubXactEvent event, SubTransactionId own, SubTransactionId parent, void *arg)
{
	rollbacks += event == SUBXACT_EVENT_ABORT_SUB;
}

static void
create_cache(void)
{
	HASHCTL		control = {.keysize = sizeof(KnownRowKey), .entrysize = sizeof(KnownRow)};

	cache = hash_create("known rows", 16, &control, HASH_ELEM | HASH_BLOBS);
	relcache_listen(forget_table);
	CacheRegisterSyscacheCallback(FOREIGNSERVEROID, forget_all, 0);
	CacheRegisterSyscacheCallback(NAMESPACEOID, forget_all, 0);
	RegisterSubXactCallback(count_rollback, NULL);
}

/* Does a snapshot see a row, with the same columns, in the place where it was? */
static bool
is_still_there(Relation rel, const HeapTupleData *row, Snapshot snapshot)
{
	HeapTupleData found = {.t_self = row->t_self};
	Size		start = SizeofHeapTupleHeader;
	Buffer		buffer;
	bool		is_same;

	if (!heap_fetch(rel, snapshot, &found, &buffer, false))
		return false;
	is_same = found.t_len == row->t_len &&
		memcmp((char *) found.t_data + start, (char *) row->t_data + start,
			   row->t_len - start) == 0;
	ReleaseBuffer(buffer);
	return is_same;
}

/*
 * Returns the entry for a key if a snapshot sees its row, which is in a certain table, or NULL.
 *
 * VACUUM can have truncated the table, unless this transaction has kept it locked since it last saw
 * the row.  That saves a system call.
 */
static KnownRow *
verify_entry(KnownRowKey key, Oid relid, Snapshot snapshot, const SnapshotKey *viewer)
{
	Relation	rel = try_relation_open(relid, AccessShareLock);

	/* Taking the lock can have removed the entry. */
	KnownRow   *entry = hash_search(cache, &key, HASH_FIND, NULL);
	bool		is_visible = false;

	if (rel == NULL)
		return NULL;
	if (entry != NULL)
	{
		bool		was_locked = entry->seen_by.transaction == viewer->transaction &&
			entry->seen_by.rollbacks == viewer->rollbacks;
		BlockNumber block = ItemPointerGetBlockNumber(&entry->row->t_self);

		is_visible = (was_locked || block < RelationGetNumberOfBlocks(rel)) &&
			is_still_there(rel, entry->row, snapshot);
	}
	relation_close(rel, NoLock);
	return is_visible ? entry : NULL;
}

const void *
known_row_get(KnownRowKey key, Snapshot snapshot)
{
	SnapshotKey viewer = {
		.transaction = compat_local_xid(MyProc),
		.rollbacks = rollbacks,
		.command = snapshot->curcid,
		.xmin = snapshot->xmin,
		.xmax = snapshot->xmax,
		.running = snapshot->xcnt,
		.running_subtransactions = snapshot->subxcnt
	};
	bool		is_mvcc = snapshot->snapshot_type == SNAPSHOT_MVCC;
	KnownRow   *entry;
	bool		found;

	if (cache == NULL)
		create_cache();
	entry = hash_search(cache, &key, HASH_ENTER, &found);
	if (!found)
		entry->row = NULL;
	if (entry->row == NULL)
		return NULL;
	if (is_mvcc && memcmp(&viewer, &entry->seen_by, sizeof viewer) == 0)
		return entry->value;
	entry = verify_entry(key, entry->row->t_tableOid, snapshot, &viewer);
	if (entry == NULL)
		return NULL;
	if (is_mvcc)
		entry->seen_by = viewer;
	return entry->value;
}

/* An invalidation during the search has removed the entry, so an outdated row is not kept. */
void
known_row_put(KnownRowKey key, HeapTuple row, const void *value, Size size)
{
	KnownRow   *entry = cache == NULL ? NULL : hash_search(cache, &key, HASH_FIND, NULL);
	MemoryContext caller;

	if (entry == NULL)
		return;
	clear_entry(entry);
	caller = MemoryContextSwitchTo(CacheMemoryContext);
	memset(&entry->seen_by, 0, sizeof entry->seen_by);
	entry->value = memcpy(palloc(size), value, size);
	entry->row = heap_copytuple(row);
	MemoryContextSwitchTo(caller);
}
