/*
 * Taking apart a column of arrays.
 */
#ifndef LAKE_ARRAY_ELEMENTS_H
#define LAKE_ARRAY_ELEMENTS_H

#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/vector_type.h"

/*
 * Returns the elements of count arrays of any dimensions, which have the given type.  The result
 * is palloc'd, and may point into the arrays.  It is empty if the attempt has been abandoned.
 */
extern ElementList array_elements(const VectorType *type, const WordColumn *column, uint32 count,
								  BatchAttempt *attempt);

/*
 * Likewise for the rows that a function of jsonb_elements.h returns for jsonb values.  Its errors
 * are raised or deferred as the attempt says.
 */
extern ElementList array_elements_of_jsonb(Oid function, const VectorType *type,
										   const WordColumn *column, uint32 count,
										   BatchAttempt *attempt);

/* Returns the number of elements in count arrays. */
extern uint64 array_elements_count(const WordColumn *column, uint32 count);

/* Reads one array of a column at a time, in pieces. */
typedef struct ArrayCursor
{
	const VectorType *type;		/* of the elements */
	char		alignment;
	uint32		length;			/* of the open array, which is 0 for NULL */
	uint32		position;
	const char *data;			/* the next element that is not NULL */
	const uint8 *bitmap;		/* of those that are not NULL, or else NULL */
} ArrayCursor;

/* Initializes a cursor for arrays of a type, in the current memory context. */
extern void array_cursor_init(ArrayCursor *cursor, Oid element_type);

/* Opens the array in a row.  Detoasts it in the current memory context, and charges for that. */
extern void array_cursor_open(ArrayCursor *cursor, const WordColumn *column, uint32 row,
							  BatchAttempt *attempt);

/* Stores the next count elements, which are NULL beyond the array's end. */
extern void array_cursor_read(ArrayCursor *cursor, Datum *values, bool *nulls, uint32 count);

#endif							/* LAKE_ARRAY_ELEMENTS_H */
