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
 * Adds a completed action, unless it has been added with its metadata before.  commit
 * is NULL for a clean, or if the archive lacks the metadata.  The replay copies what it
 * needs from commit.
 */
extern void hudi_replay_add(HudiReplay *replay, int64_t instant, bool is_replace,
							const HudiCommit *commit);

/* Notes the paths that hudi_clean_read() returned.  Uses their arena for temporary memory. */
extern void hudi_replay_add_clean(HudiReplay *replay, const LakeBuffer *paths);

/* Notes that an instant was rolled back. */
extern void hudi_replay_add_rollback(HudiReplay *replay, int64_t instant);

/*
 * Notes that the LSM archive has an action, and its completion time.  Returns true if
 * the action has yet to be added.
 */
extern bool hudi_replay_complete(HudiReplay *replay, int64_t instant, int64_t completed);

/* Returns the number of distinct instants that hudi_replay_complete() has noted. */
extern size_t hudi_replay_count_history(const HudiReplay *replay);

/*
 * Notes that the archive may lack commits up to instant or, if that is
 * HUDI_NO_INSTANT, after those that have been added so far.
 */
extern void hudi_replay_add_gap(HudiReplay *replay, int64_t instant);

/* Notes that the LSM archive follows, and should repeat the commits added so far. */
extern void hudi_replay_expect_history(HudiReplay *replay);

/* Does files lack a group of the replay altogether? */
extern bool hudi_replay_has_absent_group(const HudiReplay *replay, const HudiFiles *files);

/*
 * Adds the archived writes to files, which has the listing and the active actions,
 * and completes HudiFile.completed and HudiFiles.rolled_back.  The first archived_count
 * commits of timeline have been archived since it was listed.  If a group is absent,
 * the keys of cleaned must be the paths that active cleans deleted.  files does not
 * reference replay afterwards.
 */
extern void hudi_replay_apply(const HudiReplay *replay, HudiFiles *files,
							  const HudiTimeline *timeline,
							  int archived_count, const BytesMap *cleaned);

#endif							/* LAKE_HUDI_REPLAY_H */
