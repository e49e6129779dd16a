/*
 * Compiler from a projected Avro schema to a flat decoding program.
 */
#ifndef LAKE_AVRO_PROGRAM_H
#define LAKE_AVRO_PROGRAM_H

#include "avro/avro_schema.h"

typedef enum AvroOpCode
{
	AVRO_OP_END,				/* end of the record or item */
	AVRO_OP_SKIP_VARINTS,		/* skip "number" varints */
	AVRO_OP_SKIP_FIXED,			/* skip "number" bytes */
	AVRO_OP_SKIP_BYTES,			/* skip a length-prefixed value */
	AVRO_OP_READ_BOOL,
	AVRO_OP_READ_INT,			/* throws if the value exceeds 32 bits */
	AVRO_OP_READ_LONG,
	AVRO_OP_READ_FLOAT,
	AVRO_OP_READ_DOUBLE,
	AVRO_OP_READ_BYTES,
	AVRO_OP_READ_FIXED,			/* read "number" bytes */
	AVRO_OP_OPTIONAL,			/* jump if the branch is "number" (null) */
	AVRO_OP_UNION,				/* followed by a table of "number" jumps */
	AVRO_OP_JUMP,
	/* These loop over the item program that follows, then jump past it. */
	AVRO_OP_SKIP_ITEMS,			/* skip an array or map */
	AVRO_OP_LIST,				/* read an array, "number" slots per item */
	AVRO_OP_FIND				/* read the projected keys of a map */
} AvroOpCode;

/* Common item layouts for which the decoder has specialized loops. */
typedef enum AvroItemShape
{
	AVRO_ITEM_ANY,
	AVRO_ITEM_EMPTY,			/* no bytes */
	AVRO_ITEM_VARINTS,			/* varints only */
	AVRO_ITEM_FIXED,			/* a fixed number of bytes */
	AVRO_ITEM_BYTES,
	AVRO_ITEM_INT_BYTES,		/* int and bytes: Iceberg's maps of bounds */
	AVRO_ITEM_INT_LONG			/* int and long: Iceberg's maps of counts */
} AvroItemShape;

typedef struct AvroOp
{
	AvroOpCode	code;
	AvroItemShape shape;
	int			slot;
	uint32_t	jump;			/* forward distance, in operations */
	uint64_t	number;
	const AvroNode *node;		/* the array or map that a loop reads */
} AvroOp;

/*
 * Compiles the schema and its projections into a program that decodes one
 * record. The program is allocated in arena and points into the tree.
 */
extern const AvroOp *avro_program_compile(LakeArena *arena, AvroNode *top);

#endif							/* LAKE_AVRO_PROGRAM_H */
