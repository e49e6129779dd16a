/*
 * Temporary files, which the host provides like the services in runtime.h.
 *
 * In the server they count towards temp_file_limit, and are deleted after a
 * crash.  The functions throw if the operating system reports an error.
 */
#ifndef LAKE_TEMP_FILE_H
#define LAKE_TEMP_FILE_H

#include "runtime/runtime.h"

typedef struct LakeTempFile LakeTempFile;

/* Creates an empty file that is deleted when arena is reset. */
extern LakeTempFile *lake_temp_create(LakeArena *arena);

/* Writes len bytes at an offset. */
extern void lake_temp_write(LakeTempFile *file, uint64_t offset,
							const void *data, size_t len);

/* Reads exactly len bytes from an offset. */
extern void lake_temp_read(LakeTempFile *file, uint64_t offset, void *data,
						   size_t len);

/*
 * Releases most of a file that is about to be deleted, in steps that
 * can be interrupted.  Deleting a large file all at once would delay a cancel.
 */
extern void lake_temp_discard(LakeTempFile *file);

#endif							/* LAKE_TEMP_FILE_H */
