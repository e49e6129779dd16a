/*
 * Finding the rows that another engine's overwrite with a predicate was meant to replace.
 */
#ifndef LAKE_OVERWRITE_FILTER_H
#define LAKE_OVERWRITE_FILTER_H

#include "compute/predicate.h"

/*
 * Returns a normalized filter, in arena, that matches at least the rows for which the predicate of
 * a commit is true.  A part that cannot be translated matches every row.
 */
extern const Predicate *overwrite_filter_parse(LakeArena *arena, const LakeSchema *schema,
											   const char *text);

#endif							/* LAKE_OVERWRITE_FILTER_H */
