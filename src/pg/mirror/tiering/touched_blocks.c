/*
 * The blocks of transparent tables in which this transaction has found or inserted old rows.
 *
 * A deleted row is queued only when its AFTER trigger fires.  Until then, a scan of the mirror
 * would take the lake's copy for a cold row.  So it looks for deleted rows in these blocks.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "commands/trigger.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "pg/mirror/tiering/touched_blocks.h"
#include "pg/mirror/tiering/tuple_life.h"
#include "pg/util/compat_heap.h"

typedef struct TouchedBlocks
{
	Oid			source;
	Oid			leaf;
	BlockNumber first;
	BlockNumber last;
} TouchedBlocks;

/* In TopTransactionContext */
static List *touched = NIL;

static void
forget_blocks(void *arg)
{
	touched = NIL;
}

void
touched_blocks_add(Oid source, Oid leaf, BlockNumber block)
{
	static MemoryContextCallback forget = {forget_blocks};
	MemoryContext caller;
	TouchedBlocks *added;

	foreach_ptr(TouchedBlocks, blocks, touched)
	{
		if (blocks->leaf != leaf)
			continue;
		blocks->first = Min(blocks->first, block);
		blocks->last = Max(blocks->last, block);
		return;
	}
	caller = MemoryContextSwitchTo(TopTransactionContext);
	if (touched == NIL)
		MemoryContextRegisterResetCallback(TopTransactionContext, &forget);
	added = palloc(sizeof *added);
	*added = (TouchedBlocks) {source, leaf, block, block};
	touched = lcons(added, touched);
	MemoryContextSwitchTo(caller);
}

/*
 * Passes the tuples in some blocks that an earlier command has deleted to a callback, which may
 * reset the current memory context.
 */
static void
visit_blocks(Relation rel, const TouchedBlocks *blocks, Snapshot snapshot, RowCallback callback,
			 void *arg)
{
	MemoryContext context = AllocSetContextCreate(CurTransactionContext, "deleted rows",
												  ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	TupleTableSlot *slot = table_slot_create(rel, NULL);
	ItemPointerData from;
	ItemPointerData to;
	TableScanDesc scan;

	ItemPointerSet(&from, blocks->first, FirstOffsetNumber);
	ItemPointerSet(&to, blocks->last, MaxOffsetNumber);
	scan = compat_begin_range_scan(rel, SnapshotAny, &from, &to);
	MemoryContextSwitchTo(caller);
	while (table_scan_getnextslot_tidrange(scan, ForwardScanDirection, slot))
	{
		if (tuple_life_read(slot).own_deletion < snapshot->curcid)
			callback(slot, arg);
	}
	table_endscan(scan);
	ExecDropSingleTupleTableSlot(slot);
	MemoryContextDelete(context);
}

void
touched_blocks_visit(const Mirror *mirror, Snapshot snapshot, RowCallback callback, void *arg)
{
	foreach_ptr(const TouchedBlocks, blocks, touched)
	{
		Relation	rel;

		/* Without pending triggers, the queue has those rows. */
		if (blocks->source != mirror->source || !AfterTriggerPendingOnRel(blocks->leaf))
			continue;
		rel = table_open(blocks->leaf, AccessShareLock);
		visit_blocks(rel, blocks, snapshot, callback, arg);
		table_close(rel, NoLock);
	}
}
