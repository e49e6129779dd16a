/*
 * Choosing a type that holds some text values without changing them.
 */
#ifndef LAKE_INFERRED_TYPE_H
#define LAKE_INFERRED_TYPE_H

/* Codes such as 1.1 and 1.10 are looked for below this many tenths. */
#define CODE_TENTHS 10000

/* What is known about the values of a column.  Zero it to begin. */
typedef struct TypeEvidence
{
	bool		has_values;
	uint32		excluded;		/* a bit for each candidate type */
	int			integer_digits; /* the maximum among the numbers */
	int			scale;			/* likewise */
	bool		scale_varies;
	bool		has_integer;	/* a number such as 3 */
	bool		has_point_zero; /* one such as 3.0 */
	bool		has_padding;	/* one such as 3.10 */
	const char *null_marker;	/* a value such as NA, which the other fields
								 * do not cover, or NULL */

	/* A bit for each number that was seen as 1.1, and as 1.10 */
	uint8		tenths[2][CODE_TENTHS / BITS_PER_BYTE];
} TypeEvidence;

/*
 * Adds a value that is not NULL.  A JSON string is never taken for a number or a boolean.  Any
 * other empty string is ignored, because it is read as null unless its column is text.
 */
extern void inferred_type_add(TypeEvidence *evidence, const char *text, bool is_json_string);

/* Is text a null marker, NaN or an infinity, which can occur among numbers and dates? */
extern bool inferred_type_is_special(const char *text);

/* Returns the best type for the values, which is text if no other fits, and sets *typmod. */
extern Oid	inferred_type_choose(const TypeEvidence *evidence, int32 *typmod);

/*
 * Would that type of numbers change how some values are written, as those of 3.9 and 3.10?  They
 * could be versions, and only numeric without a scale keeps them apart from 3.90 and 3.1.
 */
extern bool inferred_type_loses_digits(const TypeEvidence *evidence);

/* Like inferred_type_choose(), but as if the null markers were nulls. */
extern Oid	inferred_type_of_values(const TypeEvidence *evidence);

/*
 * Raises 22P02 unless a column with this value could have been given this
 * type, whose input function then loses nothing.  Accepts NULL, and any value
 * for text and for types that are never chosen.
 */
extern void inferred_type_check(const char *text, Oid type, int32 typmod);

/*
 * Returns the type to give json_fields_create() for an inferred column.  Where
 * a number or a Boolean is expected, a string then keeps its quotes, and fails
 * inferred_type_check().
 */
extern Oid	inferred_type_in_json(Oid type);

#endif							/* LAKE_INFERRED_TYPE_H */
