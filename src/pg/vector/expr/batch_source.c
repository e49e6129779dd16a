/*
 * Helpers for the producers and consumers of batches.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/memutils.h"

#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/batch_source.h"

#define FIRST_BATCH_ROWS	16
#define BATCH_GROWTH		4
#define TARGET_BATCH_BYTES	((Size) 4 << 20)

/* The cause of an abandoned attempt is likely to affect the following rows too. */
#define BATCHES_AFTER_FAILURE 16

/* Most batches fit in the context's first block, which a reset keeps. */
#define BATCH_BLOCK_BYTES	((Size) 512 << 10)

void
batch_memory_init(BatchMemory *memory)
{
	*memory = (BatchMemory) {CurrentMemoryContext, NULL, FIRST_BATCH_ROWS};
}

MemoryContext
batch_memory_begin(BatchMemory *memory)
{
	CHECK_FOR_INTERRUPTS();
	if (memory->context == NULL)
		memory->context = AllocSetContextCreate(memory->parent, "lake vector batch", 0,
												BATCH_BLOCK_BYTES, BATCH_BLOCK_BYTES);
	else
	{
		Size		used = MemoryContextMemAllocated(memory->context, true);

		memory->peak = Max(memory->peak, used);
		if (used > TARGET_BATCH_BYTES)
			memory->limit = Max(memory->limit / BATCH_GROWTH, 1);
		else if (memory->delay > 0)
			memory->delay--;
		else if (used <= TARGET_BATCH_BYTES / BATCH_GROWTH)
			memory->limit = Min(memory->limit * BATCH_GROWTH, VECTOR_ROWS);
		MemoryContextReset(memory->context);
	}
	return MemoryContextSwitchTo(memory->context);
}

void
batch_memory_shorten(BatchMemory *memory, uint32 count)
{
	memory->limit = Max(count / BATCH_GROWTH, 1);
	memory->delay = BATCHES_AFTER_FAILURE;
}

void
batch_memory_release(BatchMemory *memory)
{
	if (memory->context != NULL)
		MemoryContextDelete(memory->context);
	memory->context = NULL;
}

/* ---- columns in memory ---- */

static uint32
column_source_next(BatchSource *source, uint32 limit, bool may_stop)
{
	ColumnSource *self = (ColumnSource *) source;

	if (self->end == self->count)
	{
		column_source_clear(source);
		self->count = self->load(self, limit, may_stop);
	}
	self->first = self->end;
	self->end = Min(self->first + limit, self->count);
	return self->end - self->first;
}

static WordColumn
column_source_fetch(BatchSource *source, int column, const uint32 *rows, uint32 count,
					BatchAttempt *attempt)
{
	ColumnSource *self = (ColumnSource *) source;
	WordColumn	batch = word_column_from(self->columns[column], self->first);

	return word_select(lake_current_arena(), &batch, rows, count);
}

void
column_source_clear(BatchSource *source)
{
	ColumnSource *self = (ColumnSource *) source;

	self->count = self->first = self->end = 0;
}

void
column_source_init(ColumnSource *source, ColumnLoader load)
{
	*source = (ColumnSource)
	{
		.source =
		{
			column_source_next, column_source_fetch, column_source_clear
		},
			.load = load
	};
}
