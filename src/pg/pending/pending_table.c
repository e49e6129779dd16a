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

dlist_head	staged_tables = DLIST_STATIC_INIT(staged_tables);
uint64		staged_transaction = 0;

void *
staged_grow(MemoryContext context, void *array, int count, int *room,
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

StagedTable *
staged_find(const LakeRelation *relation)
{
	return staged_find_key(relation->key);
}

StagedTable *
staged_find_key(const char *key)
{
	dlist_iter	iter;

	dlist_foreach(iter, &staged_tables)
	{
		StagedTable *table = dlist_container(StagedTable, node, iter.cur);

		if (strcmp(table->key, key) == 0)
			return table;
	}
	return NULL;
}

const LakeRelation *
staged_base(const StagedTable *table)
{
	return table->former == NULL ? table->relation : table->chain_base;
}

const StagedTable *
staged_first(const StagedTable *table)
{
	while (table->former != NULL)
		table = table->former;
	return table;
}

StagedTable *
staged_find_visible(const LakeRelation *relation, CommandId curcid)
{
	StagedTable *table;

	if (relation->branch == NULL)
		return NULL;
	table = staged_find(relation);
	while (table != NULL && table->former != NULL &&
		   table->begun_cid >= curcid)
		table = table->former;
	return table != NULL && strcmp(table->branch, relation->branch) == 0 ?
		table : NULL;
}

static void
begin_level(StagedTable *table, int nest_level)
{
	StagedLevel *level;

	staged_end_sink(table);
	STAGED_GROW(table, table->levels, table->level_count, table->level_room);
	level = &table->levels[table->level_count++];
	level->nest_level = nest_level;
	level->before = table->extent;
	level->mark_count = table->mark_count;
	if (table->mark_count > 0)
		level->last_mark = table->marks[table->mark_count - 1];
}

static void
begin_mark(StagedTable *table, CommandId cid)
{
	STAGED_GROW(table, table->marks, table->mark_count, table->mark_room);
	if (table->mark_count > 0)
		table->marks[table->mark_count - 1].end = table->extent;
	table->marks[table->mark_count].cid = cid;
	table->marks[table->mark_count++].is_merged = false;
}

int
staged_level(const StagedTable *table)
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
staged_note(StagedTable *table)
{
	CommandId	cid;
	int			nest_level;
	bool		is_deeper;
	bool		is_new;

	if (table->is_settling)
		return;
	staged_check_unsealed(table);
	/* a command that touches no heap must count as one all the same */
	cid = GetCurrentCommandId(true);
	nest_level = GetCurrentTransactionNestLevel();
	is_deeper = nest_level > staged_level(table);
	is_new = table->mark_count == 0 ||
		table->marks[table->mark_count - 1].cid != cid;
	if (!is_deeper && !is_new)
		return;
	staged_settle(table);
	/* by the level that they are of: an exception block has its own */
	if (is_new)
		staged_spill_former(table);
	if (nest_level > staged_level(table))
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
make_row_schema(StagedTable *table)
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
staged_row_schema(StagedTable *table)
{
	if (table->row_schema == NULL)
		table->row_schema = make_row_schema(table);
	return table->row_schema;
}

RowStore *
staged_rows(StagedTable *table)
{
	if (table->rows == NULL)
		table->rows = row_store_create(lake_arena_of(table->context),
									   staged_row_schema(table));
	return table->rows;
}

/* former rows may leave memory now, not when there is another one behind them */
RowStore *
staged_next_row(StagedTable *table)
{
	staged_note(table);
	return staged_rows(table);
}

void
staged_row_added(StagedTable *table)
{
	table->extent.rows = row_store_count(table->rows);
	staged_spill(table);
}

void
staged_truncate(StagedTable *table)
{
	staged_note(table);
	staged_end_sink(table);
	table->extent.is_truncated = true;
	table->extent.truncated_rows = table->extent.rows;
	table->extent.truncated_files = table->extent.files;
}

void
staged_add_read(StagedTable *table, StagedUse use, const Predicate *filter)
{
	StagedRead *read;

	staged_note(table);
	STAGED_GROW(table, table->reads, table->extent.reads, table->read_room);
	read = &table->reads[table->extent.reads];
	read->use = use;
	read->filter = filter == NULL ? NULL :
		predicate_copy(lake_arena_of(table->context), filter);
	table->extent.reads++;
}

void
staged_defer(StagedTable *table, void (*fn) (void *arg), void *arg)
{
	staged_note(table);
	STAGED_GROW(table, table->deferred, table->extent.deferred,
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
staged_settle(StagedTable *table)
{
	int			nest_level = GetCurrentTransactionNestLevel();

	if (table->is_settling || table->extent.settled == table->extent.deferred)
		return;
	if (nest_level > staged_level(table))
		begin_level(table, nest_level);
	table->is_settling = true;
	while (table->extent.settled < table->extent.deferred)
	{
		const StagedDeferred *next = &table->deferred[table->extent.settled];

		next->fn(next->arg);
		table->extent.settled++;
	}
	table->is_settling = false;
}

/* ---- subtransactions ---- */

static void
roll_back(StagedTable *table, const StagedLevel *level)
{
	if (table->sink != NULL && table->sink_level >= level->nest_level)
		staged_cancel_sink(table);
	while (table->extent.deletes > level->before.deletes)
		staged_undelete(table, table->deletes[--table->extent.deletes]);
	for (int i = level->before.files; i < table->extent.files; i++)
		put_set_discard(table->relation->store->puts,
						table->files[i]->file.task.path);
	if (table->rows != NULL)
		row_store_truncate(table->rows, level->before.rows);
	if (table->extent.is_pinned && !level->before.is_pinned)
		pin_release(table->key);
	table->extent = level->before;
	table->is_settling = false;
	staged_invalidate_views(table);
	table->mark_count = level->mark_count;
	if (table->mark_count > 0)
		table->marks[table->mark_count - 1] = level->last_mark;
}

static void
end_level(StagedTable *table, bool is_commit, int nest_level)
{
	if (is_commit && table->begun_level >= nest_level)
		table->begun_level = nest_level - 1;
	if (is_commit && table->sink != NULL && table->sink_level >= nest_level)
		table->sink_level = nest_level - 1;
	while (table->level_count > 0 &&
		   table->levels[table->level_count - 1].nest_level >= nest_level)
	{
		StagedLevel *level = &table->levels[table->level_count - 1];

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
staged_end_subtransaction(bool is_commit, int nest_level)
{
	dlist_mutable_iter iter;

	dlist_foreach_modify(iter, &staged_tables)
	{
		StagedTable *table = dlist_container(StagedTable, node, iter.cur);

		while (!is_commit && table->former != NULL &&
			   table->begun_level >= nest_level)
			table = staged_resume_log(table);
		for (; table != NULL; table = table->former)
			end_level(table, is_commit, nest_level);
	}
}

void
staged_forget(void)
{
	dlist_init(&staged_tables);
	staged_transaction++;
}

int
staged_operation_count(const char *key)
{
	int			count = 0;

	for (StagedTable *log = staged_find_key(key); log != NULL; log = log->former)
		count += log->extent.operations;
	return count;
}
