/*
 * Parsing and lookup of name mappings.
 */
#ifndef LAKE_NAME_MAPPING_H
#define LAKE_NAME_MAPPING_H

#include "base/name_match.h"
#include "runtime/runtime.h"
#include "types/type.h"

typedef struct NameMapping NameMapping;

/*
 * Parses the table property schema.name-mapping.default into arena. Throws
 * CORRUPT if it is malformed. Iceberg spec, "Name Mapping Serialization".
 */
extern NameMapping *name_mapping_parse(LakeArena *arena, LakeBytes json);

typedef struct MappedName
{
	const char *name;
	int32_t		field_id;		/* -1 if the name maps to no field */
	const NameMapping *children;	/* never NULL */
	int32_t		stored_id;		/* see translates_ids */
	const LakeType *type;		/* set only by name_mapping_create() */
} MappedName;

/* One nesting level of a name mapping, sorted by name. */
struct NameMapping
{
	int			count;
	MappedName *names;
	bool		overrides_ids;	/* top level: ignore the ids stored in files? */
	bool		is_inferred;	/* top level: is an unmapped field an error? */
	bool		ignores_case;	/* may a file spell a name in another case? */
	bool		translates_ids; /* does a field that has an id in the file
								 * match by stored_id instead of by name? */
};

/* Looks up name in one level. Returns a pointer into mapping, or NULL. */
extern const MappedName *name_mapping_find(const NameMapping *mapping,
										   const char *name);

/* Matches a name with those of one level, in any case if the mapping allows that. */
extern NameMatch name_mapping_match_name(const NameMapping *mapping, const char *name);

/* Like name_mapping_find(), for a field of a file; stored_id is -1 if it has none. */
extern const MappedName *name_mapping_match(const NameMapping *mapping, const char *name,
											int32_t stored_id);

/* Sorts one level, after filling in its names. */
extern void name_mapping_sort(NameMapping *mapping);

/* Returns a copy of one level, in arena, that also maps a primitive field. */
extern NameMapping *name_mapping_append(LakeArena *arena, const NameMapping *mapping,
										const LakeField *field);

/* Maps the names of count fields and their descendants, borrowing names and types. */
extern NameMapping *name_mapping_create(LakeArena *arena, const LakeField *fields, int count);

#endif							/* LAKE_NAME_MAPPING_H */
