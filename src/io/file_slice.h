/*
 * Reading a file that is embedded in another.
 */
#ifndef LAKE_FILE_SLICE_H
#define LAKE_FILE_SLICE_H

#include "io/store.h"

/*
 * Returns a file, in arena, that consists of size bytes at an offset of file,
 * which is borrowed and must contain them.  It cannot be cached or prefetched.
 */
extern InputFile *file_slice_open(LakeArena *arena, InputFile *file, uint64_t offset,
								  uint64_t size);

/* Likewise for a file that is in memory.  bytes and location, for messages, are borrowed. */
extern InputFile *file_slice_of_bytes(LakeArena *arena, LakeBytes bytes, const char *location);

#endif							/* LAKE_FILE_SLICE_H */
