/*
 * Updates of nested values of which only some struct fields are assigned.
 */
#ifndef LAKE_VECTOR_MERGE_H
#define LAKE_VECTOR_MERGE_H

#include "table/row_store.h"

/* one value of a vector */
typedef struct VectorCell
{
	const LakeType *type;
	const LakeVector *vector;	/* a null pointer stands for a NULL value */
	uint32_t	row;
} VectorCell;

typedef enum MergeResult
{
	MERGE_DONE,
	MERGE_AMBIGUOUS,			/* a changed list or map has values to keep */
	MERGE_REQUIRED				/* a required field has no value to keep */
} MergeResult;

/*
 * Appends a value of old.type to builder.  given.type is that type without some
 * struct fields at any depth; parts that lack nothing are the same pointers.
 * Fields that it has are copied from given, the others from old.  A NULL, an
 * empty list and an empty map replace the old value completely.
 *
 * Any result but MERGE_DONE sets *field to the field concerned, and leaves an
 * incomplete value in builder.
 */
extern MergeResult vector_append_merged(VectorBuilder *builder, VectorCell old,
										VectorCell given,
										const LakeField **field);

#endif							/* LAKE_VECTOR_MERGE_H */
