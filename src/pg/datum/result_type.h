/*
 * Choosing the column types of a table that is created from a query.
 */
#ifndef LAKE_RESULT_TYPE_H
#define LAKE_RESULT_TYPE_H

#include "access/tupdesc.h"
#include "nodes/parsenodes.h"

/*
 * Returns the result columns of an analyzed SELECT, in the current memory context.
 * A numeric without a precision becomes numeric(38, s) if its expression implies a
 * scale.  The caller must cast the values by assignment.
 */
extern TupleDesc result_type_describe(const Query *query);

/*
 * Likewise for an export, also of a RETURNING list.  Quotients keep their
 * type, so no cast is needed.
 */
extern TupleDesc result_type_describe_exact(const Query *query);

#endif							/* LAKE_RESULT_TYPE_H */
