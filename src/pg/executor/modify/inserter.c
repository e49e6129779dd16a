/*
 * The cache of tables that the transaction has opened for INSERT.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "pg/config/selector.h"
#include "pg/executor/modify/inserter.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/relation_reuse.h"
#include "pg/relation/relation.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/lock.h"
#include "types/row_buffer.h"

/* While none exists, there is no need to search the tables, which can be thousands. */
static int	inserter_count = 0;

/* Memory context callback: notes the end of an inserter. */
static void
uncount_inserter(void *arg)
{
	inserter_count--;
}

/* Returns a cached inserter, or NULL. Discards stale entries on the way. */
static Inserter *
find_inserter(Oid relid, Oid user)
{
	dlist_iter	iter;

	if (inserter_count == 0 || selector_has_settings())
		return NULL;
	dlist_foreach(iter, &pending_tables)
	{
		PendingTable *table = dlist_container(PendingTable, node, iter.cur);
		Inserter  **link = &table->inserters;

		while (*link != NULL)
		{
			Inserter   *inserter = *link;

			if (inserter->generation == relation_generation)
			{
				if (inserter->relid == relid && !inserter->is_for_settings &&
					inserter->relation->server->user == user)
					return inserter;
				link = &inserter->next;
				continue;
			}
			*link = inserter->next;
			if (inserter->refcount == 0)
				MemoryContextDelete(inserter->context);
		}
	}
	return NULL;
}

/*
 * Creates and caches an inserter.  Its memory context is reparented only on
 * success, so that an error does not leak it.
 */
static Inserter *
create_inserter(Oid relid, Oid user, Snapshot snapshot)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext,
												  "lake inserter",
												  ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	Inserter   *inserter = palloc0(sizeof *inserter);
	MemoryContextCallback *callback = palloc0(sizeof *callback);
	LakeOpen	open_options = {.snapshot = snapshot, .user = user};

	callback->func = uncount_inserter;
	MemoryContextRegisterResetCallback(context, callback);
	inserter_count++;
	inserter->relid = relid;
	inserter->context = context;
	/* Read the counter first, to notice invalidations during the setup. */
	inserter->generation = relation_generation;
	inserter->relation = lake_relation_open(relid, &open_options);
	inserter->is_for_settings = selector_has_settings();
	lock_to_write(inserter->relation);
	inserter->table = pending_begin(inserter->relation, PENDING_INSERT);
	inserter->writer =
		row_writer_create(context, inserter->relation,
						  row_buffer_schema(pending_rows(inserter->table)),
						  NULL);
	MemoryContextSwitchTo(caller);
	MemoryContextSetParent(context, inserter->table->context);
	inserter->next = inserter->table->inserters;
	inserter->table->inserters = inserter;
	return inserter;
}

/*
 * Finds or creates an inserter.  Without pending rows, the table may have
 * been altered or replaced since its inserters were created; pending_begin()
 * detects that and drops them.
 */
Inserter *
inserter_get(Oid relid, Oid user, Snapshot snapshot)
{
	Inserter   *inserter = find_inserter(relid, user);

	if (inserter != NULL && !pending_has_rows(inserter->table))
	{
		LakeOpen	open_options = {.snapshot = snapshot, .user = user, .without_columns = true};

		(void) pending_begin(lake_relation_open(relid, &open_options), PENDING_INSERT);
		inserter = find_inserter(relid, user);
	}
	return inserter != NULL ? inserter : create_inserter(relid, user, snapshot);
}

void
inserter_release(Oid relid)
{
	const char *key = lake_relation_key(relid);
	PendingTable *table = key == NULL ? NULL : pending_find_key(key);

	while (table != NULL && table->inserters != NULL && table->inserters->refcount == 0)
	{
		Inserter   *inserter = table->inserters;

		table->inserters = inserter->next;
		MemoryContextDelete(inserter->context);
	}
}

bool
inserter_discard_row(const Inserter *inserter)
{
	int			category = ERRCODE_TO_CATEGORY(geterrcode());

	if (category != ERRCODE_DATA_EXCEPTION && category != ERRCODE_PROGRAM_LIMIT_EXCEEDED &&
		category != ERRCODE_FEATURE_NOT_SUPPORTED)
		return false;
	row_buffer_truncate(inserter->table->rows, inserter->table->extent.rows);
	return true;
}
