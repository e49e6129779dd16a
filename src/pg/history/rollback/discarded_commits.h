/*
 * What a rollback must keep of the commits that it discards.
 */
#ifndef LAKE_DISCARDED_COMMITS_H
#define LAKE_DISCARDED_COMMITS_H

#include "pg/relation/relation.h"

typedef struct DiscardedCommits
{
	int64		moving_id;		/* one that moved rows from a heap, or -1 */
	bool		has_gap;		/* may some have expired? */
	List	   *positions;		/* of streaming writers, oldest first */
} DiscardedCommits;

/*
 * Examines the commits that main would lose by moving to a snapshot, or to the empty table for -1.
 * The result is in the current memory context.
 */
extern DiscardedCommits discarded_commits_find(const LakeRelation *relation, int64 to_id);

/* Raises 55000 if a partitioned table could lose rows that were moved from a heap partition. */
extern void discarded_commits_check(const LakeRelation *relation, const DiscardedCommits *commits);

/*
 * After main has moved to head_id, records the position of each streaming writer in an empty
 * snapshot.  Returns the resulting head.
 */
extern int64 discarded_commits_keep_positions(Oid relid, const DiscardedCommits *commits,
											  int64 head_id);

#endif							/* LAKE_DISCARDED_COMMITS_H */
