/*
 * Validating a change of a table's definition and turning it into updates.
 */
#ifndef LAKE_TABLE_EVOLUTION_H
#define LAKE_TABLE_EVOLUTION_H

#include "iceberg/update/definition_part.h"
#include "table/format.h"

struct DefinitionChange
{
	uint64_t	base;			/* hash of the definition that it applies to */
	int			format_version;
	const char *parts[PART_COUNT];	/* new versions as JSON text, or NULL */
	int32_t		last_ids[PART_COUNT];	/* last column and partition field id */
	bool		depends_on_rows;	/* see TableEvolution */
};

/* Implements TableFormat.evolve. */
extern const DefinitionChange *iceberg_evolve(LakeArena *arena, const LakeTable *table,
											  const TableEvolution *evolution);

/*
 * Adds the requirements and updates of a change.  Returns false instead if head
 * does not have the definition that the change was made for.  scratch is for
 * temporary data.
 */
extern bool definition_change_apply(const DefinitionChange *change, LakeArena *scratch,
									const LakeTable *head, TableUpdates *updates);

/* Throws UNSUPPORTED if the metadata is too old for a change of the definition. */
extern void definition_check_metadata(LakeArena *arena, const LakeTable *table);

#endif							/* LAKE_TABLE_EVOLUTION_H */
