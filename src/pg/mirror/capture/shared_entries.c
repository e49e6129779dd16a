/*
 * Entries of a queue that stand for several updates of a row.
 *
 * Counters and balances are updated many times between two refreshes.  An entry for each update
 * would cost two WAL records, and every scan of the mirror would read it.  So a session that queues
 * a key repeatedly marks the entry as shared, and adds no other while that one is there.
 *
 * A refresh can then remove an entry on which an update relies that its snapshot does not see.
 * Neither side waits for the other.  Instead, each one writes before it reads:
 *
 * 1. The writer updates the row, and then checks that no refresh has begun to delete the entry.
 *
 * 2. The refresh deletes the entry, and then checks that the row is as it has copied it.  If not,
 * it adds a new shared entry, which becomes visible together with the deletion.  That is done by
 * mirror_queue_clear().
 *
 * So either the writer or the refresh queues the key.  Both checks read the xmax of a tuple, which
 * also covers prepared transactions, and leaves nothing to recover after a crash.
 *
 * The refresh looks only at rows that exist.  Therefore, a change that adds or removes a key never
 * relies on another's entry.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/xact.h"
#include "common/hashfn.h"
#include "storage/bufmgr.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/mirror/capture/shared_entries.h"
#include "pg/mirror/mirror_queue.h"

/* A key that this session has queued.  It is only a hint, so it is never invalidated. */
typedef struct RecentKey
{
	uint32		hash;			/* of the queue and the key */
	ItemPointerData entry;		/* invalid if the key has come only once */
} RecentKey;

/* Indexed by the hash; a new key replaces the one in its place. */
static RecentKey recent_keys[4096];

/* Returns the stored form of the key in an entry that has no nulls. */
static const unsigned char *
key_image(HeapTuple entry)
{
	return (const unsigned char *) GETSTRUCT(entry) + sizeof(TimestampTz);
}

static int
key_size(HeapTuple entry)
{
	return entry->t_len - entry->t_data->t_hoff - sizeof(TimestampTz);
}

/*
 * Is there a shared entry at tid that has the key of "wanted", and that no refresh has begun to
 * delete?  The active snapshot must see it too, or the transaction would miss its own update in the
 * mirror.  VACUUM may have truncated the queue, or given the place to another entry.
 */
static bool
is_queued_at(Relation queue, ItemPointerData tid, HeapTuple wanted)
{
	HeapTupleData entry = {.t_self = tid};
	Buffer		buffer;
	bool		result;

	if (!ItemPointerIsValid(&tid) ||
		ItemPointerGetBlockNumber(&tid) >= RelationGetNumberOfBlocks(queue) ||
		!heap_fetch(queue, GetActiveSnapshot(), &entry, &buffer, false))
		return false;
	LockBuffer(buffer, BUFFER_LOCK_SHARE);
	result = !TransactionIdIsValid(HeapTupleHeaderGetRawXmax(entry.t_data)) &&
		!HeapTupleHasNulls(&entry) && mirror_queue_is_shared(queue, &entry) &&
		key_size(&entry) == key_size(wanted) &&
		memcmp(key_image(&entry), key_image(wanted), key_size(wanted)) == 0;
	UnlockReleaseBuffer(buffer);
	return result;
}

void
shared_entries_add(Relation queue, const AttrNumber *attnums, TupleTableSlot *row)
{
	HeapTuple	entry = mirror_queue_form(queue, attnums, row, false);
	uint32		hash;
	RecentKey  *recent;

	/* A serializable writer needs its entry to conflict with readers. */
	if (HeapTupleHasNulls(entry) || IsolationIsSerializable() || !ActiveSnapshotSet())
	{
		mirror_queue_store(queue, entry);
		return;
	}
	hash = hash_bytes(key_image(entry), key_size(entry)) ^ murmurhash32(RelationGetRelid(queue));
	recent = &recent_keys[hash % lengthof(recent_keys)];

	/* The first entry is not shared, which spares the refresh most checks. */
	if (recent->hash != hash)
	{
		mirror_queue_store(queue, entry);
		recent->hash = hash;
		ItemPointerSetInvalid(&recent->entry);
	}
	else if (!is_queued_at(queue, recent->entry, entry))
	{
		entry = mirror_queue_form(queue, attnums, row, true);
		mirror_queue_store(queue, entry);
		recent->entry = entry->t_self;
	}
}
