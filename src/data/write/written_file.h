/*
 * Passing the descriptions of data files between processes of one server.
 */
#ifndef LAKE_WRITTEN_FILE_H
#define LAKE_WRITTEN_FILE_H

#include "base/bytes.h"
#include "table/changes.h"

/* Appends the description of a data file to out, without its partition spec. */
extern void written_file_pack(LakeBuffer *out, const WrittenFile *file);

/*
 * Reverses written_file_pack().  spec must equal the file's, and is borrowed; the rest of the
 * result is in arena.  Only the length of the input is validated.
 */
extern WrittenFile *written_file_unpack(LakeArena *arena, ByteCursor *in,
										const LakePartitionSpec *spec);

#endif							/* LAKE_WRITTEN_FILE_H */
