/*
 * Reading who has inserted and deleted a heap tuple.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "storage/bufmgr.h"

#include "pg/mirror/tiering/tuple_life.h"

/* Returns the header of the tuple in a slot, and locks its buffer until unlock_tuple(). */
static HeapTupleHeader
lock_tuple(TupleTableSlot *slot)
{
	Assert(TTS_IS_BUFFERTUPLE(slot));
	LockBuffer(((BufferHeapTupleTableSlot *) slot)->buffer, BUFFER_LOCK_SHARE);
	return ((BufferHeapTupleTableSlot *) slot)->base.tuple->t_data;
}

static void
unlock_tuple(TupleTableSlot *slot)
{
	LockBuffer(((BufferHeapTupleTableSlot *) slot)->buffer, BUFFER_LOCK_UNLOCK);
}

TupleLife
tuple_life_read(TupleTableSlot *slot)
{
	HeapTupleHeader header = lock_tuple(slot);
	TupleLife	life = {
		.inserter = HeapTupleHeaderGetXmin(header), .own_deletion = InvalidCommandId
	};

	if ((header->t_infomask & HEAP_XMAX_INVALID) == 0 &&
		!HEAP_XMAX_IS_LOCKED_ONLY(header->t_infomask))
	{
		life.deleter = HeapTupleHeaderGetUpdateXid(header);
		life.is_moved = HeapTupleHeaderIndicatesMovedPartitions(header);
		if (TransactionIdIsCurrentTransactionId(life.deleter))
			life.own_deletion = HeapTupleHeaderGetCmax(header);
	}
	unlock_tuple(slot);
	return life;
}
