/*
 * Interpreting the arguments that select a table version.
 *
 * A selector expression is the snapshot, as_of or ref argument.  If it is not
 * known at plan time which of them is non-null, it is a row of the
 * candidates.
 */
#ifndef LAKE_VERSION_ARGS_H
#define LAKE_VERSION_ARGS_H

#include "fmgr.h"
#include "nodes/primnodes.h"

#include "table/format.h"

/* Returns the arguments in a selector expression, without copying them. */
extern List *time_travel_arguments(const Expr *selector);

/* Returns the kind of selector that an argument of this type represents. */
extern LakeSelectorKind time_travel_kind(Oid type);

/* Returns the name of the lake.at argument for a kind, as a static string. */
extern const char *time_travel_name(LakeSelectorKind kind);

/* Raises an error unless count, the number of non-null arguments, is one. */
extern void time_travel_check_count(int count);

/*
 * Decodes the value of the selector expression expr.  A ref name is allocated
 * in the current memory context.  Raises an error unless exactly one argument
 * is non-null.
 */
extern void time_travel_value(const Expr *expr, Datum value, bool is_null,
							  LakeSelector *selector);

/*
 * Decodes the planner's estimate of a selector expression.  Returns false
 * unless it is a constant with exactly one non-null argument.
 */
extern bool time_travel_guess(const Expr *guess, LakeSelector *selector);

/*
 * Fills *selector from the SQL function's argument named snapshot (or snapshot_id), as_of
 * or ref.  For one end of a range, prefix is the start of those names, as in from_as_of;
 * otherwise it is NULL.  Returns false if all of them are null, and raises 22023 if
 * several are not.  The function's OUT arguments must come last.
 */
extern bool version_from_arguments(FunctionCallInfo fcinfo, const char *prefix,
								   LakeSelector *selector);

#endif							/* LAKE_VERSION_ARGS_H */
