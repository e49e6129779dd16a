/*
 * Per-table commit statistics, as shown by lake.stat_commits.
 */
#ifndef LAKE_COMMIT_STATS_H
#define LAKE_COMMIT_STATS_H

#include "nodes/pg_list.h"
#include "portability/instr_time.h"

#include "table/changes.h"

/* The counters of one lake table; valid until the session ends. */
typedef struct CommitStats CommitStats;

/* Extends ConflictKind with conflicts that the PostgreSQL layer detects. */
typedef enum ServerConflict
{
	SERVER_CONFLICT_SERIALIZABLE = CONFLICT_KINDS,
	SERVER_CONFLICT_LOCKED_ROWS,	/* table changed after FOR UPDATE */
	SERVER_CONFLICT_TABLE_LOCK, /* table changed before it was locked */
	SERVER_CONFLICT_RETRIES,	/* commit retries were exhausted */
	SERVER_CONFLICT_COLUMNS,	/* schema changed while rows were pending */
	SERVER_CONFLICT_KINDS
} ServerConflict;

typedef enum CommitCounter
{
	COMMIT_COMMITS,				/* successful commits */
	COMMIT_REBASES,				/* commits rebuilt on a newer version */
	COMMIT_CAS_LOSSES,			/* attempts lost to a concurrent commit */
	COMMIT_LOCK_WAIT_US,
	COMMIT_LOCK_WAIT_MAX_US,	/* longest single wait */
	COMMIT_RETRY_US,			/* time from failed attempt to end of retry */
	COMMIT_BYTES_REWRITTEN,		/* metadata bytes written by retries */
	COMMIT_COUNTERS
} CommitCounter;

/* Requests shared memory and a lock.  Called from shmem_request_hook. */
extern void commit_stats_request_memory(void);

/* Creates or attaches to the shared state.  Called from shmem_startup_hook. */
extern void commit_stats_attach_memory(void);

/*
 * Finds or creates the counters of the table with this LakeRelation.key.  ident
 * is its name in UTF-8, and is copied.  This can raise an error, so call it
 * while the commit is still allowed to fail.
 */
extern CommitStats *commit_stats_of(const char *table_key, const char *ident);

/* Adds count to a counter.  Cannot fail. */
extern void commit_stats_add(CommitStats *stats, CommitCounter counter,
							 uint64 count);

/* Counts a ConflictKind or ServerConflict.  Cannot fail. */
extern void commit_stats_conflict(CommitStats *stats, int kind);

/* Records a wait for a catalog entry or table lock that began at *since. */
extern void commit_stats_waited(CommitStats *stats, const instr_time * since);

/* Returns the microseconds elapsed since the given time. */
extern uint64 commit_stats_microseconds(const instr_time * since);

/*
 * Size of a stored table name, including the NUL; longer ones are truncated.
 */
#define COMMIT_STATS_IDENT_BYTES	512

/* A copy of one table's counters. */
typedef struct CommitStatsRow
{
	uint64		table;			/* see commit_stats_table */
	bool		is_others;		/* overflow entry, which has no ident? */
	bool		is_zero;		/* are all counters zero? */
	char		ident[COMMIT_STATS_IDENT_BYTES];
	uint64		counters[COMMIT_COUNTERS];
	uint64		conflicts[SERVER_CONFLICT_KINDS];
} CommitStatsRow;

/*
 * Returns a CommitStatsRow for each tracked table of this database, and for
 * the overflow entry if there is one, in the current memory context.
 */
extern List *commit_stats_list(void);

/* Are the counters cluster-wide, rather than local to this session? */
extern bool commit_stats_are_shared(void);

/* Returns the static name of a ConflictKind or ServerConflict. */
extern const char *commit_stats_conflict_name(int kind);

/* Returns the hash of a LakeRelation.key that identifies its counters. */
extern uint64 commit_stats_table(const char *key);

#endif							/* LAKE_COMMIT_STATS_H */
