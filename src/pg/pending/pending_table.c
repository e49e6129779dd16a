/*
 * The log of each table that this transaction changes: adding operations to it,
 * and rolling them back with a subtransaction.  staged_begin.c creates logs.
 *
 * Memory is the transaction's.  An operation is noted after it is complete, so
 * that an error leaves nothing half done behind that a savepoint would keep.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"

#include "compute/predicate.h"
#include "io/uncommitted_files.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/pending_deletes.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/pending_table.h"
#include "pg/pending/pending_view.h"
#include "pg/pending/spill.h"
#include "pg/relation/pin.h"
#include "pg/relation/relation.h"
#include "pg/util/runtime_pg.h"
#include "types/row_buffer.h"
#include "types/type.h"

dlist_head	pending_tables = DLIST_STATIC_INIT(pending_tables);
uint64		pending_transaction = 0;

void *
pending_grow(MemoryContext context, void *array, int count, int *room,
			 Size size)
{
	if (count < *room)
		return array;
	*room = count < 8 ? 8 : count * 2;
	if (array == NULL)
		return MemoryContextAllocHuge(context, size * *room);
	return repalloc_huge(array, size * *room);
}

/* ---- the log ---- */

PendingTable *
pending_find(const LakeRelation *relation)
{
	return pending_find_key(relation->key);
}

PendingTable *
pending_find_key(const char *key)
{
	dlist_iter	iter;

	dlist_foreach(iter, &pending_tables)
	{
		PendingTable *table = dlist_container(PendingTable, node, iter.cur);

		if (strcmp(table->key, key) == 0)
			return table;
	}
	return NULL;
}

const LakeRelation *
pending_base(const PendingTable *table)
{
	return table->previous == NULL ? table->relation : table->chain_base;
}

const PendingTable *
pending_first(const PendingTable *table)
{
	while (table->previous != NULL)
		table = table->previous;
	return table;
}

PendingTable *
pending_find_visible(const LakeRelation *relation, CommandId curcid)
{
	PendingTable *table;

	if (relation->branch == NULL)
		return NULL;
	table = pending_find(relation);
	while (table != NULL && table->previous != NULL &&
		   table->begun_cid >= curcid)
		table = table->previous;
	return table != NULL && strcmp(table->branch, relation->branch) == 0 ?
		table : NULL;
}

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

int
pending_level(const PendingTable *table)
{
	return table->level_count == 0 ? 1 :
		table->levels[table->level_count - 1].nest_level;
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

/* ---- rows ---- */

/*
 * Rows have the table's columns, and in v3 what they bring along when they have
 * been updated: their row id (reference, 9.6).
 */
static const LakeSchema *
make_row_schema(PendingTable *table)
{
	static const LakeType type_long = {.kind = LAKE_LONG};
	const LakeSchema *schema = table->write->schema;
	LakeArena  *arena = lake_arena_of(table->context);
	int			count = schema->field_count;
	LakeSchema *rows;

	if (table->write->format_version < 3)
		return schema;
	rows = lake_alloc(arena, sizeof *rows);
	*rows = *schema;
	rows->field_count = count + 2;
	rows->fields = lake_alloc_array(arena, count + 2, sizeof *rows->fields);
	memcpy(rows->fields, schema->fields, count * sizeof *rows->fields);
	rows->fields[count].id = LAKE_FIELD_ROW_ID;
	rows->fields[count].name = "_row_id";
	rows->fields[count].type = &type_long;
	rows->fields[count + 1].id = LAKE_FIELD_SEQUENCE;
	rows->fields[count + 1].name = "_last_updated_sequence_number";
	rows->fields[count + 1].type = &type_long;
	return rows;
}

const LakeSchema *
pending_row_schema(PendingTable *table)
{
	if (table->row_schema == NULL)
		table->row_schema = make_row_schema(table);
	return table->row_schema;
}

RowBuffer *
pending_rows(PendingTable *table)
{
	if (table->rows == NULL)
		table->rows = row_buffer_create(lake_arena_of(table->context),
										pending_row_schema(table));
	return table->rows;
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

/* ---- subtransactions ---- */

static void
roll_back(PendingTable *table, const PendingLevel *level)
{
	if (table->sink != NULL && table->sink_level >= level->nest_level)
		pending_cancel_writer(table);
	while (table->extent.deletes > level->before.deletes)
		pending_undelete(table, table->deletes[--table->extent.deletes]);
	for (int i = level->before.files; i < table->extent.files; i++)
		uncommitted_discard(table->relation->store->puts,
							table->files[i]->file.task.path);
	if (table->rows != NULL)
		row_buffer_truncate(table->rows, level->before.rows);
	if (table->extent.is_pinned && !level->before.is_pinned)
		pin_release(table->key);
	table->extent = level->before;
	table->is_settling = false;
	pending_invalidate_views(table);
	table->mark_count = level->mark_count;
	if (table->mark_count > 0)
		table->marks[table->mark_count - 1] = level->last_mark;
}

static void
end_level(PendingTable *table, bool is_commit, int nest_level)
{
	if (is_commit && table->begun_level >= nest_level)
		table->begun_level = nest_level - 1;
	if (is_commit && table->sink != NULL && table->sink_level >= nest_level)
		table->sink_level = nest_level - 1;
	while (table->level_count > 0 &&
		   table->levels[table->level_count - 1].nest_level >= nest_level)
	{
		PendingLevel *level = &table->levels[table->level_count - 1];

		if (!is_commit)
		{
			table->level_count--;
			roll_back(table, level);
		}
		else if (nest_level > 2 &&
				 (table->level_count == 1 ||
				  level[-1].nest_level < nest_level - 1))
		{
			level->nest_level = nest_level - 1;
			break;
		}
		else
			table->level_count--;
	}
}

void
pending_end_subtransaction(bool is_commit, int nest_level)
{
	dlist_mutable_iter iter;

	dlist_foreach_modify(iter, &pending_tables)
	{
		PendingTable *table = dlist_container(PendingTable, node, iter.cur);

		while (!is_commit && table->previous != NULL &&
			   table->begun_level >= nest_level)
			table = pending_resume_log(table);
		for (; table != NULL; table = table->previous)
			end_level(table, is_commit, nest_level);
	}
}

void
pending_forget(void)
{
	dlist_init(&pending_tables);
	pending_transaction++;
}

int
pending_operation_count(const char *key)
{
	int			count = 0;

	for (PendingTable *log = pending_find_key(key); log != NULL; log = log->previous)
		count += log->extent.operations;
	return count;
}
