/*
 * Parsing and lookup of name mappings.
 */
#ifndef LAKE_NAME_MAPPING_H
#define LAKE_NAME_MAPPING_H

#include "runtime/runtime.h"
#include "types/type.h"

typedef struct NameMapping NameMapping;

/*
 * Parse the table property schema.name-mapping.default into arena. Throws
 * CORRUPT if it is malformed. Iceberg spec, "Name Mapping Serialization".
 */
extern NameMapping *name_mapping_parse(LakeArena *arena, LakeBytes json);

typedef struct MappedName
{
	const char *name;
	int32_t		field_id;		/* -1 if the name maps to no field */
	const NameMapping *children;	/* never NULL */
} MappedName;

/* One nesting level of a name mapping, sorted by name. */
struct NameMapping
{
	int			count;
	MappedName *names;
	bool		overrides_ids;	/* top level: ignore the ids stored in files? */
	bool		is_inferred;	/* top level: is an unmapped field an error? */
};

/* Look up name in one level. Returns a pointer into mapping, or NULL. */
extern const MappedName *name_mapping_find(const NameMapping *mapping,
										   const char *name);

/* Map the names of count fields and their descendants, borrowing the names. */
extern NameMapping *name_mapping_create(LakeArena *arena, const LakeField *fields, int count);

#endif							/* LAKE_NAME_MAPPING_H */
