/*
 * The functions of a date or timestamp that a pushed-down condition can apply to a column.
 */
#ifndef LAKE_TIME_STEP_H
#define LAKE_TIME_STEP_H

#include "pgtime.h"

#include "pg/pushdown/push_scope.h"

#define MAX_STEP_ARGUMENTS 3

/* One call, such as date_trunc('month', input), input::date or input + interval '1 day' */
typedef struct TimeStep
{
	Oid			function;
	List	   *arguments;		/* literals, apart from the input */
	int			position;		/* of the input among them */
	Oid			input_type;		/* date, timestamp or timestamptz */
	Oid			result_type;
	pg_tz	   *zone;			/* whose rules it applies, or NULL */
	bool		is_arithmetic;	/* does it add or subtract? */
} TimeStep;

/*
 * Returns the palloc'd step that computes node, or NULL if that is not supported.  The result is
 * valid until TimeZone changes.
 */
extern TimeStep *time_step_match(const PushScope *scope, Node *node);

/* Does the result fall as the input rises, because the input is subtracted? */
static inline bool
time_step_is_falling(const TimeStep *step)
{
	return step->is_arithmetic && step->position == 1;
}

#endif							/* LAKE_TIME_STEP_H */
