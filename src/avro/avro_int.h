/*
 * Internal declarations of the Avro reader.
 *
 * avro_schema.c parses the file's schema into a tree of AvroNodes.
 * avro_reader.c reads the container file and records projections in that tree.
 * avro_program.c compiles the tree into a program, an array of AvroOps, which
 * avro_decode.c executes once per record to fill the slots.
 */
#ifndef LAKE_AVRO_INT_H
#define LAKE_AVRO_INT_H

#include "avro/avro.h"

/* maximum nesting of types, which also bounds all recursion in the reader */
#define AVRO_MAX_DEPTH	64
/* maximum nodes in a schema, after expanding references to named types */
#define AVRO_MAX_NODES	100000

typedef enum AvroType
{
	AVRO_TYPE_NULL,
	AVRO_TYPE_BOOLEAN,
	AVRO_TYPE_INT,
	AVRO_TYPE_LONG,
	AVRO_TYPE_FLOAT,
	AVRO_TYPE_DOUBLE,
	AVRO_TYPE_BYTES,
	AVRO_TYPE_STRING,
	AVRO_TYPE_ENUM,
	AVRO_TYPE_FIXED,
	AVRO_TYPE_RECORD,
	AVRO_TYPE_ARRAY,
	AVRO_TYPE_MAP,
	AVRO_TYPE_UNION
} AvroType;

typedef struct AvroMapKey
{
	int32_t		key;
	int			slot;
} AvroMapKey;

/*
 * One occurrence of a type in the schema. A named type that is used twice has
 * two nodes, because each use can be projected differently.
 */
typedef struct AvroNode AvroNode;
struct AvroNode
{
	AvroType	type;
	AvroNode   *parent;
	const char *name;			/* field name, or NULL if not a record field */
	int32_t		field_id;		/* Iceberg field ID, or -1 */
	uint32_t	fixed_size;		/* size of a fixed type, in bytes */
	/* lower bound on the encoded size in bytes; 0 if always empty */
	uint64_t	min_size;
	/* record fields, union branches, or the array item or map value type */
	int			child_count;
	AvroNode  **children;

	/* The remaining members are set by projection. */
	bool		wanted;			/* is this node or a descendant projected? */
	int			slot;			/* output slot or -1; inside an array,
								 * relative to the item */
	int			width;			/* array read as a list: slots per item */
	int			key_count;		/* array read as a map: number of keys */
	AvroMapKey *keys;			/* projected keys, sorted by the compiler */
};

/*
 * Parse a JSON schema into a tree allocated in arena. Throws CORRUPT if the
 * schema is invalid, UNSUPPORTED if it is recursive or not a record, and LIMIT
 * beyond AVRO_MAX_DEPTH or AVRO_MAX_NODES.
 */
extern AvroNode *avro_schema_parse(LakeArena *arena, LakeBytes text);

/* Return the record's field with the given ID, or NULL. */
extern AvroNode *avro_find_field(const AvroNode *record, int32_t field_id);

/* Assign IDs from the name mapping to fields below node that have none. */
extern void avro_schema_map_names(AvroNode *node, const AvroFieldName *names);

/* Return a type's Avro name, such as "record", as a static string. */
extern const char *avro_type_name(AvroType type);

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
 * Compile the schema and its projections into a program that decodes one
 * record. The program is allocated in arena and points into the tree.
 */
extern const AvroOp *avro_program_compile(LakeArena *arena, AvroNode *top);

/* Execution state of a program. */
typedef struct AvroDecoder
{
	LakeArena  *arena;			/* owns items */
	const char *what;			/* file description for error messages */
	const uint8_t *end;			/* end of the current block */
	AvroSlot   *slots;			/* output slots of the current record */
	size_t	   *list_starts;	/* per slot, index of its first list item */
	AvroSlot   *items;			/* items of all lists in the record */
	size_t		item_count;
	size_t		item_capacity;
} AvroDecoder;

/*
 * Decode the record at pos into decoder->slots, which the caller must have
 * zeroed, and return the position after it. The caller must then set each
 * list's items pointer from list_starts. Throws CORRUPT or LIMIT.
 */
extern const uint8_t *avro_decode_record(AvroDecoder *decoder,
										 const AvroOp *ops,
										 const uint8_t *pos);

#endif							/* LAKE_AVRO_INT_H */
