/*
 * Comparing words in the order of a B-tree operator class.
 */
#ifndef LAKE_ORDER_KEY_H
#define LAKE_ORDER_KEY_H

#include <math.h>

#include "utils/sortsupport.h"

#include "pg/vector/expr/vector_type.h"
#include "pg/vector/function/ascii_order.h"
#include "pg/vector/node/vector_node.h"

/* What is known about the order, apart from its comparison function */
typedef enum OrderKind
{
	ORDER_INTEGER,
	ORDER_FLOAT,
	ORDER_DOUBLE,
	ORDER_DECIMAL,
	ORDER_STRING,				/* often, but not always, that of the bytes */
	ORDER_OTHER
} OrderKind;

typedef struct OrderKey
{
	int			column;
	OrderKind	kind;
	VectorType *type;
	SortSupportData support;	/* has the direction and the place of NULLs */
	AsciiOrder *ascii;			/* for text in a deterministic collation */
} OrderKey;

/* Initializes a zeroed key for an ordering operator, in the current memory context. */
extern void order_key_init(OrderKey *key, int column, Oid type, Oid operator, Oid collation,
						   bool nulls_first);

/* Returns a palloc'd array with the node's keys, which are described in sort_plan.h. */
extern OrderKey *order_keys_create(const VectorNode *node, const List *items);

/* Shows count keys from number "first" on, unless there are none. */
extern void order_keys_explain(VectorNode *node, const char *label, const OrderKey *keys, int first,
							   int count, List *ancestors, ExplainState *es);

/* Compares two non-null words in ascending order, whatever the key's direction. */
extern int	order_key_compare(OrderKey *key, Word a, Word b);

/* Compares two words in the key's order, like ApplySortComparator(). */
static inline int
order_key_apply(OrderKey *key, Word a, bool a_is_null, Word b, bool b_is_null)
{
	int			order;

	if (a_is_null || b_is_null)
		return key->support.ssup_nulls_first ? b_is_null - a_is_null : a_is_null - b_is_null;
	order = order_key_compare(key, a, b);
	return key->support.ssup_reverse ? (order < 0) - (order > 0) : order;
}

/* Returns the abbreviated key of a non-null word, or 0 if the operator class has none. */
extern Datum order_key_abbreviate(OrderKey *key, Word word);

/* Do two non-null words have the same bytes?  If so, they are equal in any order. */
extern bool order_key_is_identical(const OrderKey *key, Word a, Word b);

/* Do two non-null words tie?  This is faster than comparing them. */
extern bool order_key_is_equal(OrderKey *key, Word a, Word b);

/* Compares row i of the columns "a" with row j of "b", by count keys. */
extern int	order_keys_compare(OrderKey *keys, int count, const WordColumn *a, uint32 i,
							   const WordColumn *b, uint32 j);

/* A code is an unsigned integer that sorts like the value for which it stands. */
static inline uint64
order_code_of_integer(int64 value)
{
	return (uint64) value ^ (UINT64CONST(1) << 63);
}

/* Both zeros are equal, and all NaNs are greater than any number. */
static inline uint64
order_code_of_double(double value)
{
	Word		bits = value == 0 ? 0 : isnan(value) ? PG_INT64_MAX : word_from_double(value);

	return bits < 0 ? ~(uint64) bits : order_code_of_integer(bits);
}

/* Returns the code of a word whose kind is ORDER_INTEGER, ORDER_FLOAT or ORDER_DOUBLE. */
static inline uint64
order_code(OrderKind kind, Word word)
{
	return kind == ORDER_INTEGER ? order_code_of_integer(word) :
		order_code_of_double(kind == ORDER_FLOAT ? DatumGetFloat4((Datum) word) :
							 word_to_double(word));
}

#endif							/* LAKE_ORDER_KEY_H */
