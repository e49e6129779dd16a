/*
 * Scalar values, used for predicate literals, partition values, column bounds
 * and defaults.
 */
#ifndef LAKE_VALUE_H
#define LAKE_VALUE_H

#include <string.h>

#include "base/json.h"
#include "types/type.h"

/*
 * A scalar of a type known from elsewhere.  Which member holds it:
 * i: boolean (0, 1), int, long, date, time, all timestamps
 * d: float (widened), double
 * decimal: decimal, unscaled
 * bytes: string, uuid (16), fixed, binary; borrowed
 */
typedef struct LakeValue
{
	bool		is_null;
	union
	{
		int64_t		i;
		double		d;
		LakeInt128	decimal;
		LakeBytes	bytes;
	};
} LakeValue;

/* Are values of this type stored in LakeValue.bytes? */
extern bool lake_type_has_bytes(const LakeType *type);

/*
 * Compares two non-NULL values and returns a negative, zero or positive result.
 * As in PostgreSQL, NaN equals itself and exceeds all other numbers, -0.0
 * equals 0.0, and false < true. Strings and binary values compare as unsigned
 * bytes. Throws INTERNAL if the type has no ordering.
 */
extern int	lake_value_compare(const LakeType *type, const LakeValue *a,
							   const LakeValue *b);

/*
 * Decodes a column bound into *value, which may borrow from bytes. Bounds
 * written before a type promotion are accepted (int for long, float for
 * double, date for timestamp). Returns false if the bytes are invalid for
 * type; the caller should then treat the bound as unknown. Iceberg spec,
 * "Binary single-value serialization".
 */
extern bool lake_value_from_bound(const LakeType *type, LakeBytes bytes,
								  LakeValue *value);

/*
 * Decodes a default into *value; a NULL json yields NULL. Strings borrow from
 * json, and other bytes are allocated in arena. Throws CORRUPT if json is
 * invalid for type. Iceberg spec, "JSON single-value serialization".
 */
extern void lake_value_from_json(LakeArena *arena, const LakeType *type,
								 LakeJson *json, LakeValue *value);

/* Formats a value for messages. The result is a constant or is in arena. */
extern const char *lake_value_text(LakeArena *arena, const LakeType *type,
								   const LakeValue *value);

/*
 * Encodes a non-NULL value as a column bound. The result borrows from value or
 * is allocated in arena. Throws INTERNAL if the type has no ordering. Iceberg
 * spec, "Binary single-value serialization".
 */
extern LakeBytes lake_value_to_bound(LakeArena *arena, const LakeType *type,
									 const LakeValue *value);

/*
 * Truncates a bound to width code points (string) or bytes (binary); other
 * types are unchanged. *result is >= value if upper is true, and <= value
 * otherwise. It borrows from value or is allocated in arena. Returns false if
 * no upper bound of that width exists.
 */
extern bool lake_value_truncate_bound(LakeArena *arena, const LakeType *type,
									  const LakeValue *value, int width,
									  bool upper, LakeValue *result);

/* the member of LakeValue that holds a type's values */
typedef enum ValueForm
{
	VALUE_NONE,					/* not representable as a LakeValue */
	VALUE_INTEGER,				/* i */
	VALUE_FLOAT,				/* d */
	VALUE_DECIMAL,				/* decimal */
	VALUE_BYTES					/* bytes */
} ValueForm;

/* Returns which member of LakeValue holds values of type. */
extern ValueForm value_form(const LakeType *type);

/*
 * Reads *value from a vector element in the scalar layout of type. Bytes are
 * borrowed.
 */
extern void lake_value_from_slot(const LakeType *type, const void *slot,
								 LakeValue *value);

/* Compares as unsigned bytes, like memcmp(). A prefix sorts first. */
static inline int
value_compare_bytes(LakeBytes a, LakeBytes b)
{
	size_t		len = a.len < b.len ? a.len : b.len;
	int			order = len == 0 ? 0 : memcmp(a.data, b.data, len);

	return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

/*
 * Do the bounds of some UUIDs differ in their first bit?  Iceberg's Java library compares UUIDs as
 * signed numbers, so it takes such a range for empty, and skips rows that match.  Writers
 * therefore omit these bounds.  Random UUIDs have them, and could skip little by them anyway.
 */
static inline bool
uuid_bounds_change_sign(LakeBytes lower, LakeBytes upper)
{
	return ((lower.data[0] ^ upper.data[0]) & 0x80) != 0;
}

#endif							/* LAKE_VALUE_H */
