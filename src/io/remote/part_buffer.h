/*
 * Collects the next part of an upload.  Private to this folder.
 *
 * Services reject small parts, and a partitioned insert can have hundreds of
 * open files.  The buffers of a process therefore share a memory budget, beyond
 * which they spill to temporary files.
 */
#ifndef LAKE_PART_BUFFER_H
#define LAKE_PART_BUFFER_H

#include "runtime/temp_file.h"

#define PART_SIZE ((size_t) 8 << 20)

typedef struct PartBuffer
{
	LakeArena  *arena;			/* owns the buffer */
	size_t		len;
	uint8_t    *data;
	size_t		capacity;		/* bytes charged to the budget */
	LakeArena  *file_arena;
	LakeTempFile *file;			/* if not NULL, replaces data */
} PartBuffer;

/* Creates an empty buffer in a new child arena of parent. */
extern PartBuffer *part_buffer_create(LakeArena *parent);

/* Appends len bytes.  The total must not exceed PART_SIZE. */
extern void part_buffer_append(PartBuffer *buffer, const void *data, size_t len);

/*
 * Stops appending, and returns the contents in buffer->arena.  They no longer
 * count towards the budget.
 */
extern LakeBytes part_buffer_finish(PartBuffer *buffer);

#endif							/* LAKE_PART_BUFFER_H */
