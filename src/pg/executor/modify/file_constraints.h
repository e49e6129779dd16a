/*
 * Checking the rows of existing files against a foreign table's constraints.
 */
#ifndef LAKE_FILE_CONSTRAINTS_H
#define LAKE_FILE_CONSTRAINTS_H

#include "pg/relation/relation.h"

/*
 * Raises the error that INSERT would if a row of the count files violates a NOT
 * NULL, CHECK or partition constraint of the locked relation, or has a value that
 * is invalid for its column's type.  The files are read, with this name mapping,
 * only if the lake schema does not already rule that out.
 */
extern void file_constraints_check(const LakeRelation *relation, const NameMapping *mapping,
								   const WrittenFile *const *files, int count);

/*
 * Raises an error unless the rows that the relation's snapshot has, and "before" lacks,
 * satisfy a list of TrustedConstraints.  "before" is NULL for an empty table.  The
 * relation must have columns.  Files whose statistics rule out a violation are not read.
 * A NULL in the list stands for the limits of the columns' types.
 */
extern void file_constraints_check_changes(const LakeRelation *relation, const LakeSnapshot *before,
										   const List *constraints);

#endif							/* LAKE_FILE_CONSTRAINTS_H */
