/*
 * Parsing and validating a single schema element.  The LogicalType annotation
 * and the legacy ConvertedType annotation are merged into one logical type.
 * Thrift fields are identified by their numeric IDs.
 */
#ifndef LAKE_PARQUET_ELEMENT_H
#define LAKE_PARQUET_ELEMENT_H

#include "base/bytes.h"
#include "parquet/format/parquet.h"
#include "types/spatial.h"

enum
{
	REPETITION_REQUIRED,
	REPETITION_OPTIONAL,
	REPETITION_REPEATED
};

/* Legacy map annotation, which has no ParquetLogical value */
#define LOGICAL_MAP_KEY_VALUE	(PARQUET_LOGICAL_VARIANT + 1)

/* One entry of the footer's flat schema list, before normalization */
typedef struct SchemaElement
{
	const char *name;
	int32_t		physical;		/* -1 for a group */
	int32_t		type_length;
	int32_t		repetition;
	int32_t		child_count;
	int32_t		field_id;
	int			logical;		/* ParquetLogical, LOGICAL_MAP_KEY_VALUE */
	int32_t		precision;
	int32_t		scale;
	ParquetUnit unit;
	bool		utc;
	int32_t		bits;
	bool		is_signed;
	SpatialReference reference; /* borrows from the footer */
} SchemaElement;

/*
 * Parses a Thrift SchemaElement into *element, which must be zeroed.  The name
 * is copied into arena.  An annotation that is unknown, or unknown for the physical
 * type, becomes PARQUET_LOGICAL_UNRECOGNIZED.  Throws CORRUPT for invalid input and
 * UNSUPPORTED for an unknown physical type.
 */
extern void parquet_element_read(LakeArena *arena, ByteCursor *cursor,
								 SchemaElement *element);

/*
 * Throws CORRUPT if a primitive's logical type has invalid parameters or is
 * not allowed on its physical type (LogicalTypes.md).
 */
extern void parquet_element_check(const SchemaElement *element);

#endif							/* LAKE_PARQUET_ELEMENT_H */
