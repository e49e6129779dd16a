/*
 * Reading and listing local files.
 *
 * Each function implements the ObjectStoreOps member of the same name.  Those
 * that take a backend throw DENIED for a path that resolves outside the
 * allowed prefixes.  Failed system calls throw IO, DENIED or LIMIT.
 */
#ifndef LAKE_LOCAL_READ_H
#define LAKE_LOCAL_READ_H

#include "io/backend.h"

/*
 * Opens a file until arena is reset, or returns NULL if it is absent.  size is
 * ignored.  Throws CORRUPT if it is not a regular file.
 */
extern InputFile *local_open(StoreBackend *backend, LakeArena *arena,
							 const char *path, int64_t size);

/* Returns a handle in arena for a result of local_stat(), without a system call. */
extern InputFile *local_open_deferred(StoreBackend *backend, LakeArena *arena,
									  const LakeFileStatus *status);

/*
 * Fills one range.  Throws CORRUPT if the file has been truncated, and IO if a deferred one has
 * been replaced.
 */
extern void local_read(const ReadRange *range);

/*
 * Fills status, with its path in arena.  Returns false if the file is absent.
 */
extern bool local_stat(StoreBackend *backend, LakeArena *arena, const char *path,
					   LakeFileStatus *status);

/* Returns all matching entries as a single page, allocated in arena. */
extern ListPage local_list(StoreBackend *backend, LakeArena *arena,
						   const ListRequest *request);

/* Returns a directory's version, or 0 if it is absent or has just changed. */
extern uint64_t local_directory_version(const char *path);

/* Resolves the links in an absolute path, into arena; NULL on failure. */
extern char *local_real_path(LakeArena *arena, const char *path);

#endif							/* LAKE_LOCAL_READ_H */
