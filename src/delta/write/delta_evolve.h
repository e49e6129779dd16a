/*
 * Creating Delta tables, and changing their schemas.
 */
#ifndef LAKE_DELTA_EVOLVE_H
#define LAKE_DELTA_EVOLVE_H

#include "delta/write/delta_updates.h"

/* This format's DefinitionChange */
typedef struct DeltaEvolution
{
	LakeBytes	protocol;		/* data is NULL if it is unchanged */
	LakeBytes	metadata;
	const char *operation;
	bool		depends_on_rows;
} DeltaEvolution;

/* TableFormat.create, for the given format */
extern const TableUpdates *delta_create(LakeArena *arena, const TableFormat *format,
										const TableCreation *creation);

/* These implement the TableFormat members of the same names. */
extern const char *delta_creation_mismatch(LakeArena *arena, ObjectStore *store,
										   const LakeTable *table,
										   const TableCreation *creation);
extern const DefinitionChange *delta_evolve(LakeArena *arena, const LakeTable *table,
											const TableEvolution *evolution);

/*
 * Returns a table's metaData, in arena, with the partitioning of an earlier version.  It has
 * that version's schema only if the current one cannot read its files.  Throws UNSUPPORTED if
 * the table no longer has the features for that schema.
 */
extern LakeBytes metadata_for_files_of(LakeArena *arena, const DeltaDefinition *definition,
									   const DeltaDefinition *earlier);

/*
 * Can the files of an earlier version be added without a change of the metadata?  The caller
 * must deal with top-level columns that have become required.  Allocates in arena.
 */
extern bool definition_reads_files_of(LakeArena *arena, const DeltaDefinition *definition,
									  const DeltaDefinition *earlier);

#endif							/* LAKE_DELTA_EVOLVE_H */
