/*
 * Writing and deleting local files.
 *
 * Except for the first two helpers, each function implements the
 * ObjectStoreOps member of the same name.  Failed system calls are reported
 * as IO, DENIED or LIMIT.
 */
#ifndef LAKE_LOCAL_WRITE_H
#define LAKE_LOCAL_WRITE_H

#include <sys/stat.h>

#include "base/bytes.h"
#include "io/backend.h"

typedef struct LocalOutput
{
	OutputFile	output;			/* read_path is the temporary file */
	LakeArena  *arena;
	const char *path;			/* the final path */
	const char *directory;		/* parent of both paths */
	dev_t		device;			/* identity of the temporary file */
	ino_t		inode;
	int			fd;				/* -1 between writes */
	bool		acquired;		/* counted by lake_fd_acquire() */
	LakeBuffer	buffer;			/* not written yet */
} LocalOutput;

/*
 * Creates a file as local_inherited_mode() permits, and fills status.  path
 * is for messages.  Returns a descriptor for writing, or -1 after setting error.
 */
extern int	local_create_file(int directory_fd, const char *name,
							  const char *path, struct stat *status,
							  StoreError *error);

/* Writes all bytes to fd.  Returns false and sets errno on failure. */
extern bool local_write_all(int fd, const uint8_t *data, size_t size);

/*
 * Throws unless the directory, or its nearest existing ancestor, is writable.
 */
extern void local_check_writable(StoreBackend *backend, LakeArena *arena,
								 const char *path);

/*
 * Creates a temporary file, and any missing directories, for writing path.
 * The result is allocated in arena.  Throws INVALID for an empty or overlong
 * name.
 */
extern OutputFile *local_create(StoreBackend *backend, LakeArena *arena,
								const char *path);

/*
 * Appends size bytes.  Small writes are buffered, so errors can be deferred.
 */
extern void local_write(OutputFile *output, const void *data, size_t size);

/*
 * Writes any buffered data.  The file keeps its temporary name until synced.
 */
extern void local_finish(OutputFile *output);

/* Deletes outputs, under their temporary names unless they are synced.  Never throws. */
extern size_t local_discard(StoreBackend *backend, OutputFile **outputs, size_t count);

/*
 * Deletes files, ignoring absent ones.  Returns the number of failures, the
 * last of which is described in error.  Never throws.
 */
extern size_t local_remove(StoreBackend *backend, const char *const *paths,
						   size_t count, StoreError *error);

/* Implements ObjectStoreOps.remove_directory. */
extern void local_remove_directory(StoreBackend *backend, const char *path);

/* Returns an output for a file that already has its final name. */
extern OutputFile *local_adopt(StoreBackend *backend, LakeArena *arena, const char *path);

#endif							/* LAKE_LOCAL_WRITE_H */
