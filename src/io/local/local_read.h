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
 * Open a file until arena is reset, or return NULL if it is absent.  size is
 * ignored.  Throws CORRUPT if it is not a regular file.
 */
extern InputFile *local_open(StoreBackend *backend, LakeArena *arena,
							 const char *path, int64_t size);

/* Fill one range.  Throws CORRUPT if the file has been truncated. */
extern void local_read(const ReadRange *range);

/*
 * Fill status, with its path in arena.  Returns false if the file is absent.
 */
extern bool local_stat(StoreBackend *backend, LakeArena *arena, const char *path,
					   LakeFileStatus *status);

/* Return all matching entries as a single page, allocated in arena. */
extern ListPage local_list(StoreBackend *backend, LakeArena *arena,
						   const ListRequest *request);

/* Return a directory's version, or 0 if it is absent or has just changed. */
extern uint64_t local_directory_version(const char *path);

/* Resolve the links in an absolute path, into arena; NULL on failure. */
extern char *local_real_path(LakeArena *arena, const char *path);

#endif							/* LAKE_LOCAL_READ_H */
