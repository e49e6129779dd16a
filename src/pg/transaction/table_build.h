/*
 * Building one table's updates on the latest version in its catalog.
 *
 * The current memory context must last until the commit ends.
 */
#ifndef LAKE_TABLE_BUILD_H
#define LAKE_TABLE_BUILD_H

#include "pg/transaction/catalog_commit.h"

/* The state of one table's commit, across all attempts */
typedef struct TableBuild
{
	PendingTable *table;
	EntryCommit *entry;
	const LakeRelation *base;	/* committed version that was read */
	List	   *steps;			/* LakeCommits in order; NIL if rows were only
								 * locked */
	int			built_count;	/* number of steps already built on base */
	List	   *versions;		/* their intermediate metadata files */
	const char *built_on;		/* base location of the last attempt, or NULL */
	CommitAttempt attempt;		/* result of the last step */
	const TableUpdates *updates;	/* of all steps, before they are stamped */
	bool		is_prepared;	/* has the entry received those? */
	bool		is_locked;		/* must base still be current at commit? */
	int			attempts;
	int64		time_ms;		/* the time of the transaction, once chosen */
	size_t		file_mark;		/* precedes the files that depend on base */
} TableBuild;

/*
 * Writes the remaining rows of commit->table, and initializes the other fields
 * except entry.  The caller must have zeroed them.
 */
extern void table_build_begin(TableBuild *commit);

/*
 * Builds and prepares the commits of all tables of the transaction on their entries' bases,
 * unless that has been done.  The files are not synced.  Raises 40001 on a conflict.
 */
extern void table_build_all(TableBuild *commits, int count);

/*
 * Waits until the time that table_build_all() has chosen for a brief transaction has come, so that
 * a time taken after COMMIT includes it.  Writing the files normally takes long enough.
 */
extern void table_build_await_time(void);

/*
 * Raises 40001 for a ConflictKind or ServerConflict, with reason as its
 * DETAIL.
 */
[[noreturn]] extern void table_build_throw_conflict(const EntryCommit *entry, int kind,
													const char *reason);

#endif							/* LAKE_TABLE_BUILD_H */
