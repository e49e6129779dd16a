/*
 * The versioned parts of a table's definition: its schemas, partition specs and
 * sort orders.
 */
#ifndef LAKE_DEFINITION_PART_H
#define LAKE_DEFINITION_PART_H

#include "base/json.h"
#include "table/format.h"

typedef enum DefinitionPart
{
	PART_SCHEMA,
	PART_SPEC,
	PART_SORT_ORDER,
	PART_COUNT
} DefinitionPart;

/* The JSON member names that belong to a part. */
typedef struct PartKeys
{
	const char *list;			/* all versions, in table metadata */
	const char *current;		/* the current id, in table metadata */
	const char *id;				/* the id, in one version */
} PartKeys;

extern const PartKeys part_keys[PART_COUNT];

/* Returns an integer member of the table's metadata, or -1 if it is absent. */
extern int64_t metadata_integer(const LakeTable *table, const char *key);

/* Returns the JSON array of a part's versions, in arena; it may be empty. */
extern LakeJson *part_versions(LakeArena *arena, const LakeTable *table,
							   DefinitionPart part);

/* Returns the current version in arena, or NULL if the metadata lacks it. */
extern LakeJson *part_current(LakeArena *arena, const LakeTable *table,
							  DefinitionPart part);

/*
 * Returns text, in arena, that is equal for equivalent versions, whatever their
 * ids and whichever engine serialized them.  It is "" if version is NULL.
 */
extern const char *part_signature(LakeArena *arena, DefinitionPart part,
								  LakeJson *version);

/* Returns the part_signature() of the table's current version. */
extern const char *part_current_signature(LakeArena *arena, const LakeTable *table,
										  DefinitionPart part);

#endif							/* LAKE_DEFINITION_PART_H */
