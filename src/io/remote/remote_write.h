/*
 * Uploads of new files.  Private to this folder.
 */
#ifndef LAKE_REMOTE_WRITE_H
#define LAKE_REMOTE_WRITE_H

#include "io/remote/remote_read.h"

/*
 * Prepares to read a path that the store's transaction may have written.  If it
 * is a small file that is still in memory, copy it into arena as *head and
 * return true.  Otherwise, ensure that its upload is complete.
 */
extern bool remote_find_unsent(StoreBackend *backend, LakeArena *arena,
							   const char *path, ObjectHead *head);

/* Operations of ObjectStoreOps. */

/* Begins writing a new object at path. */
extern OutputFile *remote_create(StoreBackend *backend, LakeArena *arena,
								 const char *path);

/* Appends a copy of data.  A full part is uploaded once more data follows it. */
extern void remote_write(OutputFile *file, const void *data, size_t size);

/*
 * Ends a file.  A multipart upload is completed now; a smaller file is queued,
 * and may not be stored until remote_sync().
 */
extern void remote_finish(OutputFile *file);

/* Sends the queued uploads, and waits until the given files are stored. */
extern void remote_sync(StoreBackend *backend, OutputFile **files, size_t count);

/* Cancels the files' uploads and deletes what was sent, within a bounded time. */
extern size_t remote_discard(StoreBackend *backend, OutputFile **files, size_t count);

/* Returns an output for an object that has been uploaded. */
extern OutputFile *remote_adopt(StoreBackend *backend, LakeArena *arena, const char *path);

#endif							/* LAKE_REMOTE_WRITE_H */
