/*
 * A tuple table slot that fills its attributes on demand.
 *
 * Rows that are discarded by OFFSET, a join or a qual do not need their
 * remaining columns converted, and a column that no row of a batch needs is
 * not even decoded.  Once filled, the slot behaves like a virtual slot.  A
 * foreign scan may return any type of slot, because its scanopsfixed is
 * false, so expressions always call getsomeattrs before reading an attribute.
 */
#include "postgres.h"

#include "executor/tuptable.h"

#include "pg/executor/scan/changelog_input.h"
#include "pg/executor/scan/scan_column.h"
#include "pg/executor/scan/slot.h"
#include "pg/util/compat.h"

typedef struct LakeSlot
{
	VirtualTupleTableSlot base;
	LakeScan   *scan;			/* positioned on the slot's row */
} LakeSlot;

/* getsomeattrs callback: converts and stores the first natts attributes. */
static void
fill_attributes(TupleTableSlot *slot, int natts)
{
	LakeScan   *scan = ((LakeSlot *) slot)->scan;
	ScanColumn *column = scan->binding.columns;
	ScanColumn *end = column + scan->binding.column_count;
	uint64		row = scan->cursor.row - 1;

	natts = Min(natts, slot->tts_tupleDescriptor->natts);
	if (scan->feed != NULL)
		scan_feed_fill(scan->feed, slot, natts);
	while (column < end && column->attribute < slot->tts_nvalid)
		column++;
	for (; column < end && column->attribute < natts; column++)
	{
		if (unlikely(row >= column->converted))
			scan_column_convert(scan, column);
		slot->tts_values[column->attribute] = column->values[row];
		slot->tts_isnull[column->attribute] = column->nulls[row];
	}
	slot->tts_nvalid = natts;
}

static void
materialize(TupleTableSlot *slot)
{
	slot_getallattrs(slot);
	TTSOpsVirtual.materialize(slot);
}

static HeapTuple
copy_heap_tuple(TupleTableSlot *slot)
{
	slot_getallattrs(slot);
	return TTSOpsVirtual.copy_heap_tuple(slot);
}

static MinimalTuple
copy_minimal_tuple(TupleTableSlot *slot COMPAT_EXTRA_PARAMETER)
{
	slot_getallattrs(slot);
	return TTSOpsVirtual.copy_minimal_tuple(slot COMPAT_EXTRA_ARGUMENT);
}

/* Returns TTSOpsVirtual, with the callbacks that read attributes replaced. */
static const TupleTableSlotOps *
slot_ops(void)
{
	static TupleTableSlotOps ops;

	if (ops.base_slot_size == 0)
	{
		ops = TTSOpsVirtual;
		ops.getsomeattrs = fill_attributes;
		ops.materialize = materialize;
		ops.copy_heap_tuple = copy_heap_tuple;
		ops.copy_minimal_tuple = copy_minimal_tuple;
		ops.base_slot_size = sizeof(LakeSlot);
	}
	return &ops;
}

TupleTableSlot *
scan_slot_create(LakeScan *scan)
{
	EState	   *estate = scan->node->ss.ps.state;
	TupleTableSlot *pattern = scan->node->ss.ss_ScanTupleSlot;
	MemoryContext old_context;
	TupleTableSlot *slot;

	/* The executor clears the slot after the scan's context is deleted. */
	old_context = MemoryContextSwitchTo(estate->es_query_cxt);
	slot = ExecInitExtraTupleSlot(estate, pattern->tts_tupleDescriptor, slot_ops());
	MemoryContextSwitchTo(old_context);
	((LakeSlot *) slot)->scan = scan;
	return slot;
}
