/*
 * Per-table commit statistics, as shown by lake.stat_commits.
 *
 * If the library is in shared_preload_libraries, the counters are kept in a
 * cluster-wide shared hash table; otherwise they are local to the session.
 * The shared table has a fixed size and its entries are never freed.  Once it
 * is full, further tables share an overflow entry, so totals remain correct.
 *
 * Callers look up an entry while the commit is still allowed to fail.
 * Updating it takes only atomic operations, which cannot fail and need no
 * lock.
 */
#include "postgres.h"

#include "common/hashfn.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/lwlock.h"
#include "storage/shmem.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"

#include "pg/stats/commit_stats.h"

#include "pg/util/compat.h"

/* Capacity of the shared hash table. */
#define MAX_SHARED_TABLES	1000

#define TRANCHE_NAME		"lakefdw commit counters"

/* A lake table's key is unique only within one database. */
typedef struct StatsKey
{
	uint64		table;			/* hash of the lake table's key */
	Oid			database;
	uint32		padding;
} StatsKey;

struct CommitStats
{
	StatsKey	key;			/* hash key; must be first */
	char		ident[COMMIT_STATS_IDENT_BYTES];
	pg_atomic_uint64 counters[COMMIT_COUNTERS];
	pg_atomic_uint64 conflicts[SERVER_CONFLICT_KINDS];
};

typedef struct SharedStats
{
	LWLock	   *lock;			/* protects the hash table, not the counters */
	CommitStats others;			/* overflow entry */
} SharedStats;

static const char *const conflict_names[SERVER_CONFLICT_KINDS] = {
	[CONFLICT_NONE] = "none",
	[CONFLICT_ADDED_ROWS] = "added_rows",
	[CONFLICT_REMOVED_FILE] = "removed_file",
	[CONFLICT_DELETED_ROWS] = "deleted_rows",
	[CONFLICT_HISTORY] = "history",
	[CONFLICT_TABLE] = "table",
	[SERVER_CONFLICT_SERIALIZABLE] = "serializable",
	[SERVER_CONFLICT_LOCKED_ROWS] = "locked_rows",
	[SERVER_CONFLICT_TABLE_LOCK] = "table_lock",
	[SERVER_CONFLICT_RETRIES] = "retries",
	[SERVER_CONFLICT_COLUMNS] = "columns",
};

static SharedStats *shared = NULL;
static HTAB * entries = NULL;	/* StatsKey -> CommitStats, or NULL */

/* ---- shared memory ---- */

void
commit_stats_request_memory(void)
{
	RequestAddinShmemSpace(MAXALIGN(sizeof(SharedStats)) +
						   hash_estimate_size(MAX_SHARED_TABLES,
											  sizeof(CommitStats)));
	RequestNamedLWLockTranche(TRANCHE_NAME, 1);
}

static void
clear_counters(CommitStats *stats)
{
	for (int i = 0; i < COMMIT_COUNTERS; i++)
		pg_atomic_init_u64(&stats->counters[i], 0);
	for (int i = 0; i < SERVER_CONFLICT_KINDS; i++)
		pg_atomic_init_u64(&stats->conflicts[i], 0);
}

void
commit_stats_attach_memory(void)
{
	HASHCTL		control = {
		.keysize = sizeof(StatsKey),
		.entrysize = sizeof(CommitStats)
	};
	bool		found;

	LWLockAcquire(AddinShmemInitLock, LW_EXCLUSIVE);
	shared = ShmemInitStruct("lakefdw commit counters", sizeof *shared,
							 &found);
	if (!found)
	{
		memset(shared, 0, sizeof *shared);
		shared->lock = &GetNamedLWLockTranche(TRANCHE_NAME)->lock;
		clear_counters(&shared->others);
	}
	entries = compat_shared_hash("lakefdw commit counters by table",
								 MAX_SHARED_TABLES, &control,
								 HASH_ELEM | HASH_BLOBS | HASH_FIXED_SIZE);
	LWLockRelease(AddinShmemInitLock);
}

/* ---- hash table entries ---- */

/* Locks the hash table if it is shared. */
static void
lock_entries(LWLockMode mode)
{
	if (shared != NULL)
		LWLockAcquire(shared->lock, mode);
}

static void
unlock_entries(void)
{
	if (shared != NULL)
		LWLockRelease(shared->lock);
}

/* Creates the session-local hash table used without preloading. */
static void
create_local_entries(void)
{
	HASHCTL		control = {
		.keysize = sizeof(StatsKey),
		.entrysize = sizeof(CommitStats),
		.hcxt = TopMemoryContext
	};

	entries = hash_create("lakefdw commit counters", 64, &control,
						  HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
}

uint64
commit_stats_table(const char *key)
{
	return DatumGetUInt64(hash_any_extended((const unsigned char *) key,
											strlen(key), 0));
}

/* Stores the table's name, truncated at a character boundary. */
static void
set_ident(CommitStats *stats, const char *ident)
{
	int			len = strlen(ident);

	if (len >= COMMIT_STATS_IDENT_BYTES)
		len = pg_encoding_mbcliplen(PG_UTF8, ident, len,
									COMMIT_STATS_IDENT_BYTES - 1);
	memcpy(stats->ident, ident, len);
	stats->ident[len] = '\0';
}

CommitStats *
commit_stats_of(const char *table_key, const char *ident)
{
	StatsKey	key = {commit_stats_table(table_key), MyDatabaseId, 0};
	CommitStats *stats;
	bool		found;

	if (entries == NULL)
		create_local_entries();
	lock_entries(LW_SHARED);
	stats = hash_search(entries, &key, HASH_FIND, NULL);
	unlock_entries();
	if (stats != NULL)
		return stats;
	lock_entries(LW_EXCLUSIVE);
	stats = hash_search(entries, &key,
						shared == NULL ? HASH_ENTER : HASH_ENTER_NULL, &found);
	if (stats != NULL && !found)
	{
		set_ident(stats, ident);
		clear_counters(stats);
	}
	unlock_entries();
	return stats == NULL ? &shared->others : stats;
}

/* ---- counting ---- */

void
commit_stats_add(CommitStats *stats, CommitCounter counter, uint64 count)
{
	pg_atomic_fetch_add_u64(&stats->counters[counter], count);
}

void
commit_stats_conflict(CommitStats *stats, int kind)
{
	pg_atomic_fetch_add_u64(&stats->conflicts[kind], 1);
}

uint64
commit_stats_microseconds(const instr_time * since)
{
	instr_time	now;

	INSTR_TIME_SET_CURRENT(now);
	INSTR_TIME_SUBTRACT(now, *since);
	return INSTR_TIME_GET_MICROSEC(now);
}

void
commit_stats_waited(CommitStats *stats, const instr_time * since)
{
	uint64		us = commit_stats_microseconds(since);
	pg_atomic_uint64 *longest = &stats->counters[COMMIT_LOCK_WAIT_MAX_US];
	uint64		previous = pg_atomic_read_u64(longest);

	commit_stats_add(stats, COMMIT_LOCK_WAIT_US, us);
	/* A failed exchange stores the current value in "previous". */
	while (us > previous &&
		   !pg_atomic_compare_exchange_u64(longest, &previous, us))
		;
}

/* ---- reporting ---- */

bool
commit_stats_are_shared(void)
{
	return shared != NULL;
}

const char *
commit_stats_conflict_name(int kind)
{
	return conflict_names[kind];
}

/* Returns a palloc'd copy of an entry's current values. */
static CommitStatsRow *
make_row(const CommitStats *stats)
{
	CommitStatsRow *row = palloc(sizeof *row);

	row->table = stats->key.table;
	row->is_others = shared != NULL && stats == &shared->others;
	memcpy(row->ident, stats->ident, sizeof row->ident);
	row->is_zero = true;
	for (int i = 0; i < COMMIT_COUNTERS; i++)
	{
		row->counters[i] =
			pg_atomic_read_u64((pg_atomic_uint64 *) & stats->counters[i]);
		row->is_zero &= row->counters[i] == 0;
	}
	for (int i = 0; i < SERVER_CONFLICT_KINDS; i++)
	{
		row->conflicts[i] =
			pg_atomic_read_u64((pg_atomic_uint64 *) & stats->conflicts[i]);
		row->is_zero &= row->conflicts[i] == 0;
	}
	return row;
}

List *
commit_stats_list(void)
{
	List	   *rows = NIL;
	HASH_SEQ_STATUS scan;
	CommitStats *stats;

	if (entries == NULL)
		return NIL;
	lock_entries(LW_SHARED);
	hash_seq_init(&scan, entries);
	while ((stats = hash_seq_search(&scan)) != NULL)
	{
		if (stats->key.database == MyDatabaseId)
			rows = lappend(rows, make_row(stats));
	}
	unlock_entries();
	if (shared != NULL)
		rows = lappend(rows, make_row(&shared->others));
	return rows;
}
