/*
 * What the archived commits of a Hudi table say about its current files.
 */
#ifndef LAKE_HUDI_REPLAY_H
#define LAKE_HUDI_REPLAY_H

#include "hudi/hudi_files.h"
#include "hudi/hudi_timeline.h"

typedef struct HudiReplay HudiReplay;

/* Creates a replay in arena.  It is a copy of previous, or empty if that is NULL. */
extern HudiReplay *hudi_replay_create(LakeArena *arena, const HudiReplay *previous);

/*
 * Adds a completed commit, unless it has been added with its metadata before.  commit is NULL
 * if the archive lacks the metadata.  The replay copies what it needs from commit.
 */
extern void hudi_replay_add(HudiReplay *replay, int64_t instant, const HudiCommit *commit);

/*
 * Notes that the LSM archive has an action, and its completion time.  Returns true if
 * the action has yet to be added.
 */
extern bool hudi_replay_complete(HudiReplay *replay, int64_t instant, int64_t completed);

/* Returns the number of distinct instants that hudi_replay_complete() has noted. */
extern size_t hudi_replay_count_history(const HudiReplay *replay);

/*
 * Adds the archived writes to the groups of files, which has the listing and the active
 * commits, and sets HudiFile.completed.  files does not reference replay afterwards.
 */
extern void hudi_replay_apply(const HudiReplay *replay, HudiFiles *files,
							  const HudiTimeline *timeline);

#endif							/* LAKE_HUDI_REPLAY_H */
