/*
 * Writing files, and tracking them until their transaction ends.
 *
 * A finished file can be read through any store that shares the set.  Syncing
 * makes it durable and visible to others, but it stays in the set so that it
 * can be deleted if the commit fails.
 */
#ifndef LAKE_UNCOMMITTED_FILES_H
#define LAKE_UNCOMMITTED_FILES_H

#include "io/store.h"

/* May the synced files of a set be deleted? */
typedef enum FilesState
{
	FILES_DISPOSABLE,			/* yes, because no commit refers to them */
	FILES_IN_DOUBT,				/* not by an abort, because a commit that has
								 * been sent may refer to them */
	FILES_PERMANENT				/* never; a commit refers to them or may yet */
} FilesState;

/*
 * Creates an empty set.  Resetting arena deletes a limited number of the files
 * that were not synced, and leaves the rest to orphan removal.
 */
extern UncommittedFiles *uncommitted_create(LakeArena *arena);

/*
 * Starts a file, owned by store->uncommitted.  Throws the errors of
 * lake_store_resolve(), and INVALID if the set already has the location.
 */
extern OutputFile *lake_output_create(ObjectStore *store, const char *location);

/* Adds a file that another process has written and synced.  Throws the same errors. */
extern void uncommitted_adopt(ObjectStore *store, const char *location);

/* Appends size bytes.  The caller can reuse data afterwards. */
extern void lake_output_write(OutputFile *output, const void *data,
							  size_t size);

/* Returns the number of bytes written so far. */
extern uint64_t lake_output_size(const OutputFile *output);

/* Completes the file, so that it can be read and synced. */
extern void lake_output_finish(OutputFile *output);

/* Creates, writes and finishes an uncommitted file. */
extern void lake_store_put(ObjectStore *store, const char *location,
						   LakeBytes bytes);

/*
 * Makes all files of the set durable under their final names.  They must be
 * finished.  After an error, they can only be discarded.
 */
extern void uncommitted_sync(ObjectStore *store, UncommittedFiles *set);

/* A finished remote file that has not been synced.  The set owns location. */
typedef struct PendingUpload
{
	UncommittedFiles *set;
	const char *location;
} PendingUpload;

/* Lists the unsynced files in arena.  Returns NULL if one of them is local or unfinished. */
extern const PendingUpload *uncommitted_list_uploads(UncommittedFiles *set, LakeArena *arena,
													 size_t *count);

/*
 * Syncs files of any sets together, except those that have been discarded.  It can be called
 * again after an error.  arena is for temporary memory.
 */
extern void uncommitted_upload(LakeArena *arena, const PendingUpload *uploads, size_t count);

/* Are all files of the set durable? */
extern bool uncommitted_is_synced(const UncommittedFiles *set);

/* Begins the uploads of uncommitted_sync(), so that other requests overlap them. */
extern void uncommitted_start_sync(UncommittedFiles *set);

/* Deletes a file in any state, if it is in the set.  Failures are ignored. */
extern void uncommitted_discard(UncommittedFiles *set, const char *location);

/*
 * Like uncommitted_discard(), but let several deletions share a request.  The
 * caller must then call uncommitted_flush_discards().
 */
extern void uncommitted_queue_discard(UncommittedFiles *set, const char *location);

/* Deletes the queued files.  Never throws, and returns how many may remain. */
extern size_t uncommitted_flush_discards(UncommittedFiles *set);

/*
 * After the first function, a synced, remote, write-once file that is discarded only leaves the
 * set.  The second deletes those files, and never throws.
 */
extern void uncommitted_postpone_discards(UncommittedFiles *set);
extern void uncommitted_resume_discards(UncommittedFiles *set);

/* Returns the current position, for uncommitted_discard_since(). */
extern size_t uncommitted_mark(const UncommittedFiles *set);

/* Deletes all files created after a mark.  Failures are ignored. */
extern void uncommitted_discard_since(UncommittedFiles *set, size_t mark);

/*
 * After an abort, deletes at most limit synced files, if the set is disposable.
 * Never throws, and returns how many unneeded files remain.  The newest
 * are deleted first: they are metadata files, whose names do not tell orphan
 * removal which transaction wrote them.  Remote files are deleted within a bounded
 * time, so all of them are, whether synced or not.
 */
extern size_t uncommitted_remove_synced(UncommittedFiles *set, size_t limit);

/*
 * Is called before files are discarded, with the state of the set.  It must not throw.  It
 * may discard or keep files, and so order their deletion relative to other cleanup.
 */
typedef void (*DiscardHook) (void *arg, FilesState state);

/*
 * Has hook called once, by uncommitted_remove_synced() or by uncommitted_discard_since() for
 * an earlier mark.  Returns its argument: size zeroed bytes in a new arena of the set.
 */
extern void *uncommitted_add_hook(UncommittedFiles *set, DiscardHook hook, size_t size,
								  LakeArena **arena);

/* If a file has been synced, removes it from the set without deleting it, and returns true. */
extern bool uncommitted_keep(UncommittedFiles *set, const char *location);

/* Changes the state of the set, unless it is already FILES_PERMANENT. */
extern void uncommitted_set_state(UncommittedFiles *set, FilesState state);

/* Returns the path that opens a finished file of the set, or NULL. */
extern const char *uncommitted_path(const UncommittedFiles *set,
									const char *location);

#endif							/* LAKE_UNCOMMITTED_FILES_H */
