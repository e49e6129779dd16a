/*
 * Conflicts with the other writers of a Hudi table, and the outcome of our commits.
 */
#ifndef LAKE_HUDI_CONFLICTS_H
#define LAKE_HUDI_CONFLICTS_H

#include "hudi/write/hudi_commit_writer.h"

/*
 * Checks whether updates that were derived from base can be committed on head.  They cannot
 * if one of their file groups or the schema has changed, or if base has been rolled back.
 * Sets only the conflict fields of the result, in arena.  updates->instant is not used.
 * The catalog checks pending compaction and clustering plans.
 */
extern CommitAttempt hudi_find_conflict(LakeArena *arena, const HudiTable *base,
										const HudiTable *head, const HudiUpdates *updates);

/* TableFormat.match_evidence and search_files */
extern EvidenceMatch hudi_match_evidence(LakeArena *arena, const LakeTable *table,
										 const char *evidence);
extern EvidenceMatch hudi_search_timeline(LakeArena *arena, const LakeTable *table,
										  ObjectStore *store, const char *evidence);

/* What a requested action is going to work on */
typedef struct HudiPlan
{
	size_t		group_count;	/* of a compaction or clustering */
	const HudiReplacement *groups;
	int64_t		rolled_back;	/* by a rollback; otherwise HUDI_NO_INSTANT */
} HudiPlan;

/*
 * Throws CONFLICT if a pending action prevents the completion of an instant: a restore, its
 * rollback, or a compaction or clustering of one of its file groups.  The listing is that
 * of the timeline in directory, made under the lock.  Uses arena for temporary memory.
 */
extern void hudi_check_pending(LakeArena *arena, ObjectStore *store, const char *directory,
							   const HudiListing *listing, int64_t instant,
							   const HudiUpdates *updates);

#endif							/* LAKE_HUDI_CONFLICTS_H */
