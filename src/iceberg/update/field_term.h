/*
 * Partition and sort fields as DDL says them: 'day(a), bucket(16, b), c' and
 * 'a DESC NULLS LAST, b'.
 */
#ifndef LAKE_FIELD_TERM_H
#define LAKE_FIELD_TERM_H

#include "compute/transform.h"
#include "types/type.h"

typedef struct LakeTerm
{
	const LakeField *source;
	const char *path;			/* its full name, "a.b" */
	LakeTransform transform;	/* one that the source can take */
	bool		descending;
	bool		nulls_first;
} LakeTerm;

/*
 * The terms of 'day(a), bucket(16, b), c', with order 'a DESC NULLS LAST, b'; in
 * arena.  Ids of the schema's fields are set.  what: the option, for messages.
 * Throws INVALID.
 */
extern const LakeTerm *lake_terms_parse(LakeArena *arena,
										const LakeSchema *schema,
										const char *what, const char *text,
										bool ordered, int *count);

#endif							/* LAKE_FIELD_TERM_H */
