/*
 * Reconciling the actions of a Delta log into the state of one version.
 *
 * Call replay_init(), then add commits from the newest to the oldest, and finish
 * with replay_visit().  replay_load() adds everything that a version needs.
 */
#ifndef LAKE_LOG_REPLAY_H
#define LAKE_LOG_REPLAY_H

#include "base/bytes_map.h"
#include "delta/log/log_action.h"
#include "delta/log/log_listing.h"
#include "runtime/array.h"

typedef struct LogReplay
{
	ActionVisitor base;
	LakeArena  *arena;
	ObjectStore *store;
	DeltaLog	log;
	unsigned	wanted;			/* the kinds of actions for replay_visit() */
	BytesPool	pool;
	BytesMap	decided;		/* keys of the actions in the commits so far */
	LAKE_ARRAY(DeltaAction) actions;	/* the wanted ones among those */
	const LogCheckpoint *checkpoint;	/* what the commits build on, or NULL */

	/*
	 * The caller may set a limit on the number of keys.  Beyond it, file
	 * actions are ignored, and omits_files is set.
	 */
	size_t		max_keys;
	bool		omits_files;

	/* The newest of each; data is NULL if none has been seen. */
	LakeBytes	protocol;
	LakeBytes	metadata;
	LakeBytes	commit_info;	/* from the first commit only */
} LogReplay;

/* wanted may include add, remove, txn and domainMetadata.  All memory is in arena. */
extern void replay_init(LogReplay *replay, LakeArena *arena, ObjectStore *store,
						const DeltaLog *log, unsigned wanted);

/* Adds the text of a commit. */
extern void replay_add_text(LogReplay *replay, LakeBytes text);

/*
 * Adds the commits from version "last" down to "first".  Returns -1, or the
 * version of a commit that does not exist.
 */
extern int64_t replay_add_commits(LogReplay *replay, int64_t first, int64_t last);

/*
 * Adds the commits and the checkpoint that lead to a version, and sets protocol
 * and metadata.  Throws CORRUPT if the log has a gap or lacks either action.
 */
extern void replay_load(LogReplay *replay, int64_t version);

/* Has one of the commits added or removed the logical file with this key? */
extern bool replay_has_decided(const LogReplay *replay, LakeBytes key);

/* Visits the newest wanted action for each key, in no particular order. */
extern void replay_visit(LogReplay *replay, ActionVisitor *visitor);

#endif							/* LAKE_LOG_REPLAY_H */
