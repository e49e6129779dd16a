/*
 * Validating the rows that enter a branch without passing through the executor.
 */
#ifndef LAKE_BRANCH_CHECK_H
#define LAKE_BRANCH_CHECK_H

#include "pg/relation/relation.h"

/* How the rows arrive */
typedef enum BranchEntry
{
	ENTRY_SNAPSHOT,				/* the branch takes on a snapshot as a whole */
	ENTRY_PICKED_FILES,			/* it gains the files of a commit */
	ENTRY_COPIED_ROWS,			/* it gains copies of deleted rows */
	ENTRY_UPDATED_ROWS,			/* likewise, but it gains no key */
	ENTRY_INSERTED_ROWS,		/* the executor has checked all but their key */
	ENTRY_NEW_SNAPSHOT,			/* it takes on a snapshot of a REST client */
	ENTRY_NEW_FILES				/* it gains files from outside the table */
} BranchEntry;

/*
 * Validates the last commit of the transaction's chain, which has given a branch rows of the
 * snapshot source_id, or -1 for new rows.  "relation" is the table as it was before.  A format
 * that stages its rows has no chain, so call this before copying the snapshot's rows.
 *
 * Raises 23502, 23505, 23514, 428C9 or a type's own error for an invalid row, and 55000 if the
 * snapshot's schema does not fit.  May add a commit that makes lake columns optional.
 */
extern void branch_check(const LakeRelation *relation, const char *branch, BranchEntry entry,
						 int64 source_id);

/*
 * Checks the files that a REST client's snapshot adds to its parent against the current schema.
 * Publishing the snapshot later trusts its schema id.  Raises errors like branch_check().
 */
extern void branch_check_staged(const LakeRelation *relation, const LakeSnapshot *snapshot);

/* Does branch_check() validate the rows when this branch is set to a snapshot? */
extern bool branch_needs_valid_rows(const LakeRelation *relation, const char *branch);

/*
 * Raises 42501 if branch_check() could run the owner's code as the current user.  Call it first
 * in commands that need only MAINTAIN, which never has that effect on a heap table.
 */
extern void branch_check_maintainer(const LakeRelation *relation, const char *branch);

#endif							/* LAKE_BRANCH_CHECK_H */
