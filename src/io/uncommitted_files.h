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

/* Returns the current position, for uncommitted_discard_since(). */
extern size_t uncommitted_mark(const UncommittedFiles *set);

/* Deletes all files created after a mark.  Failures are ignored. */
extern void uncommitted_discard_since(UncommittedFiles *set, size_t mark);

/*
 * After an abort, delete at most limit synced files, unless the set is kept or
 * retained.  Never throws, and returns how many unneeded files remain.  The newest
 * are deleted first: they are metadata files, whose names do not tell orphan
 * removal which transaction wrote them.  A backend with a discard operation
 * deletes all of its files, whether synced or not.
 */
extern size_t uncommitted_remove_synced(UncommittedFiles *set, size_t limit);

/*
 * Commits the synced files of store->uncommitted by creating the file that references
 * them, with a conditional put.  Returns PUT_OK, PUT_EXISTS, or PUT_REJECTED after
 * setting *error, and throws for other failures.  The set is released after
 * PUT_EXISTS, or if the file was certainly not created.  Otherwise it is kept.
 */
extern PutResult uncommitted_commit(ObjectStore *store, LakeArena *arena,
									const char *location, LakeBytes bytes, StoreError *error);

/* Keeps the synced files after an abort, because a commit may reference them. */
extern void uncommitted_keep(UncommittedFiles *set);

/* Undoes uncommitted_keep() once the commit is known to have failed. */
extern void uncommitted_release(UncommittedFiles *set);

/* May a commit reference the set's files? */
extern bool uncommitted_is_kept(const UncommittedFiles *set);

/*
 * Never delete a synced file of the set from now on, whatever later attempts do.
 * Call this if a commit has met a conflict or a transient error although it could
 * still be applied.  The cause can be a copy of the same request, sent by a proxy,
 * that the server is still processing.
 */
extern void uncommitted_retain(UncommittedFiles *set);

/* Has uncommitted_retain() been called? */
extern bool uncommitted_is_retained(const UncommittedFiles *set);

/* Returns the path that opens a finished file of the set, or NULL. */
extern const char *uncommitted_path(const UncommittedFiles *set,
									const char *location);

#endif							/* LAKE_UNCOMMITTED_FILES_H */
