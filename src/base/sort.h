/*
 * Sorting that can be interrupted, comparators, and searching.
 */
#ifndef LAKE_SORT_H
#define LAKE_SORT_H

#include <string.h>

#include "runtime/runtime.h"

/*
 * Sorts like qsort(), but stably, and checks for interrupts.  Use this if a file
 * controls count.  items can be NULL if count is 0.  Throws like an allocation,
 * and then leaves the items in some other order.
 */
extern void lake_sort(void *items, size_t count, size_t size,
					  int (*compare) (const void *, const void *));

/*
 * Binary search.  Yields the first position below count at which the expression
 * "precedes" is false, or count.  It must be true for a prefix of the positions,
 * and sees each one as the variable i, of the given type.
 */
#define LOWER_BOUND(type, i, count, precedes) \
({ \
	type		low_ = 0; \
\
	for (type high_ = (count); low_ < high_;) \
	{ \
		type		i = low_ + (high_ - low_) / 2; \
\
		if (precedes) \
			low_ = i + 1; \
		else \
			high_ = i; \
	} \
	low_; \
})

/* Is name one of the first count names? */
static inline bool
names_contain(const char *const *names, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
	{
		if (strcmp(names[i], name) == 0)
			return true;
	}
	return false;
}

/* Returns the value of the first pair that has key, without copying it, or NULL. */
static inline const char *
pairs_get(const KeyValue *pairs, size_t count, const char *key)
{
	for (size_t i = 0; i < count; i++)
	{
		if (strcmp(pairs[i].key, key) == 0)
			return pairs[i].value;
	}
	return NULL;
}

/* Defines a static comparator that orders structs by a numeric member, ascending. */
#define COMPARE_BY_NUMBER(name, Type, member) \
static int \
name(const void *a, const void *b) \
{ \
	return (((const Type *) a)->member > ((const Type *) b)->member) - \
		(((const Type *) a)->member < ((const Type *) b)->member); \
} \
extern int no_such_variable

/* Likewise for a member that is a C string. */
#define COMPARE_BY_STRING(name, Type, member) \
static int \
name(const void *a, const void *b) \
{ \
	return strcmp(((const Type *) a)->member, ((const Type *) b)->member); \
} \
extern int no_such_variable

/* These compare integers, or structs that begin with one. */
static inline int
compare_int32(const void *a, const void *b)
{
	int32_t		left = *(const int32_t *) a;
	int32_t		right = *(const int32_t *) b;

	return (left > right) - (left < right);
}

static inline int
compare_int64(const void *a, const void *b)
{
	int64_t		left = *(const int64_t *) a;
	int64_t		right = *(const int64_t *) b;

	return (left > right) - (left < right);
}

#endif							/* LAKE_SORT_H */
