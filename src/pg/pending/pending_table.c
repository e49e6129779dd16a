/*
 * The log of each table that this transaction changes: creating it, finding it
 * and inspecting its state.  All memory belongs to the transaction.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "port/pg_bitutils.h"
#include "utils/memutils.h"

#include "base/roaring/bitmap.h"
#include "base/roaring/bitmap_build.h"
#include "io/uncommitted_files.h"
#include "pg/pending/pending_table.h"
#include "pg/util/list_buckets.h"
#include "pg/util/memory_budget.h"
#include "pg/util/runtime_pg.h"
#include "table/handle.h"

dlist_head	pending_tables = DLIST_STATIC_INIT(pending_tables);
uint64		pending_transaction = 0;

/* With more tables than this, their many nearly empty arenas would add up. */
#define MANY_TABLES 20

/* A log needs about 40 kB at first, and blocks that double would leave a third unused. */
#define MAX_BLOCK_SIZE ALLOCSET_DEFAULT_INITSIZE

/* An element of pending_tables, in TopTransactionContext */
typedef struct KeyEntry
{
	dlist_node	node;
	PendingTable *table;
} KeyEntry;

int			pending_active_deletes = 0;

static ListBuckets by_key;
static int	added_count;		/* in this transaction */

/* ---- the list of tables ---- */

static KeyEntry *
find_entry(const PendingTable *table)
{
	dlist_iter	iter;

	dlist_foreach(iter, bucket_of_text(&by_key, table->key))
	{
		KeyEntry   *entry = dlist_container(KeyEntry, node, iter.cur);

		if (entry->table == table)
			return entry;
	}
	elog(ERROR, "pending table is not listed");
}

void
pending_list_add(PendingTable *table)
{
	KeyEntry   *entry = MemoryContextAlloc(TopTransactionContext, sizeof *entry);

	entry->table = table;
	dlist_push_head(bucket_of_text(&by_key, table->key), &entry->node);
	dlist_push_tail(&pending_tables, &table->node);
	memory_budget_starts_small = ++added_count > MANY_TABLES;
}

PendingTable *
pending_find_key(const char *key)
{
	dlist_iter	iter;

	if (dlist_is_empty(&pending_tables))
		return NULL;
	dlist_foreach(iter, bucket_of_text(&by_key, key))
	{
		PendingTable *table = dlist_container(KeyEntry, node, iter.cur)->table;

		if (strcmp(table->key, key) == 0)
			return table;
	}
	return NULL;
}

void
pending_list_replace(PendingTable *old, PendingTable *new)
{
	Assert(strcmp(old->key, new->key) == 0);
	find_entry(old)->table = new;
	dlist_insert_after(&old->node, &new->node);
	dlist_delete(&old->node);
}

void
pending_list_rename(PendingTable *table, char *key)
{
	KeyEntry   *entry = find_entry(table);

	table->key = key;
	dlist_delete(&entry->node);
	dlist_push_head(bucket_of_text(&by_key, key), &entry->node);
}

void
pending_list_remove(PendingTable *table)
{
	dlist_delete(&find_entry(table)->node);
	dlist_delete(&table->node);
}

static void
pending_list_clear(void)
{
	while (!dlist_is_empty(&pending_tables))
		pending_list_remove(dlist_head_element(PendingTable, node, &pending_tables));
	added_count = 0;
	pending_active_deletes = 0;
	memory_budget_starts_small = false;
}

/* ---- logs ---- */

void *
pending_grow(MemoryContext context, void *array, int count, int *capacity,
			 Size size)
{
	int			larger = count < 8 ? 8 : count * 2;

	if (count < *capacity)
		return array;
	if (array == NULL)
		array = MemoryContextAllocHuge(context, size * larger);
	else
		array = repalloc_huge(array, size * larger);
	/* Set this last, because the log outlives an error in a subtransaction. */
	*capacity = larger;
	return array;
}

PendingTable *
pending_find(const LakeRelation *relation)
{
	return pending_find_key(relation->key);
}

static void
throw_remapped(const LakeRelation *relation)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_IN_USE),
			errmsg("foreign table \"%s\" was mapped to another lake table while a statement was writing to it",
				   relation->name));
}

PendingTable *
pending_get(const LakeRelation *relation)
{
	PendingTable *table = pending_find(relation);

	if (table == NULL)
		throw_remapped(relation);
	return table;
}

const LakeRelation *
pending_base(const PendingTable *table)
{
	return table->previous == NULL ? table->relation : table->basis.committed;
}

PendingTable *
pending_find_visible(const LakeRelation *relation, CommandId curcid)
{
	PendingTable *table;

	if (relation->branch == NULL)
		return NULL;
	table = pending_find(relation);
	while (table != NULL && table->previous != NULL &&
		   table->link.begun_cid >= curcid)
		table = table->previous;
	return table != NULL && strcmp(table->branch, relation->branch) == 0 ?
		table : NULL;
}

int
pending_level(const PendingTable *table)
{
	return table->log.level_count == 0 ? 1 :
		table->log.levels[table->log.level_count - 1].nest_level;
}

const LakeSchema *
pending_make_row_schema(LakeArena *arena, const WriteOptions *write)
{
	static const LakeType type_long = {.kind = LAKE_LONG};
	static const LakeField fields[] = {
		{.id = LAKE_FIELD_ROW_ID, .name = "_row_id", .type = &type_long},
		{.id = LAKE_FIELD_SEQUENCE, .name = "_last_updated_sequence_number", .type = &type_long},
		{.id = LAKE_FIELD_ORIGIN, .name = "lakefdw origin", .type = &type_long}
	};
	const LakeSchema *schema = write->schema;

	if (write->feed_directory != NULL)
		return lake_schema_append(arena, schema, &fields[2]);
	if (!write->row_lineage)
		return schema;
	return lake_schema_append(arena, lake_schema_append(arena, schema, &fields[0]), &fields[1]);
}

const LakeSchema *
pending_row_schema(PendingTable *table)
{
	if (table->row_schema == NULL)
		table->row_schema = pending_make_row_schema(lake_arena_of(table->context), table->write);
	return table->row_schema;
}

RowBuffer *
pending_rows(PendingTable *table)
{
	if (table->rows == NULL)
	{
		LakeArena  *arena = lake_arena_create(lake_arena_of(table->context), "lake pending rows");

		/* lakefdw.write_memory applies instead. */
		lake_arena_exempt(arena, SIZE_MAX);
		table->rows = row_buffer_create(arena, pending_row_schema(table));
	}
	return table->rows;
}

void
pending_forget(void)
{
	pending_list_clear();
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

bool
pending_has_rows(const PendingTable *table)
{
	return table->extent.rows > 0 || table->extent.deletes > 0 ||
		table->extent.files > 0 || table->spill.writer != NULL;
}

bool
pending_is_blank(const PendingTable *table)
{
	return table->previous == NULL && table->extent.operations == 0 &&
		table->users.active_writes == 0;
}

bool
pending_changes_rows(const PendingTable *table)
{
	return pending_has_rows(table) || table->extent.is_truncated;
}

bool
pending_has_changes(const PendingTable *table)
{
	return table->basis.commits != NIL || pending_changes_rows(table);
}

LakeBitmap *
pending_bits_to_bitmap(LakeArena *arena, const uint64 *words, uint64 word_count)
{
	LakeBitmap *bitmap = bitmap_create(arena);

	for (uint64 i = 0; i < word_count; i++)
	{
		uint64		word = words[i];

		while (word != 0)
		{
			bitmap_add(bitmap, i * 64 + pg_rightmost_one_pos64(word));
			word &= word - 1;
		}
	}
	return bitmap;
}

/* Returns the set of files that all logs of a chain share, creating it for the first log. */
static UncommittedFiles *
chain_files(const PendingTable *table)
{
	if (table->relation != NULL)
		return table->relation->store->uncommitted;
	if (table->previous != NULL)
		return table->previous->relation->store->uncommitted;
	return uncommitted_create(lake_arena_of(table->context));
}

void
pending_set_relation(PendingTable *table, const LakeRelation *relation,
					 const LakeSelector *selector)
{
	MemoryContext caller = MemoryContextSwitchTo(table->context);
	UncommittedFiles *uncommitted = chain_files(table);
	TableHandle handle = lake_relation_handle(relation);
	LakeOpen	how = {
		.selector = selector,
		.uncommitted = uncommitted,
		.user = relation->server->user,
		.without_columns = true
	};
	LakeRelation *kept = lake_relation_create(relation->relid, &how);

	/* After ALTER SERVER, the log would be committed to another catalog. */
	if (strcmp(kept->key, table->key) != 0)
		throw_remapped(relation);
	lake_relation_bind(kept, &handle, &how);
	kept->store->durable = enableFsync;
	table->relation = kept;
	table->branch = kept->branch;
	MemoryContextSwitchTo(caller);
}

PendingTable *
pending_create(const LakeRelation *relation, PendingTable *previous)
{
	MemoryContext context = AllocSetContextCreate(TopTransactionContext,
												  "lake pending table", 0,
												  ALLOCSET_DEFAULT_INITSIZE, MAX_BLOCK_SIZE);
	PendingTable *table = MemoryContextAllocZero(context, sizeof *table);

	table->context = context;
	table->key = MemoryContextStrdup(context, relation->key);
	table->previous = previous;
	table->extent.is_pinned = previous != NULL;
	pending_set_relation(table, relation, &relation->selector);
	return table;
}

bool
pending_is_pinned(const LakeRelation *relation)
{
	const PendingTable *table = pending_find(relation);

	return table != NULL && table->extent.is_pinned;
}

const WriteOptions *
pending_write_options(const PendingTable *table)
{
	return table->write;
}

ObjectStore *
pending_store(PendingTable *table)
{
	return table->relation->store;
}
