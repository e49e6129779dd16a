/*
 * Determining the outcome of a commit from the table's history.
 */
#ifndef LAKE_COMMIT_OUTCOME_H
#define LAKE_COMMIT_OUTCOME_H

#include "table/format.h"

typedef enum CommitOutcome
{
	OUTCOME_COMMITTED,
	OUTCOME_FAILED,				/* not applied, and the table conflicts with
								 * it */
	OUTCOME_PENDING,			/* not applied, but a late request could be */
	OUTCOME_UNKNOWN				/* the history that would tell is gone */
} CommitOutcome;

/*
 * Searches head, and the versions between it and the metadata file
 * base_location, for the commit that evidence describes (see
 * TableFormat.commit_evidence).  own_file is NULL, or the metadata file that the commit
 * has tried to put in the place of its base; no other commit may have used that name.
 *
 * The caller must check that head is still the same table.  arena is used for temporary
 * memory.  Throws the store's errors.
 */
extern CommitOutcome commit_outcome_find(LakeArena *arena, ObjectStore *store,
										 const LakeTable *head, const char *base_location,
										 const char *own_file, const char *evidence);

#endif							/* LAKE_COMMIT_OUTCOME_H */
