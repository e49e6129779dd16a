/*
 * Reading and listing local files.
 */
#ifndef LAKE_LOCAL_READ_H
#define LAKE_LOCAL_READ_H

#include "io/backend.h"

/* These implement the ObjectStoreOps members of the same names. */
extern InputFile *local_open(StoreBackend *backend, LakeArena *arena,
							 const char *path, int64_t size);
extern void local_read(const ReadRange *range);
extern bool local_stat(StoreBackend *backend, LakeArena *arena, const char *path,
					   LakeFileStatus *status);
extern ListPage local_list(StoreBackend *backend, LakeArena *arena,
						   const ListRequest *request);
extern uint64_t local_directory_version(const char *path);
extern char *local_real_path(LakeArena *arena, const char *path);

#endif							/* LAKE_LOCAL_READ_H */
