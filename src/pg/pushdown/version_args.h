/*
 * Interpreting the arguments of lake.at() that select a table version.
 */
#ifndef LAKE_VERSION_ARGS_H
#define LAKE_VERSION_ARGS_H

#include "nodes/primnodes.h"

#include "table/format.h"

/* the expressions of lake.at's arguments that a selector is made of */
extern List *time_travel_arguments(const Expr *selector);

/* what a selector of that type, not a row, is */
extern LakeSelectorKind time_travel_kind(Oid type);

/* the argument of lake.at that gives this kind */
extern const char *time_travel_name(LakeSelectorKind kind);

/* unless lake.at has got one value, throws 22004 for none, 22023 for more */
extern void time_travel_check_count(int count);

/*
 * What the value of that selector means, in the current memory context; throws
 * as time_travel_check_count.
 */
extern void time_travel_value(const Expr *expr, Datum value, bool is_null,
							  LakeSelector *selector);

/* the same of what the planner takes for its value; false if it has none */
extern bool time_travel_guess(const Expr *guess, LakeSelector *selector);

#endif							/* LAKE_VERSION_ARGS_H */
