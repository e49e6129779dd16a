/*
 * Parser for the partition_by and sort_by options.
 */
#ifndef LAKE_FIELD_TERM_H
#define LAKE_FIELD_TERM_H

#include "compute/sort_order.h"
#include "compute/transform.h"
#include "types/type.h"

/* One partition field or sort field. */
typedef struct LakeTerm
{
	const LakeField *source;
	const char *path;			/* full name of the source, such as "a.b" */
	LakeTransform transform;	/* valid for the source's type */
	bool		descending;
	bool		nulls_first;
} LakeTerm;

/*
 * Parses a list such as 'day(a), bucket(16, b), c'. If ordered is true, ASC,
 * DESC and NULLS FIRST/LAST are accepted too. Returns *count terms in arena.
 * They point into schema, whose field ids must be assigned. Throws INVALID,
 * naming the option, for bad syntax, columns or transforms.
 */
extern const LakeTerm *lake_terms_parse(LakeArena *arena,
										const LakeSchema *schema,
										const char *option, const char *text,
										bool ordered, int *count);

/*
 * Parses an ordered list as lake_terms_parse() does, or 'zorder(a, b, ...)'.
 * Returns an order with id 0, in arena.  Throws INVALID, naming the option.
 */
extern const LakeSortOrder *lake_sort_order_parse(LakeArena *arena,
												  const LakeSchema *schema,
												  const char *option,
												  const char *text);

#endif							/* LAKE_FIELD_TERM_H */
