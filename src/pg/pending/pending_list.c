/*
 * The list of the tables that a transaction has pending changes for, and its index by key.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "pg/pending/pending_list.h"
#include "pg/util/list_buckets.h"
#include "pg/util/memory_budget.h"

/* With more tables than this, their many nearly empty arenas would add up. */
#define MANY_TABLES 20

/* An element of pending_tables, in TopTransactionContext */
typedef struct KeyEntry
{
	dlist_node	node;
	PendingTable *table;
} KeyEntry;

int			pending_active_deletes = 0;

static ListBuckets by_key;
static int	added_count;		/* in this transaction */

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
pending_list_find(const char *key)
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

void
pending_list_clear(void)
{
	while (!dlist_is_empty(&pending_tables))
		pending_list_remove(dlist_head_element(PendingTable, node, &pending_tables));
	added_count = 0;
	pending_active_deletes = 0;
	memory_budget_starts_small = false;
}
