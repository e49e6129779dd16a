/*
 * The two formats of the files of Hudi's archived timeline.
 *
 * These functions throw CORRUPT, LIMIT or UNSUPPORTED for invalid contents.  They
 * allocate temporary memory in arena.
 */
#ifndef LAKE_HUDI_ARCHIVE_FILE_H
#define LAKE_HUDI_ARCHIVE_FILE_H

#include "hudi/hudi_replay.h"

/* Set the first two members, and zero the others. */
typedef struct HudiArchiveReader
{
	LakeArena  *arena;			/* owns the schema */
	HudiReplay *replay;
	LakeArena  *action_arena;

	/* The schema of the last log block, which the next usually repeats */
	LakeArena  *schema_arena;
	const char *schema_text;
	const struct AvroNode *schema;
} HudiArchiveReader;

/* Replays a log file.  A block that is damaged, or still being written, is a gap. */
extern void hudi_archive_read_log(HudiArchiveReader *reader, LakeArena *arena, InputFile *file);

/* Replays a Parquet file of the LSM archive.  Returns the number of its commits and cleans. */
extern size_t hudi_archive_read_parquet(HudiArchiveReader *reader, LakeArena *arena, InputFile *file);

#endif							/* LAKE_HUDI_ARCHIVE_FILE_H */
