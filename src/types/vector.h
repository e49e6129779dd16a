/*
 * Column vectors, which hold one column of a batch of rows.  File readers
 * produce them, predicates are evaluated on them, and the server converts them
 * to Datums.
 *
 * A vector has one slot per row.  The slot of a NULL row is initialized, but
 * its value is meaningless.
 *
 * A dictionary-encoded vector stores codes (dictionary indexes) instead of
 * values, so a predicate or conversion needs to run only once per dictionary
 * entry.  Codes of non-NULL rows are always less than dict->count.  NULL rows
 * have code 0, which must not be looked up if the dictionary is empty.
 */
#ifndef LAKE_VECTOR_H
#define LAKE_VECTOR_H

#include "runtime/runtime.h"

/* Physical representation of a vector's values. */
typedef enum VectorLayout
{
	VECTOR_BOOL,				/* uint8_t, 0 or 1 */
	VECTOR_I32,					/* int32_t */
	VECTOR_I64,					/* int64_t */
	VECTOR_I128,				/* LakeInt128 */
	VECTOR_F32,					/* float */
	VECTOR_F64,					/* double */
	VECTOR_BYTES,				/* LakeBytes, borrowed from the vector's owner */
	VECTOR_LIST,				/* offsets + children[0] */
	VECTOR_MAP,					/* offsets + children[0] keys, [1] values */
	VECTOR_STRUCT				/* one child per field, each with count rows */
} VectorLayout;

typedef struct LakeDictionary
{
	/* unique within the process, so it can key caches of per-entry results */
	uint64_t	id;
	VectorLayout layout;		/* always a scalar layout */
	uint32_t	count;
	const void *values;			/* array of count values */
} LakeDictionary;

typedef struct LakeVector LakeVector;
struct LakeVector
{
	VectorLayout layout;
	uint32_t	count;			/* rows, or elements of a child vector */
	/* one byte per row, 1 if the row is NULL; may be NULL if no row is */
	const uint8_t *nulls;
	/* scalar layouts: exactly one of values and dict is set (if count > 0) */
	const void *values;			/* array of count values */
	const LakeDictionary *dict;
	const uint32_t *codes;		/* count indexes into dict, if dict is set */
	/* VECTOR_LIST, VECTOR_MAP: count + 1 ascending offsets into children */
	const uint32_t *offsets;
	uint32_t	child_count;	/* length of children */
	LakeVector **children;
};

/* Returns the size in bytes of a scalar value, or 0 for a nested layout. */
static inline size_t
vector_layout_width(VectorLayout layout)
{
	switch (layout)
	{
		case VECTOR_BOOL:
			return 1;
		case VECTOR_I32:
		case VECTOR_F32:
			return 4;
		case VECTOR_I64:
		case VECTOR_F64:
			return 8;
		case VECTOR_I128:
			return 16;
		case VECTOR_BYTES:
			return sizeof(LakeBytes);
		case VECTOR_LIST:
		case VECTOR_MAP:
		case VECTOR_STRUCT:
			break;
	}
	return 0;
}

/* Returns true if the value at the zero-based index "row" is NULL. */
static inline bool
vector_is_null(const LakeVector *vector, uint32_t row)
{
	return vector->nulls != NULL && vector->nulls[row] != 0;
}

/*
 * Returns a pointer to a row's value within the vector or its dictionary.  The
 * layout must be scalar and the row must not be NULL.
 */
static inline const void *
vector_value(const LakeVector *vector, uint32_t row)
{
	size_t		width = vector_layout_width(vector->layout);

	if (vector->dict != NULL)
		return (const char *) vector->dict->values +
			(size_t) vector->codes[row] * width;
	return (const char *) vector->values + (size_t) row * width;
}

#endif							/* LAKE_VECTOR_H */
