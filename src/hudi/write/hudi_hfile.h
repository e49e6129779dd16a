/*
 * Encodes the HFiles that the log blocks of Hudi's metadata table contain.
 */
#ifndef LAKE_HUDI_HFILE_H
#define LAKE_HUDI_HFILE_H

#include "runtime/runtime.h"

/* A key and its Avro record. */
typedef struct HudiCell
{
	const char *key;
	LakeBytes	value;
} HudiCell;

/*
 * Returns an uncompressed HFile of version 3, in arena.  There must be at least one cell, and
 * their keys must be distinct and in ascending byte order.  Throws LIMIT for a key of 32 kB.
 */
extern LakeBytes hudi_hfile_encode(LakeArena *arena, const HudiCell *cells, size_t count,
								   const char *avro_schema);

#endif							/* LAKE_HUDI_HFILE_H */
