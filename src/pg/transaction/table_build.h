/*
 * Building one table's updates on the latest version in its catalog.
 *
 * The current memory context must last until the commit ends.
 */
#ifndef LAKE_TABLE_BUILD_H
#define LAKE_TABLE_BUILD_H

#include "pg/transaction/catalog_commit.h"

typedef struct TableBuild
{
	PendingTable *table;
	EntryCommit *entry;
	const LakeRelation *base;	/* what others see of it, as it was read */
	List	   *steps;			/* LakeCommit, each on the former; NIL: rows
								 * were locked, nothing has changed */
	int			made_count;		/* steps that have been built on the base */
	List	   *versions;		/* metadata files that they have made */
	const char *built_on;		/* metadata location; NULL: not built yet */
	const char *settled_on;		/* the same, of what leftovers agree with */
	CommitAttempt attempt;		/* of the last step */
	bool		is_locked;		/* the base must be the newest */
	int			tries;
} TableBuild;

/* Write the table's remaining rows, and fill a TableBuild that has only a table. */
extern void table_build_begin(TableBuild *commit);

/*
 * Build and prepare the entry's commit on its base, unless that has been done.
 * The files are not synced.  Raises 40001 on a conflict.
 */
extern void table_build_attempt(TableBuild *commit);

/* Take files that the prepared version needs off the deletion queue. */
extern void table_build_recheck_files(TableBuild *commit);

/* Raise 40001 for a ConflictKind or ServerConflict, with reason as its DETAIL. */
extern _Noreturn void table_build_throw_conflict(const EntryCommit *entry, int kind,
												 const char *reason);

#endif							/* LAKE_TABLE_BUILD_H */
