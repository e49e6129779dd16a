/*
 * The schemas of Delta tables.
 *
 * Delta protocol, "Schema Serialization Format", "Column Mapping" and "Type
 * Widening".
 */
#ifndef LAKE_DELTA_SCHEMA_H
#define LAKE_DELTA_SCHEMA_H

#include "base/property_map.h"
#include "table/name_mapping.h"
#include "table/stored_keys.h"
#include "types/type.h"

/* The values of delta.columnMapping.mode */
typedef enum ColumnMapping
{
	MAPPING_NONE,
	MAPPING_NAME,
	MAPPING_ID
} ColumnMapping;

typedef struct DeltaSchema
{
	LakeSchema	logical;

	/*
	 * The same fields as data files have them: with their physical names, and
	 * with their column mapping ids or negative ones.
	 */
	LakeSchema	physical;
	NameMapping *mapping;		/* from physical to logical fields */
	bool	   *was_widened;	/* for each top-level field */
	bool		has_limits;		/* any byte, short, char(n) or varchar(n)? */
	Properties *invariants;		/* see DeltaDefinition.constraints */

	/* A feature of some field that we cannot honor when writing, or NULL */
	const char *write_obstacle;
} DeltaSchema;

/*
 * Parses a schemaString into arena.  Throws CORRUPT, LIMIT, and UNSUPPORTED for
 * an unknown type change.
 */
extern DeltaSchema *delta_schema_parse(LakeArena *arena, const char *text, ColumnMapping mode);

/* Does LakeType.limit of one type allow all values of another of the same kind? */
static inline bool
delta_limit_covers(const LakeType *type, const LakeType *other)
{
	return type->limit == 0 || (other->limit != 0 && other->limit <= type->limit);
}

/* Returns the name of a primitive type, in arena, or NULL if Delta has no such type. */
extern const char *delta_type_name(LakeArena *arena, const LakeType *type);

/* Can one primitive type be changed to the other?  Delta protocol, "Type Widening". */
extern bool delta_type_widens(const LakeType *from, const LakeType *to);

#endif							/* LAKE_DELTA_SCHEMA_H */
