/*
 * Finding the join keys of a MERGE, and making the source's values available
 * before the target is scanned.
 */
#ifndef LAKE_MERGE_KEYS_H
#define LAKE_MERGE_KEYS_H

#include "nodes/parsenodes.h"

/* A term "column = value" of the ON condition, where the source supplies value */
typedef struct MergeKey
{
	Expr	   *column;
	Oid			opno;			/* takes the column as its left operand */
	Oid			collation;
	Oid			value_type;
	Node	   *values;			/* a SubLink; after planning, an initplan's
								 * Param */
} MergeKey;

/*
 * Returns the MergeKeys that every affected target row satisfies.  If there may be
 * any, the query is changed to materialize its source.
 */
extern List *merge_keys_extract(Query *query);

#endif							/* LAKE_MERGE_KEYS_H */
