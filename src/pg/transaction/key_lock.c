/*
 * A table of locks on primary key values, in shared memory.
 *
 * A heap table keeps its row locks in the rows.  Ours are immutable, and the lock manager
 * has room for only a few dozen locks per transaction.  Taking the table lock beyond that
 * would make ordinary batches of unrelated rows wait for each other.
 *
 * Invariants:
 *
 * 1. A slot names the (sub)transaction that holds the lock.  Others wait for that transaction
 * ID, as they do for a heap row, so pg_blocking_pids(), lock_timeout and deadlock detection
 * all work.
 *
 * 2. The holder clears its slots before the lock on its transaction ID is released, but
 * after its commit has become visible.
 *
 * 3. No result depends on these locks, because every commit is validated.  Two keys with
 * the same hash merely wait for each other.
 *
 * The table is a dynamic segment, so that it needs no preloading, and takes no memory on a
 * server that has no keys.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "storage/dsm.h"
#include "storage/lmgr.h"
#include "storage/lwlock.h"
#include "storage/shmem.h"
#include "utils/memutils.h"

#include "pg/transaction/key_lock.h"

/* These take 8 MB.  A bucket rarely fills up before ten transactions are at their limit. */
#define BUCKET_COUNT	16384
#define BUCKET_SLOTS	32

typedef struct KeySlot
{
	uint64		hash;
	TransactionId holder;		/* InvalidTransactionId if the slot is free */
	bool		is_exclusive;
} KeySlot;

typedef struct KeyLockControl
{
	LWLock		lock;			/* protects the handle and all slots */
	dsm_handle	handle;
} KeyLockControl;

typedef struct HeldKey
{
	uint32		slot;
	SubTransactionId subtransaction;
} HeldKey;

static KeyLockControl *control = NULL;
static KeySlot *slots = NULL;

/* This transaction's locks, oldest first; there is room for KEY_LOCK_LIMIT. */
static HeldKey *held = NULL;
static int	held_count = 0;

/* Releases the locks of a subtransaction and of its children, whose IDs are higher. */
static void
release_since(SubTransactionId subtransaction)
{
	if (held_count == 0)
		return;
	LWLockAcquire(&control->lock, LW_EXCLUSIVE);
	while (held_count > 0 && held[held_count - 1].subtransaction >= subtransaction)
		slots[held[--held_count].slot].holder = InvalidTransactionId;
	LWLockRelease(&control->lock);
}

static void
end_transaction(XactEvent event, void *arg)
{
	if (event == XACT_EVENT_COMMIT || event == XACT_EVENT_ABORT || event == XACT_EVENT_PREPARE)
		release_since(TopSubTransactionId);
}

static void
end_subtransaction(SubXactEvent event, SubTransactionId id, SubTransactionId parent, void *arg)
{
	if (event == SUBXACT_EVENT_ABORT_SUB)
		release_since(id);
}

/* The server leaves some shared memory for structs as small as this one. */
static void
attach_control(void)
{
	bool		found;

	LWLockAcquire(AddinShmemInitLock, LW_EXCLUSIVE);
	control = ShmemInitStruct("lakefdw key locks", sizeof *control, &found);
	if (!found)
	{
		LWLockInitialize(&control->lock, LWLockNewTrancheId());
		control->handle = DSM_HANDLE_INVALID;
	}
	LWLockRelease(AddinShmemInitLock);
	LWLockRegisterTranche(control->lock.tranche, "LakeKeyLock");
}

static void
attach(void)
{
	const Size	size = sizeof(KeySlot) * BUCKET_COUNT * BUCKET_SLOTS;
	dsm_segment *segment;

	attach_control();
	if (held == NULL)
	{
		held = MemoryContextAlloc(TopMemoryContext, KEY_LOCK_LIMIT * sizeof *held);
		RegisterXactCallback(end_transaction, NULL);
		RegisterSubXactCallback(end_subtransaction, NULL);
	}
	LWLockAcquire(&control->lock, LW_EXCLUSIVE);
	if (control->handle == DSM_HANDLE_INVALID)
	{
		segment = dsm_create(size, 0);
		memset(dsm_segment_address(segment), 0, size);
		dsm_pin_segment(segment);
		control->handle = dsm_segment_handle(segment);
	}
	else if ((segment = dsm_attach(control->handle)) == NULL)
		elog(ERROR, "could not map the segment of the key locks");
	dsm_pin_mapping(segment);
	slots = dsm_segment_address(segment);
	LWLockRelease(&control->lock);
}

int
key_lock_room(void)
{
	return KEY_LOCK_LIMIT - held_count;
}

/* Takes the lock if that needs no wait.  Sets *holder if it returns KEY_LOCK_BUSY. */
static KeyLockResult
try_lock(KeySlot wanted, TransactionId *holder)
{
	KeySlot    *bucket = &slots[wanted.hash % BUCKET_COUNT * BUCKET_SLOTS];
	KeySlot    *free_slot = NULL;

	*holder = InvalidTransactionId;
	for (KeySlot *slot = bucket; slot < bucket + BUCKET_SLOTS; slot++)
	{
		if (!TransactionIdIsValid(slot->holder))
			free_slot = slot;
		else if (slot->hash != wanted.hash)
			continue;
		else if (TransactionIdIsCurrentTransactionId(slot->holder))
		{
			if (slot->is_exclusive || !wanted.is_exclusive)
				return KEY_LOCK_HELD;
		}
		else if (slot->is_exclusive || wanted.is_exclusive)
			*holder = slot->holder;
	}
	if (TransactionIdIsValid(*holder))
		return KEY_LOCK_BUSY;
	if (free_slot == NULL || held_count == KEY_LOCK_LIMIT)
		return KEY_LOCK_NO_ROOM;
	*free_slot = wanted;
	held[held_count++] = (HeldKey) {free_slot - slots, GetCurrentSubTransactionId()};
	return KEY_LOCK_GRANTED;
}

KeyLockResult
key_lock_acquire(uint64 hash, bool is_exclusive, bool nowait)
{
	KeySlot		wanted = {hash, GetCurrentTransactionId(), is_exclusive};
	KeyLockResult result;
	TransactionId holder;

	if (slots == NULL)
		attach();
	for (;;)
	{
		CHECK_FOR_INTERRUPTS();
		LWLockAcquire(&control->lock, LW_EXCLUSIVE);
		result = try_lock(wanted, &holder);
		LWLockRelease(&control->lock);
		if (result != KEY_LOCK_BUSY || nowait)
			return result;
		XactLockTableWait(holder, NULL, NULL, XLTW_None);
	}
}
