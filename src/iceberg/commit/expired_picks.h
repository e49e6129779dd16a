/*
 * The unmerged commits of branches that expired snapshots of main have cherry-picked.
 */
#ifndef LAKE_EXPIRED_PICKS_H
#define LAKE_EXPIRED_PICKS_H

#include "iceberg/commit/pick_history.h"

/* What is known of the commits that precede a branch's retained history */
typedef struct ExpiredPicks
{
	int64_t		since_ms;		/* picks of older commits may be missing */
	LakeBuffer	ids;			/* of the picked commits, sorted */
	LakeBuffer	lasting_ids;	/* those whose pick has not been reverted */
} ExpiredPicks;

/* Returns those for the target of a history, in its arena.  The target must have a snapshot. */
extern ExpiredPicks expired_picks_read(const LakeTable *table, const PickHistory *history);

/*
 * Adds the update of the record that goes with removing snapshots from the metadata of the commit's
 * head.  expired has their ids, sorted.
 */
extern void expired_picks_update(LakeCommit *commit, const LakeBuffer *expired);

#endif							/* LAKE_EXPIRED_PICKS_H */
