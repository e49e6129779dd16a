/*
 * Input of long json and jsonb values that are stored as strings.
 */
#ifndef LAKE_JSON_INPUT_H
#define LAKE_JSON_INPUT_H

#include "runtime/runtime.h"

/*
 * Like jsonb_in() or json_in() of UTF-8 text, but checks for interrupts and
 * observes the memory budget.  The result is allocated in context, and garbage
 * in the current memory context.
 */
extern Datum json_input(LakeBytes text, bool is_jsonb, MemoryContext context);

#endif							/* LAKE_JSON_INPUT_H */
