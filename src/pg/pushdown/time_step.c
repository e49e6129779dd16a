/*
 * The functions of a date or timestamp that a pushed-down condition can apply to a column.
 *
 * Each preserves or reverses the order of its inputs, apart from changes of the clock and the
 * unequal lengths of months.  time_range.c relies on that.
 */
#include "postgres.h"

#include "nodes/nodeFuncs.h"
#include "parser/scansup.h"
#include "utils/builtins.h"
#include "utils/datetime.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "pg/pushdown/time_step.h"

/* The meaning of the argument besides the date or timestamp */
typedef enum OtherArgument
{
	ARGUMENT_NONE,
	ARGUMENT_UNIT,
	ARGUMENT_YEAR,
	ARGUMENT_ZONE,
	ARGUMENT_DURATION,			/* an interval or a number of days, which
								 * comes second */
	ARGUMENT_TIME				/* of the same type, on either side of the
								 * minus */
} OtherArgument;

typedef struct TimeFunction
{
	Oid			oid;
	OtherArgument other;
	bool		uses_zone;
} TimeFunction;

static const TimeFunction functions[] = {
	{F_DATE_TIMESTAMP, ARGUMENT_NONE, false},
	{F_DATE_TIMESTAMPTZ, ARGUMENT_NONE, true},
	{F_TIMESTAMP_DATE, ARGUMENT_NONE, false},
	{F_TIMESTAMP_TIMESTAMPTZ, ARGUMENT_NONE, true},
	{F_TIMESTAMPTZ_DATE, ARGUMENT_NONE, true},
	{F_TIMESTAMPTZ_TIMESTAMP, ARGUMENT_NONE, true},
	{F_DATE_TRUNC_TEXT_TIMESTAMP, ARGUMENT_UNIT, false},
	{F_DATE_TRUNC_TEXT_TIMESTAMPTZ, ARGUMENT_UNIT, true},
	{F_DATE_TRUNC_TEXT_TIMESTAMPTZ_TEXT, ARGUMENT_UNIT, true},
	{F_TIMEZONE_TEXT_TIMESTAMP, ARGUMENT_ZONE, true},
	{F_TIMEZONE_TEXT_TIMESTAMPTZ, ARGUMENT_ZONE, true},
	{F_EXTRACT_TEXT_DATE, ARGUMENT_YEAR, false},
	{F_EXTRACT_TEXT_TIMESTAMP, ARGUMENT_YEAR, false},
	{F_EXTRACT_TEXT_TIMESTAMPTZ, ARGUMENT_YEAR, true},
	{F_DATE_PART_TEXT_TIMESTAMP, ARGUMENT_YEAR, false},
	{F_DATE_PART_TEXT_TIMESTAMPTZ, ARGUMENT_YEAR, true},
	{F_DATE_PLI, ARGUMENT_DURATION, false},
	{F_DATE_MII, ARGUMENT_DURATION, false},
	{F_DATE_PL_INTERVAL, ARGUMENT_DURATION, false},
	{F_DATE_MI_INTERVAL, ARGUMENT_DURATION, false},
	{F_TIMESTAMP_PL_INTERVAL, ARGUMENT_DURATION, false},
	{F_TIMESTAMP_MI_INTERVAL, ARGUMENT_DURATION, false},
	{F_TIMESTAMPTZ_PL_INTERVAL, ARGUMENT_DURATION, true},
	{F_TIMESTAMPTZ_MI_INTERVAL, ARGUMENT_DURATION, true},
	{F_DATE_MI, ARGUMENT_TIME, false},
	{F_TIMESTAMP_MI, ARGUMENT_TIME, false},
	{F_TIMESTAMPTZ_MI, ARGUMENT_TIME, false},
};

static const TimeFunction *
find_function(Oid oid)
{
	for (int i = 0; i < lengthof(functions); i++)
	{
		if (functions[i].oid == oid)
			return &functions[i];
	}
	return NULL;
}

/* Returns the value of a text constant, or "" for any other expression. */
static char *
constant_text(const Node *node)
{
	if (!IsA(node, Const) || ((const Const *) node)->constisnull)
		return pstrdup("");
	return TextDatumGetCString(((const Const *) node)->constvalue);
}

/* Is this a unit that date_trunc accepts, or the year if only_year is set? */
static bool
is_supported_unit(const Node *node, bool only_year)
{
	static const int units[] = {
		DTK_YEAR, DTK_MILLENNIUM, DTK_CENTURY, DTK_DECADE, DTK_QUARTER, DTK_MONTH,
		DTK_WEEK, DTK_DAY, DTK_HOUR, DTK_MINUTE, DTK_SECOND, DTK_MILLISEC
	};
	char	   *name = constant_text(node);
	int			unit;

	if (DecodeUnits(0, downcase_identifier(name, strlen(name), false, false), &unit) != UNITS)
		return false;
	for (int i = 0; i < (only_year ? 1 : lengthof(units)); i++)
	{
		if (units[i] == unit)
			return true;
	}
	return false;
}

/*
 * Returns the zone that a constant names, or NULL.  Abbreviations, which take
 * precedence over the names of zones, are not supported, apart from UTC.
 */
static pg_tz *
constant_zone(const Node *node)
{
	char	   *name = constant_text(node);

	return strchr(name, '/') != NULL || pg_strcasecmp(name, "UTC") == 0 ?
		pg_tzset(name) : NULL;
}

/* Sets the position of the input.  Returns false unless the other arguments are supported. */
static bool
match_arguments(const PushScope *scope, OtherArgument other, TimeStep *step)
{
	Node	   *first = linitial(step->arguments);

	switch (other)
	{
		case ARGUMENT_NONE:
			return true;
		case ARGUMENT_UNIT:
		case ARGUMENT_YEAR:
			step->position = 1;
			return is_supported_unit(first, other == ARGUMENT_YEAR);
		case ARGUMENT_ZONE:
			step->position = 1;
			return true;
		case ARGUMENT_DURATION:
			return push_is_literal(scope, lsecond(step->arguments));
		case ARGUMENT_TIME:
			step->position = push_is_literal(scope, first) ? 1 : 0;
			return step->position == 1 || push_is_literal(scope, lsecond(step->arguments));
	}
	return false;
}

/* Returns the zone that a call uses, or NULL if that is not known. */
static pg_tz *
find_zone(OtherArgument other, const List *arguments)
{
	if (other == ARGUMENT_ZONE)
		return constant_zone(linitial(arguments));
	if (list_length(arguments) == 3)
		return constant_zone(lthird(arguments));
	return session_timezone;
}

TimeStep *
time_step_match(const PushScope *scope, Node *node)
{
	TimeStep	step = {0};
	const TimeFunction *function;

	if (IsA(node, FuncExpr))
	{
		step.function = ((FuncExpr *) node)->funcid;
		step.arguments = ((FuncExpr *) node)->args;
	}
	else if (IsA(node, OpExpr))
	{
		step.function = get_opcode(((OpExpr *) node)->opno);
		step.arguments = ((OpExpr *) node)->args;
	}
	function = find_function(step.function);
	if (function == NULL || !match_arguments(scope, function->other, &step))
		return NULL;
	if (function->uses_zone && (step.zone = find_zone(function->other, step.arguments)) == NULL)
		return NULL;
	Assert(list_length(step.arguments) <= MAX_STEP_ARGUMENTS);
	step.input_type = getBaseType(exprType(list_nth(step.arguments, step.position)));
	step.result_type = exprType(node);
	step.is_arithmetic = function->other == ARGUMENT_DURATION || function->other == ARGUMENT_TIME;
	return memcpy(palloc(sizeof step), &step, sizeof step);
}
