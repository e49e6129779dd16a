/*
 * Locking the rows of a table that has a primary key.
 *
 * Applications expect the second writer of a row to wait and then to see the first one's
 * change.  A heap table locks each row as it reaches it, and rechecks its newest version.
 * Our rows have no link to their next version, so a statement takes its locks before it
 * runs, and then gets a new snapshot; see statement_start.c.
 *
 * Invariants:
 *
 * 1. A lock names a key, since updates and compactions change a row's position.
 *
 * 2. A statement locks every row that matches its pushed-down quals.  If those do not spell
 * out the keys, a scan finds them.
 *
 * 3. It takes the table lock instead if it has no such quals or too many rows, or if changes
 * to different rows of a file would conflict anyway.  The holders of key locks have that
 * lock in a weak mode.
 *
 * 4. INSERT locks only keys, and a bulk load nothing, so loads never wait for each other or
 * for a bulk UPDATE.  pending_keys.c finds the duplicates that this lets through.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"

#include "base/hash.h"
#include "base/sort.h"
#include "io/cache_access.h"
#include "pg/config/guc.h"
#include "pg/pending/pending_keys.h"
#include "pg/relation/relation_reader.h"
#include "pg/transaction/key_lock.h"
#include "pg/transaction/lock_wait.h"
#include "pg/transaction/row_lock.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

static const RowLockMode for_write = {KEY_LOCK_WRITE};

bool
row_lock_applies(const LakeRelation *relation)
{
	return primary_key_exists(relation) &&
		lake_write_lock == WRITE_LOCK_KEY && key_lock_is_available() &&
		relation->branch != NULL && catalog_has(relation->catalog, CATALOG_CAN_COMMIT);
}

[[noreturn]] static void
throw_unavailable(const LakeRelation *relation)
{
	ereport(ERROR,
			errcode(ERRCODE_LOCK_NOT_AVAILABLE),
			errmsg("could not obtain lock on row in relation \"%s\"", relation->name));
}

/* ---- keys ---- */

static int
compare_hashes(const void *a, const void *b)
{
	uint64		left = *(const uint64 *) a;
	uint64		right = *(const uint64 *) b;

	return (left > right) - (left < right);
}

/*
 * Returns the keys' palloc'd hashes in an order that all sessions share, so that statements cannot
 * deadlock.  They also depend on the database, the table and the branch.
 */
static uint64 *
hash_keys(const LakeRelation *relation, const UniqueKeys *keys)
{
	uint32		count = key_set_count(keys->encoded);
	uint64		seed = hash_xxh64(relation->key, strlen(relation->key),
								  hash_xxh64(relation->branch, strlen(relation->branch),
											 MyDatabaseId));
	uint64	   *hashes = palloc_array(uint64, count);

	for (uint32 i = 0; i < count; i++)
	{
		LakeBytes	key = key_set_get(keys->encoded, i);

		hashes[i] = hash_xxh64(key.data, key.len, seed);
	}
	lake_sort(hashes, count, sizeof *hashes, compare_hashes);
	return hashes;
}

/*
 * Locks keys, and returns false if there is no room for them all.  With nowait, raises 55P03 if one
 * is busy.
 */
static bool
lock_keys(const LakeRelation *relation, const UniqueKeys *keys, RowLockMode mode)
{
	uint64	   *hashes = hash_keys(relation, keys);
	KeyLockResult result = KEY_LOCK_GRANTED;

	for (uint32 i = 0; i < key_set_count(keys->encoded) && result == KEY_LOCK_GRANTED; i++)
		result = key_lock_acquire(hashes[i], mode.strength, mode.nowait);
	if (result == KEY_LOCK_BUSY)
		throw_unavailable(relation);
	pfree(hashes);
	return result == KEY_LOCK_GRANTED;
}

void
row_lock_await_writers(const LakeRelation *relation, const UniqueKeys *keys)
{
	LOCKTAG		tag;
	uint64	   *hashes;

	if (!row_lock_applies(relation))
		return;
	tag = lock_tag(relation->key, LAKE_LOCK_TABLE);
	(void) lock_wait_advisory(relation, LAKE_LOCK_TABLE, RowShareLock, false,
							  relation_commit_stats(relation));
	LockRelease(&tag, RowShareLock, false);
	hashes = hash_keys(relation, keys);
	for (uint32 i = 0; i < key_set_count(keys->encoded); i++)
		key_lock_await_writer(hashes[i]);
	pfree(hashes);
}

void
row_lock_new_keys(const LakeRelation *relation, const UniqueKeys *keys)
{
	if (row_lock_applies(relation) && keys != NULL &&
		key_set_count(keys->encoded) <= key_lock_room())
		(void) lock_keys(relation, keys, for_write);
}

/* ---- the table ---- */

/*
 * Takes the table lock in a mode that conflicts with key locks.
 *
 * Two transactions that hold key locks would deadlock if both waited for the table, even with no
 * row in common.  So only the first of them waits, and the second goes on without the lock.
 */
static void
lock_table(const LakeRelation *relation, RowLockMode mode)
{
	LOCKTAG		tag = lock_tag(relation->key, LAKE_LOCK_TABLE);
	LOCKMODE	wanted = mode.strength == KEY_LOCK_SHARE ? ShareLock : ExclusiveLock;
	bool		holds_keys = compat_holds_lock(&tag, RowExclusiveLock) ||
		compat_holds_lock(&tag, RowShareLock);

	if (!mode.nowait && holds_keys &&
		!lock_wait_advisory(relation, LAKE_LOCK_UPGRADE, ExclusiveLock, true, NULL))
		return;
	if (!lock_wait_advisory(relation, LAKE_LOCK_TABLE, wanted, mode.nowait,
							relation_commit_stats(relation)))
		throw_unavailable(relation);
}

/*
 * Can concurrent changes to different rows of one file both commit?  Deriving the options would be
 * a large part of a statement that changes one row, so those of the transaction's log are reused.
 */
static bool
conflicts_by_row(const LakeRelation *relation)
{
	const PendingTable *log = pending_find(relation);
	const LakeTable *table = relation->table;

	if (log != NULL && pending_write_options(log) != NULL &&
		strcmp(log->relation->table->metadata_location, table->metadata_location) == 0)
		return pending_write_options(log)->conflicts_by_row;
	return table->format->write_options(lake_current_arena(), table)->conflicts_by_row;
}

/*
 * Locks keys, together with the table in a weak mode, and returns true.  If keys is NULL or they do
 * not fit, takes the table lock instead and returns false.
 */
static bool
lock_keys_or_table(const LakeRelation *relation, const UniqueKeys *keys, RowLockMode mode)
{
	if (keys != NULL && key_set_count(keys->encoded) <= KEY_LOCK_LIMIT)
	{
		LOCKMODE	weak = mode.strength == KEY_LOCK_SHARE ? RowShareLock : RowExclusiveLock;

		if (!lock_wait_advisory(relation, LAKE_LOCK_TABLE, weak, mode.nowait,
								relation_commit_stats(relation)))
			throw_unavailable(relation);
		if (lock_keys(relation, keys, mode))
			return true;
	}
	lock_table(relation, mode);
	return false;
}

void
row_lock_keys(const LakeRelation *relation, const UniqueKeys *keys)
{
	if (row_lock_applies(relation))
		(void) lock_keys_or_table(relation, conflicts_by_row(relation) ? keys : NULL, for_write);
}

/* ---- the rows of a statement ---- */

/* Returns a term of a normalized filter that lists the values of a field, or NULL. */
static const Predicate *
find_values(const Predicate *filter, const LakeField *field)
{
	const Predicate *term = NULL;

	if (filter->op == PREDICATE_EQ || filter->op == PREDICATE_IN)
		return filter->field_id == field->id ? filter : NULL;
	for (int i = 0; filter->op == PREDICATE_AND && term == NULL && i < filter->child_count; i++)
		term = find_values(filter->children[i], field);
	return term;
}

/*
 * Returns a palloc'd copy of a list of char(n) values without the padded ones.  A lookup lists
 * every padding, but we store none, and a lock for each would soon force the table lock.
 */
static const Predicate *
without_padded(const Predicate *term)
{
	Predicate  *copy = palloc(sizeof *copy);

	*copy = *term;
	copy->values = palloc_array(LakeValue, term->value_count);
	copy->value_count = 0;
	for (int i = 0; i < term->value_count; i++)
	{
		LakeBytes	string = term->values[i].bytes;

		if (string.len == 0 || string.data[string.len - 1] != ' ')
			copy->values[copy->value_count++] = term->values[i];
	}
	return copy;
}

/* Returns the keys that a filter spells out, or NULL if it does not or they are too many. */
static UniqueKeys *
named_keys(const PrimaryKey *primary_key, const Predicate *filter)
{
	KeyFields	key = primary_key->key;
	const Predicate **terms = palloc(key.count * sizeof *terms);
	LakeValue  *values = palloc_array(LakeValue, key.count);
	UniqueKeys *keys;
	int64		count = 1;

	for (int i = 0; i < key.count; i++)
	{
		AttrNumber	attnum = list_nth_int(primary_key->attnums, i);

		terms[i] = find_values(filter, key.fields[i]);
		if (terms[i] == NULL)
			return NULL;
		if (getBaseType(primary_key->relation->columns[attnum - 1].type_oid) == BPCHAROID)
			terms[i] = without_padded(terms[i]);
		count *= terms[i]->value_count;
		if (count > KEY_LOCK_LIMIT)
			return NULL;
	}
	keys = unique_keys_create(lake_current_arena(), key);
	for (int64 number = 0; number < count; number++)
	{
		int64		rest = number;

		for (int i = 0; i < key.count; i++)
		{
			values[i] = terms[i]->values[rest % terms[i]->value_count];
			rest /= terms[i]->value_count;
		}
		(void) unique_keys_add(keys, values);
	}
	return keys;
}

const Predicate *
row_lock_named_keys(const LakeRelation *relation, const Predicate *filter)
{
	UniqueKeys *keys = filter == NULL ? NULL : named_keys(primary_key_of(relation), filter);

	return keys == NULL ? NULL : unique_keys_filter(keys, lake_current_arena());
}

/*
 * Returns the keys of the rows that match a filter, or NULL if they are too many.  Our
 * pending rows need no lock, since nobody else sees them.
 */
static UniqueKeys *
matching_keys(const LakeRelation *relation, KeyFields key, const Predicate *filter)
{
	UniqueKeys *keys = unique_keys_create(lake_current_arena(), key);
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake locked keys");
	TaskReaderOptions options = relation_reader_options(relation, key.fields, key.count, filter);
	RowSources	sources = {.arena = arena};
	KeyReader  *reader;

	pending_committed_sources(&sources, NULL, relation, filter);
	reader = key_reader_create(arena, &options, key.count, &sources);
	while (keys != NULL && key_reader_next(reader))
	{
		(void) unique_keys_add(keys, reader->values);
		if (unique_keys_are_full(keys) || key_set_count(keys->encoded) > KEY_LOCK_LIMIT)
			keys = NULL;
	}
	lake_arena_destroy(arena);
	return keys;
}

/* Returns the modes in which the transaction holds the table lock. */
static LOCKMASK
held_modes(const LakeRelation *relation)
{
	LOCKTAG		tag = lock_tag(relation->key, LAKE_LOCK_TABLE);
	LOCKMASK	modes = 0;

	for (LOCKMODE mode = RowShareLock; mode <= ExclusiveLock; mode++)
		modes |= compat_holds_lock(&tag, mode) ? LOCKBIT_ON(mode) : 0;
	return modes;
}

bool
row_lock_matching(const LakeRelation *relation, const Predicate **filter, RowLockMode mode)
{
	const PrimaryKey *key = primary_key_of(relation);
	bool		by_key = *filter != NULL && conflicts_by_row(relation);
	UniqueKeys *keys = by_key ? named_keys(key, *filter) : NULL;
	bool		searches = by_key && keys == NULL;
	LOCKMASK	modes = held_modes(relation);
	int			room = key_lock_room();

	cache_access_finish(relation->store);
	if (searches)
		keys = matching_keys(relation, key->key, *filter);
	if (lock_keys_or_table(relation, keys, mode) && searches)
		*filter = unique_keys_filter(keys, lake_current_arena());
	return key_lock_room() != room || held_modes(relation) != modes;
}

/* ---- several tables ---- */

#define MAX_LOCK_ATTEMPTS 10

typedef struct TableLocks
{
	List	   *relations;
	int			awaited;		/* an index into that list */
} TableLocks;

/*
 * lake_try callback: locks the tables of a TableLocks in order.  Once it holds the first, it waits
 * for the others for half of deadlock_timeout, so that it gives up before a writer that it blocks
 * would look for a deadlock.
 */
static void
try_lock_tables(void *arg)
{
	TableLocks *locks = arg;
	int			level = NewGUCNestLevel();
	TimestampTz end;

	locks->awaited = 0;
	lock_table(linitial(locks->relations), for_write);
	end = TimestampTzPlusMilliseconds(GetCurrentTimestamp(), DeadlockTimeout / 2);
	while (++locks->awaited < list_length(locks->relations))
	{
		long		left = TimestampDifferenceMilliseconds(GetCurrentTimestamp(), end);

		setting_override("lock_timeout", psprintf("%ld", left + 1));
		lock_table(list_nth(locks->relations, locks->awaited), for_write);
		CHECK_FOR_INTERRUPTS();
	}
	AtEOXact_GUC(true, level);
}

/*
 * Tries several orders.  No fixed order is safe, because applications write their tables in any.
 * So a table that we cannot get comes first in the next attempt, until we have found their order.
 */
void
row_lock_tables(List *relations)
{
	TableLocks	locks = {NIL};

	foreach_ptr(LakeRelation, relation, relations)
	{
		if (row_lock_applies(relation))
			locks.relations = lappend(locks.relations, relation);
	}
	for (int i = 0; i < MAX_LOCK_ATTEMPTS && list_length(locks.relations) > 1; i++)
	{
		ErrorData  *error = lake_try_all(try_lock_tables, &locks);
		void	   *busy;

		if (error == NULL)
			return;
		if (error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE || locks.awaited == 0)
			ReThrowError(error);
		busy = list_nth(locks.relations, locks.awaited);
		locks.relations = lcons(busy, list_delete_nth_cell(locks.relations, locks.awaited));
	}
	foreach_ptr(const LakeRelation, relation, locks.relations)
	{
		if (relation == linitial(locks.relations))
			lock_table(relation, for_write);
		else
			(void) lock_wait_advisory(relation, LAKE_LOCK_TABLE, ExclusiveLock, true, NULL);
	}
}
