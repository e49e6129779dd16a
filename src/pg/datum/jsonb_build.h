/*
 * Serialization of a JsonbValue that comes from a file.
 */
#ifndef LAKE_JSONB_BUILD_H
#define LAKE_JSONB_BUILD_H

#include "utils/jsonb.h"

/*
 * Like JsonbValueToJsonb(), but checks for interrupts and observes the memory
 * budget.  value holds only nulls, booleans, numbers, strings, arrays and
 * sorted objects.  The result is allocated in context.  Throws LIMIT if it is
 * too large for jsonb.
 */
extern Jsonb *jsonb_build(const JsonbValue *value, MemoryContext context);

#endif							/* LAKE_JSONB_BUILD_H */
