/*
 * The keys of a transparent table whose values are looked for among its cold rows: its unique
 * indexes, and the referencing columns of its foreign keys.
 */
#ifndef LAKE_COLD_KEYS_H
#define LAKE_COLD_KEYS_H

#include "nodes/execnodes.h"

/* The number of bits in a fingerprint.  Among a billion values, 1 in 17,000 others has a match. */
#define FINGERPRINT_BITS 44

/* A column or an expression of a key */
typedef struct KeyPart
{
	Expr	   *value;			/* on the source, with range table index 1 */
	Oid			type;			/* its base type */
	int16		length;
	bool		is_by_value;
	Oid			collation;
	Oid			equality;		/* the type's default operator */
	Oid			hash_family;
	FmgrInfo	hash;			/* the extended hash function */
	ExprState  *state;			/* computes it for a row of the key's table */
} KeyPart;

/*
 * A key omits what cannot be hashed, or would run a user's function.  So rows whose parts are equal
 * need not have the same key, but the converse holds.
 */
typedef struct ColdKey
{
	Oid			index;			/* InvalidOid for a foreign key */
	bool		is_deferrable;
	bool		is_initially_deferred;
	bool		nulls_are_equal;
	List	   *parts;			/* KeyParts; may be NIL */
	Expr	   *predicate;		/* on the source, or NULL */
	ExprState  *predicate_state;
	Bitmapset  *columns;		/* all that it depends on in its table, as
								 * from pull_varattnos() */
	int64		signature;		/* equal for keys with the same fingerprints */
	ExprContext *context;
} ColdKey;

/* The values of a key's parts */
typedef struct KeyValues
{
	Datum		values[INDEX_MAX_KEYS];
	bool		nulls[INDEX_MAX_KEYS];
} KeyValues;

/* The positions from low to high, inclusive; see cold_key_position() */
typedef struct KeyRange
{
	int64		low;
	int64		high;
} KeyRange;

#define KEY_RANGE_ALL	((KeyRange) {PG_INT64_MIN, PG_INT64_MAX})
#define KEY_RANGE_EMPTY ((KeyRange) {PG_INT64_MAX, PG_INT64_MIN})

/*
 * Returns the ColdKeys of a locked table, which is a source or one of its partitions.  They are
 * valid until the transaction ends.
 */
extern const List *cold_keys_of(Oid source, Oid relid);

/*
 * Returns one palloc'd ColdKey for each signature in a locked source and its partitions.  They read
 * rows of the source.
 */
extern List *cold_keys_of_all_tables(Oid source);

/*
 * Computes a key for a row of its table, in the current memory context.  Returns false if the key
 * does not apply to the row, because of its predicate or of a null.
 */
extern bool cold_key_read(const ColdKey *key, TupleTableSlot *row, KeyValues *result);

/* Returns the fingerprint of values that have the types of the key's parts. */
extern uint64 cold_key_fingerprint(const ColdKey *key, const KeyValues *values);

/* Likewise, for values of other types that cold_key_can_hash() accepts. */
extern uint64 cold_key_fingerprint_as(const ColdKey *key, const KeyValues *values,
									  const Oid *types);

/* Do values of a type have the same hash as the values of a part that an operator finds equal? */
extern bool cold_key_can_hash(const KeyPart *part, Oid operator, Oid type, Oid collation);

/* Does the first part of a key have positions?  Integers and UUIDs do. */
extern bool cold_key_has_positions(const ColdKey *key);

/*
 * Returns the position of an integer or a UUID, which is of a base type.  Equal values have the
 * same position, and a greater value never has a lower one.
 */
extern int64 cold_key_position(Datum value, Oid type);

/* Returns the range of only the position of a key's values, or all positions if they have none. */
extern KeyRange cold_key_range(const ColdKey *key, const Datum *values, const bool *nulls);

#endif							/* LAKE_COLD_KEYS_H */
