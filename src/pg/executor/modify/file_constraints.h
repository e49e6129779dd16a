/*
 * Checking the rows of existing files against a foreign table's constraints.
 */
#ifndef LAKE_FILE_CONSTRAINTS_H
#define LAKE_FILE_CONSTRAINTS_H

#include "pg/relation/relation.h"
#include "pg/relation/trusted_constraint.h"

/* The rows that one snapshot has and another lacks */
typedef struct GainedRows
{
	const LakeRelation *after;
	const LakeSnapshot *before; /* NULL for an empty table */
	bool		are_new;		/* have they never been in the table? */
} GainedRows;

/*
 * Raises an error unless the rows satisfy a constraint.  NULL stands for the limits of the
 * columns' types and, in new rows, the values of generated columns.  rows->after must have
 * columns.  Files whose statistics rule out a violation are not read.
 */
extern void file_constraints_check(Relation rel, const GainedRows *rows,
								   const TrustedConstraint *constraint);

/* Can the type of a column reject a value that its lake type allows? */
extern bool file_constraints_limit_values(const LakeRelation *relation);

/*
 * Does a file with some of the rows contain a null, or a value if is_null is false, even in a
 * deleted row?  field is a top-level field, and may have been dropped.  New files that are empty
 * or outside the allowed locations are skipped.
 */
extern bool file_constraints_find(const GainedRows *rows, const LakeField *field, bool is_null);

/*
 * Does such a file store a top-level field with the type that it has in one of a list of
 * LakeSchemas, instead of its own?  This reads the footer of each file.
 */
extern bool file_constraints_find_old_type(const GainedRows *rows, const LakeField *field,
										   const List *schemas);

/* Reports that one of the rows violates a constraint. */
[[noreturn]] extern void file_constraints_throw(Relation rel, const GainedRows *rows,
												const TrustedConstraint *constraint);

#endif							/* LAKE_FILE_CONSTRAINTS_H */
