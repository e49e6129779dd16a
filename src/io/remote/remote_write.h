/*
 * Uploads of new files.  Private to this folder.
 */
#ifndef LAKE_REMOTE_WRITE_H
#define LAKE_REMOTE_WRITE_H

#include "io/remote/remote_read.h"

/*
 * Prepare to read a path that the store's transaction may have written.  If it
 * is a small file that is still in memory, copy it into arena as *head and
 * return true.  Otherwise, ensure that its upload is complete.
 */
extern bool remote_find_unsent(StoreBackend *backend, LakeArena *arena,
							   const char *path, ObjectHead *head);

/* Operations of ObjectStoreOps. */
extern OutputFile *remote_create(StoreBackend *backend, LakeArena *arena,
								 const char *path);
extern void remote_write(OutputFile *file, const void *data, size_t size);
extern void remote_finish(OutputFile *file);
extern void remote_sync(StoreBackend *backend, OutputFile **files, size_t count);
extern void remote_abort(OutputFile *file);
extern bool remote_discard(StoreBackend *backend, OutputFile **files, size_t count);

#endif							/* LAKE_REMOTE_WRITE_H */
