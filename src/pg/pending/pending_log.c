/*
 * Appending operations to a table's log of pending changes.
 *
 * An operation is counted only when it is complete, so that an error leaves no
 * partial state for a savepoint to keep.
 */
#include "postgres.h"

#include "access/xact.h"

#include "compute/predicate.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/pending_log.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/pending_view.h"
#include "pg/pending/spill.h"
#include "pg/util/runtime_pg.h"
#include "types/row_buffer.h"

static void
begin_level(PendingTable *table, int nest_level)
{
	PendingLevel *level;

	pending_end_writer(table);
	PENDING_GROW(table, table->levels, table->level_count, table->level_room);
	level = &table->levels[table->level_count++];
	level->nest_level = nest_level;
	level->before = table->extent;
	level->mark_count = table->mark_count;
	if (table->mark_count > 0)
		level->last_mark = table->marks[table->mark_count - 1];
}

static void
begin_mark(PendingTable *table, CommandId cid)
{
	PENDING_GROW(table, table->marks, table->mark_count, table->mark_room);
	if (table->mark_count > 0)
		table->marks[table->mark_count - 1].end = table->extent;
	table->marks[table->mark_count].cid = cid;
	table->marks[table->mark_count++].is_merged = false;
}

/*
 * What the former command has left to do is done first, and counts as its own.
 * Commands can be interleaved (a function that a command calls has some), but
 * the current command id never goes back.
 */
void
pending_note(PendingTable *table)
{
	CommandId	cid;
	int			nest_level;
	bool		is_deeper;
	bool		is_new;

	if (table->is_settling)
		return;
	pending_check_unsealed(table);
	/* a command that touches no heap must count as one all the same */
	cid = GetCurrentCommandId(true);
	nest_level = GetCurrentTransactionNestLevel();
	is_deeper = nest_level > pending_level(table);
	is_new = table->mark_count == 0 ||
		table->marks[table->mark_count - 1].cid != cid;
	if (!is_deeper && !is_new)
		return;
	pending_flush_rows(table);
	/* by the level that they are of: an exception block has its own */
	if (is_new)
		pending_spill_previous(table);
	if (nest_level > pending_level(table))
		begin_level(table, nest_level);
	if (is_new)
	{
		begin_mark(table, cid);
		table->extent.operations++;
	}
}

/* former rows may leave memory now, not when there is another one behind them */
RowBuffer *
pending_next_row(PendingTable *table)
{
	pending_note(table);
	return pending_rows(table);
}

void
pending_row_added(PendingTable *table)
{
	table->extent.rows = row_buffer_count(table->rows);
	pending_spill(table);
}

void
pending_truncate(PendingTable *table)
{
	pending_note(table);
	pending_end_writer(table);
	table->extent.is_truncated = true;
	table->extent.truncated_rows = table->extent.rows;
	table->extent.truncated_files = table->extent.files;
}

void
pending_add_read(PendingTable *table, PendingUse use, const Predicate *filter)
{
	PendingRead *read;

	pending_note(table);
	PENDING_GROW(table, table->reads, table->extent.reads, table->read_room);
	read = &table->reads[table->extent.reads];
	read->use = use;
	read->filter = filter == NULL ? NULL :
		predicate_copy(lake_arena_of(table->context), filter);
	table->extent.reads++;
}

void
pending_defer(PendingTable *table, void (*fn) (void *arg), void *arg)
{
	pending_note(table);
	PENDING_GROW(table, table->deferred, table->extent.deferred,
				 table->deferred_room);
	table->deferred[table->extent.deferred].fn = fn;
	table->deferred[table->extent.deferred].arg = arg;
	table->extent.deferred++;
}

/*
 * A subtransaction that settles what is from before it takes that back when it
 * rolls back, and it is done again later.
 */
void
pending_flush_rows(PendingTable *table)
{
	int			nest_level = GetCurrentTransactionNestLevel();

	if (table->is_settling || table->extent.settled == table->extent.deferred)
		return;
	if (nest_level > pending_level(table))
		begin_level(table, nest_level);
	table->is_settling = true;
	while (table->extent.settled < table->extent.deferred)
	{
		const PendingDeferred *next = &table->deferred[table->extent.settled];

		next->fn(next->arg);
		table->extent.settled++;
	}
	table->is_settling = false;
}

const PendingView *
pending_view(PendingTable *table, CommandId curcid)
{
	pending_flush_rows(table);
	if (table->sink != NULL && table->sink_cid < curcid)
		pending_end_writer(table);
	return pending_view_acquire(table, curcid);
}
