/*
 * Conversion of structs, lists and maps to the repetition and definition
 * levels of their Parquet leaf columns.
 */
#ifndef LAKE_NESTED_WRITER_H
#define LAKE_NESTED_WRITER_H

#include "parquet/format/parquet.h"
#include "parquet/write/writer_state.h"
#include "types/vector.h"

/*
 * A node of the schema tree with its levels. For a list or map, "repeated" is
 * the repetition level of elements after the first, and "element" is the
 * definition level at which it is not empty.
 */
typedef struct WriterNode
{
	const ParquetField *field;
	uint16_t	defined;		/* definition level at which it is not NULL */
	uint16_t	repeated;
	uint16_t	element;
	LeafWriter *leaf;			/* set only for PARQUET_PRIMITIVE */
	struct WriterNode *children;
} WriterNode;

/*
 * Adds count rows of a struct, list or map column to its leaves. selection
 * lists their indexes; if it is NULL, they are consecutive from "first". arena
 * is scratch memory and is reset before returning. Throws INTERNAL for a NULL
 * in a required field, LIMIT beyond INT32_MAX entries, and the errors of
 * leaf_writer_add_levels.
 */
extern void nested_write(const WriterNode *node, const LakeVector *vector,
						 const uint32_t *selection, uint32_t first,
						 uint32_t count, LakeArena *arena);

#endif							/* LAKE_NESTED_WRITER_H */
