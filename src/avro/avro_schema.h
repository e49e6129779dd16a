/*
 * Parser that turns an Avro file's JSON schema into a tree of AvroNodes. See
 * "Schema Declaration" and "Names" in the Avro specification.
 */
#ifndef LAKE_AVRO_SCHEMA_H
#define LAKE_AVRO_SCHEMA_H

#include "avro/avro_reader.h"
#include "base/json.h"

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
	LakeJson   *json;			/* object that declares the type, or NULL */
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
 * Parses a JSON schema into a tree allocated in arena. Throws CORRUPT if the
 * schema is invalid, UNSUPPORTED if it is recursive or not a record, and LIMIT
 * beyond AVRO_MAX_DEPTH or AVRO_MAX_NODES.
 */
extern AvroNode *avro_schema_parse(LakeArena *arena, LakeBytes text);

/* Likewise for a parsed schema, which the tree borrows and does not change. */
extern AvroNode *avro_schema_from_json(LakeArena *arena, LakeJson *json);

/* Returns the record's field with the given ID, or NULL. */
extern AvroNode *avro_find_field(const AvroNode *record, int32_t field_id);

/* Assigns IDs from the name mapping to fields below node that have none. */
extern void avro_schema_map_names(AvroNode *node, const AvroFieldName *names);

/* Returns a type's Avro name, such as "record", as a static string. */
extern const char *avro_type_name(AvroType type);

#endif							/* LAKE_AVRO_SCHEMA_H */
