/*
 * Enforcing the unique indexes of a transparent table against its cold rows.
 *
 * 1. A key is checked after its insertion into the index, under the latest snapshot.  If a row with
 * that key was being evicted or recalled, the index has made the statement wait for that.
 *
 * 2. The summary excludes nearly all keys, so that inserts do not need the lake.  For the others,
 * the index itself decides whether a cold row would collide.
 *
 * 3. The server does not tell whether a key is deferred.  One that may be is checked at commit, or
 * by SET CONSTRAINTS ALL IMMEDIATE.
 *
 * A new row with the key and the time of a cold row hides that from the scan here, because it has
 * been queued.  late_rows.c finds those.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/xact.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/datum.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "pg/mirror/cold/cold_version.h"
#include "pg/mirror/cold/key_summary.h"
#include "pg/mirror/cold/pending_check.h"
#include "pg/mirror/tiering/hot_table.h"
#include "pg/mirror/tiering/row_recall.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/key_rows.h"
#include "pg/mirror/transparent/new_keys.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

typedef struct NewKey
{
	KeyRow		row;
	uint64		fingerprint;
} NewKey;

/* The new keys of one index */
typedef struct IndexKeys
{
	const ColdKey *key;
	List	   *rows;			/* NewKeys */
} IndexKeys;

/* The new keys of the leaf batch.object */
typedef struct LeafKeys
{
	PendingCheck batch;
	Oid			source;
	List	   *indexes;		/* IndexKeys */
} LeafKeys;

/* ---- the check ---- */

typedef struct Search
{
	HotTable   *table;
	Oid			leaf;
	Oid			index;
	bool		is_outdated;
} Search;

/* OldRowCallback: raises 23505 if a row is cold and collides.  arg is the Search. */
static void
check_row(Datum row, void *arg)
{
	Search	   *search = arg;
	TransactionId holder;
	RowPlace	place;

	ExecStoreHeapTupleDatum(row, hot_table_slot(search->table));
	if (!hot_table_route_to(search->table, search->leaf))
		return;
	place = hot_table_find(search->table, &holder);
	search->is_outdated |= place == ROW_HAS_MOVED;
	if (place == ROW_IS_COLD || place == ROW_IS_BUSY)
		hot_table_check_index(search->table, search->index);
}

/* Might a row have become cold since a snapshot, which does not see it among the old ones? */
static bool
has_new_cold_rows(const Mirror *mirror, Snapshot snapshot)
{
	TieringState before = mirror_state_read(mirror->target, snapshot).tiering;
	TieringState now = mirror_state_read(mirror->target, NULL).tiering;

	return before.refresh != now.refresh || before.boundary != now.boundary ||
		cold_version_has_changed(mirror->target, snapshot);
}

/*
 * Looks for cold rows that collide with some keys, and returns false if one has moved meanwhile.  A
 * transaction with a single snapshot cannot read a later version of the lake table.
 */
static bool
search_lake(const Mirror *mirror, Oid leaf, const ColdKey *key, const List *rows)
{
	Search		search = {.leaf = leaf, .index = key->index};

	PushCopiedSnapshot(GetTransactionSnapshot());
	search.table = hot_table_open(mirror, GetActiveSnapshot());
	key_rows_visit(mirror, key, rows, check_row, &search);
	hot_table_close(search.table);
	if (IsolationUsesXactSnapshot() &&
		(search.is_outdated || has_new_cold_rows(mirror, GetActiveSnapshot())))
		row_recall_throw_outdated();
	PopActiveSnapshot();
	return !search.is_outdated;
}

/* Does a leaf still have a key?  DDL can precede the check of a deferrable one. */
static bool
still_exists(const ColdKey *key, Oid source, Oid leaf)
{
	if (!relation_exists(leaf))
		return false;
	foreach_ptr(const ColdKey, current, cold_keys_of(source, leaf))
	{
		if (current->index == key->index)
			return true;
	}
	return false;
}

static void
check_index(const Mirror *mirror, Oid leaf, const KeySummary *summary, const IndexKeys *index)
{
	const ColdKey *key = index->key;
	List	   *doubtful = NIL;

	foreach_ptr(NewKey, added, index->rows)
	{
		KeyRange	range = cold_key_range(key, added->row.values, added->row.nulls);

		CHECK_FOR_INTERRUPTS();
		if (cold_key_has_positions(key) && !key_summary_may_overlap(summary, key->signature, range))
			continue;
		if (key_summary_may_have(summary, key->signature, added->fingerprint))
			doubtful = lappend(doubtful, &added->row);
	}
	if (doubtful == NIL || !mirror_has_cold_rows(mirror) ||
		!still_exists(key, mirror->source, leaf))
		return;

	/* The same statement may have deleted the cold row. */
	CommandCounterIncrement();
	while (!search_lake(mirror, leaf, key, doubtful))
		CHECK_FOR_INTERRUPTS();
}

/* CheckFunction: raises 23505 if a cold row has one of the LeafKeys. */
static void
check_keys(PendingCheck *batch)
{
	const LeafKeys *keys = (const LeafKeys *) batch;
	const Mirror *mirror = transparent_mirror(keys->source);
	Snapshot	latest;
	KeySummary	summary;

	if (mirror == NULL)
		return;
	latest = RegisterSnapshot(GetLatestSnapshot());
	summary = key_summary_open(mirror->target, latest);
	foreach_ptr(const IndexKeys, index, keys->indexes)
		check_index(mirror, batch->object, &summary, index);
	UnregisterSnapshot(latest);
}

/* ---- collecting keys ---- */

/* Has an UPDATE changed a column that a key depends on? */
static bool
changes_key(const ColdKey *key, TupleTableSlot *old, TupleTableSlot *row)
{
	for (int i = -1; (i = bms_next_member(key->columns, i)) >= 0;)
	{
		AttrNumber	attnum = i + FirstLowInvalidHeapAttributeNumber;
		Form_pg_attribute column;
		bool		was_null;
		bool		is_null;
		Datum		before;
		Datum		after;

		if (attnum <= 0)
			return true;
		column = TupleDescAttr(row->tts_tupleDescriptor, attnum - 1);
		before = slot_getattr(old, attnum, &was_null);
		after = slot_getattr(row, attnum, &is_null);
		if (was_null != is_null ||
			(!is_null && !datum_image_eq(before, after, column->attbyval, column->attlen)))
			return true;
	}
	return false;
}

static LeafKeys *
batch_for(Oid source, Oid leaf, bool is_deferred)
{
	LeafKeys   *keys = pending_check_find(check_keys, leaf, is_deferred);

	if (keys == NULL)
	{
		keys = pending_check_begin(check_keys, leaf, is_deferred, sizeof *keys);
		keys->source = source;
	}
	return keys;
}

/* Returns the list for a key in a batch, whose memory context is the current one. */
static IndexKeys *
index_keys(LeafKeys *keys, const ColdKey *key)
{
	IndexKeys  *added;

	foreach_ptr(IndexKeys, index, keys->indexes)
	{
		if (index->key == key)
			return index;
	}
	added = palloc0(sizeof *added);
	added->key = key;
	keys->indexes = lappend(keys->indexes, added);
	return added;
}

/* Returns a copy of a key's values that does not depend on the row or on its TOAST table. */
static NewKey *
copy_key(const ColdKey *key, const KeyValues *values, uint64 fingerprint)
{
	int			count = list_length(key->parts);
	NewKey	   *copy = palloc(sizeof *copy + count * (sizeof(Datum) + sizeof(bool)));

	copy->fingerprint = fingerprint;
	copy->row.values = (Datum *) (copy + 1);
	copy->row.nulls = (bool *) (copy->row.values + count);
	foreach_ptr(const KeyPart, part, key->parts)
	{
		int			i = foreach_current_index(part);

		copy->row.nulls[i] = values->nulls[i];
		if (values->nulls[i])
			continue;
		copy->row.values[i] = part->length == -1 ?
			PointerGetDatum(PG_DETOAST_DATUM_COPY(values->values[i])) :
			datumCopy(values->values[i], part->is_by_value, part->length);
	}
	return copy;
}

static bool
may_be_deferred(const ColdKey *key)
{
	return key->is_initially_deferred || (key->is_deferrable && pending_check_has_deferred());
}

static void
add_key(Oid source, Oid leaf, const ColdKey *key, const KeyValues *values)
{
	uint64		fingerprint = cold_key_fingerprint(key, values);
	LeafKeys   *keys = batch_for(source, leaf, may_be_deferred(key));
	MemoryContext caller = MemoryContextSwitchTo(keys->batch.context);
	IndexKeys  *index = index_keys(keys, key);

	index->rows = lappend(index->rows, copy_key(key, values, fingerprint));
	MemoryContextSwitchTo(caller);
	pending_check_limit(&keys->batch);
}

void
new_keys_add(Oid source, Oid leaf, TupleTableSlot *old, TupleTableSlot *row)
{
	foreach_ptr(const ColdKey, key, cold_keys_of(source, leaf))
	{
		KeyValues	values;

		if (!OidIsValid(key->index) || (old != NULL && !changes_key(key, old, row)))
			continue;
		if (cold_key_read(key, row, &values))
			add_key(source, leaf, key, &values);
	}
}
