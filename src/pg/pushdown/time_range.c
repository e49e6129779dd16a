/*
 * Conditions on a truncated date or timestamp, as ranges of the column.
 *
 * The supported functions never decrease as their argument grows.  The rows
 * with "f(column) >= value" are therefore those from some point on, which we
 * find by bisection.  That calls PostgreSQL's own functions, so none of their
 * calendar rules is repeated here.
 *
 * The exception is a clock that is set back: in St. John's, 00:01 used to be
 * followed by 23:01 of the previous day.  Near the point that we found, each
 * period with a constant UTC offset is therefore searched separately.
 */
#include "postgres.h"

#include "access/nbtree.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "parser/scansup.h"
#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/datetime.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"
#include "utils/typcache.h"

#include "base/bits.h"
#include "pg/pushdown/column_operand.h"
#include "pg/pushdown/time_range.h"
#include "pg/util/epoch.h"

/* The days since 1970 that are searched.  All are finite, and no function overflows for them. */
#define FIRST_DAY	INT64CONST(-2000000)
#define LAST_DAY	(INFINITY_DAY - 100)

/* More than the difference between any two UTC offsets of a time zone */
#define MAX_CLOCK_CHANGE	(15 * USECS_PER_DAY)

#define MAX_CALLS	4

/* The meaning of the text argument that precedes the date or timestamp */
typedef enum FirstArgument
{
	ARGUMENT_NONE,
	ARGUMENT_UNIT,
	ARGUMENT_YEAR,
	ARGUMENT_ZONE
} FirstArgument;

static const struct
{
	Oid			function;
	FirstArgument first;
	bool		uses_zone;
}			functions[] = {
	{F_DATE_TIMESTAMP, ARGUMENT_NONE, false},
	{F_DATE_TIMESTAMPTZ, ARGUMENT_NONE, true},
	{F_TIMESTAMP_DATE, ARGUMENT_NONE, false},
	{F_TIMESTAMPTZ_DATE, ARGUMENT_NONE, true},
	{F_DATE_TRUNC_TEXT_TIMESTAMP, ARGUMENT_UNIT, false},
	{F_DATE_TRUNC_TEXT_TIMESTAMPTZ, ARGUMENT_UNIT, true},
	{F_DATE_TRUNC_TEXT_TIMESTAMPTZ_TEXT, ARGUMENT_UNIT, true},
	{F_TIMEZONE_TEXT_TIMESTAMPTZ, ARGUMENT_ZONE, true},
	{F_EXTRACT_TEXT_DATE, ARGUMENT_YEAR, false},
	{F_EXTRACT_TEXT_TIMESTAMP, ARGUMENT_YEAR, false},
	{F_EXTRACT_TEXT_TIMESTAMPTZ, ARGUMENT_YEAR, true},
	{F_DATE_PART_TEXT_TIMESTAMP, ARGUMENT_YEAR, false},
	{F_DATE_PART_TEXT_TIMESTAMPTZ, ARGUMENT_YEAR, true},
};

/* ---- recognizing operands ---- */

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

/* Returns the position of the date or timestamp among the arguments. */
static int
time_argument(const FuncExpr *call)
{
	return list_length(call->args) == 1 ? 0 : 1;
}

/* Checks a call.  Sets *zone to the time zone that it uses, or to NULL. */
static bool
is_supported_call(const FuncExpr *call, pg_tz * *zone)
{
	for (int i = 0; i < lengthof(functions); i++)
	{
		FirstArgument first = functions[i].first;

		if (functions[i].function != call->funcid)
			continue;
		if ((first == ARGUMENT_UNIT || first == ARGUMENT_YEAR) &&
			!is_supported_unit(linitial(call->args), first == ARGUMENT_YEAR))
			return false;
		if (first == ARGUMENT_ZONE)
			*zone = constant_zone(linitial(call->args));
		else if (list_length(call->args) == 3)
			*zone = constant_zone(lthird(call->args));
		else
			*zone = functions[i].uses_zone ? session_timezone : NULL;
		return *zone != NULL || !functions[i].uses_zone;
	}
	return false;
}

bool
time_operand_match(const LakeRelation *relation, Index varno, Node *node,
				   TimeOperand *operand)
{
	bool		has_outer_zone = false;
	Operand		column;

	memset(operand, 0, sizeof *operand);
	operand->type_oid = exprType(node);
	while (IsA(node, FuncExpr) && list_length(operand->calls) < MAX_CALLS)
	{
		FuncExpr   *call = (FuncExpr *) node;

		has_outer_zone |= operand->zone != NULL;
		if (!is_supported_call(call, &operand->zone))
			return false;
		operand->calls = lcons(call, operand->calls);
		node = list_nth(call->args, time_argument(call));
	}
	if (operand->calls == NIL || !column_operand_match(relation, varno, node, &column))
		return false;
	operand->field = column.field;
	/* Successive midnights are in order in every time zone. */
	if (column.type_oid == DATEOID)
	{
		operand->zone = NULL;
		return true;
	}
	/* We know the changes of the clock only in terms of the column's values. */
	return !has_outer_zone;
}

/* ---- searching ---- */

typedef struct Search
{
	LakeArena  *arena;
	const TimeOperand *operand;
	FmgrInfo	calls[MAX_CALLS];
	FmgrInfo	compare;		/* B-tree comparison of the result with value */
	Datum		value;
	bool		is_strict;		/* are we looking for > instead of >= ? */
} Search;

/* Evaluates the comparison for a stored value of the column. */
static bool
reaches(Search *search, int64 stored)
{
	Datum		datum = search->operand->field->type->kind == LAKE_DATE ?
		DateADTGetDatum(stored - DAYS_1970_TO_2000) :
		TimestampGetDatum(stored - USECS_1970_TO_2000);
	ListCell   *cell;

	foreach(cell, search->operand->calls)
	{
		const List *args = ((FuncExpr *) lfirst(cell))->args;
		FmgrInfo   *function = &search->calls[foreach_current_index(cell)];

		if (list_length(args) == 1)
			datum = FunctionCall1(function, datum);
		else if (list_length(args) == 2)
			datum = FunctionCall2(function, linitial_node(Const, args)->constvalue, datum);
		else
			datum = FunctionCall3(function, linitial_node(Const, args)->constvalue, datum,
								  lthird_node(Const, args)->constvalue);
	}
	return DatumGetInt32(FunctionCall2(&search->compare, datum, search->value)) >=
		(search->is_strict ? 1 : 0);
}

/* Returns the first value in [low, end) that reaches(), or else end. */
static int64
bisect(Search *search, int64 low, int64 end)
{
	while (low < end)
	{
		int64		middle = low + (end - low) / 2;

		if (reaches(search, middle))
			end = middle;
		else
			low = middle + 1;
	}
	return low;
}

/* Returns the next change of the UTC offset after a time, or at most limit. */
static int64
next_transition(const pg_tz * zone, int64 time, int64 limit)
{
	pg_time_t	seconds = bits_floor_div(time, USECS_PER_SEC);
	pg_time_t	boundary;
	long		offsets[2];
	int			is_dst[2];
	int			found = pg_next_dst_boundary(&seconds, &offsets[0], &is_dst[0], &boundary,
											 &offsets[1], &is_dst[1], zone);

	if (found < 0 || (found > 0 && boundary <= seconds))
		elog(ERROR, "could not find the next time zone transition");
	return found == 0 || boundary > limit / USECS_PER_SEC ? limit :
		Min(boundary * USECS_PER_SEC, limit);
}

static Predicate *
compare_column(const Search *search, PredicateOp op, int64 stored)
{
	LakeValue	value = {.i = stored};

	return predicate_leaf(search->arena, op, search->operand->field, &value, 1);
}

/* Combines two predicates.  left may be NULL, and right is NULL for NOT. */
static Predicate *
combine(LakeArena *arena, PredicateOp op, Predicate *left, Predicate *right)
{
	Predicate **children = lake_alloc_array(arena, 2, sizeof *children);

	if (left == NULL)
		return right;
	children[0] = left;
	children[1] = right;
	return predicate_combine(arena, op, children, right == NULL ? 1 : 2);
}

/* Finds the exact ranges, given one point at which reaches() becomes true. */
static Predicate *
search_transitions(Search *search, int64 point)
{
	int64		limit = point + MAX_CLOCK_CHANGE;
	int64		start = point - MAX_CLOCK_CHANGE;
	int64		open = start;	/* values from here to start all qualify */
	Predicate  *ranges = NULL;

	while (start < limit)
	{
		int64		end = next_transition(search->operand->zone, start, limit);
		int64		first = bisect(search, start, end);

		if (first > start && open < start)
			ranges = combine(search->arena, PREDICATE_OR, ranges,
							 combine(search->arena, PREDICATE_AND,
									 compare_column(search, PREDICATE_GE, open),
									 compare_column(search, PREDICATE_LT, start)));
		if (first > start)
			open = first;
		start = end;
	}
	return combine(search->arena, PREDICATE_OR, ranges,
				   compare_column(search, PREDICATE_GE, open));
}

/* Translates "operand >= value", or ">" if is_strict.  May return NULL. */
static Predicate *
search_from(Search *search, bool is_strict)
{
	int64		day = UNITS_PER_DAY(search->operand->field->type);
	int64		point;

	search->is_strict = is_strict;
	point = bisect(search, FIRST_DAY * day, LAST_DAY * day);
	if (point == FIRST_DAY * day || point == LAST_DAY * day)
		return NULL;
	if (search->operand->zone != NULL)
		return search_transitions(search, point);
	return compare_column(search, PREDICATE_GE, point);
}

Predicate *
time_range_predicate(LakeArena *arena, const TimeOperand *operand, PredicateOp op,
					 Oid type_oid, Datum value)
{
	Oid			family = lookup_type_cache(operand->type_oid, TYPECACHE_BTREE_OPFAMILY)->btree_opf;
	Oid			compare = get_opfamily_proc(family, operand->type_oid, type_oid, BTORDER_PROC);
	Search		search = {.arena = arena, .operand = operand, .value = value};
	Predicate  *from;
	Predicate  *after;
	ListCell   *cell;

	if (!OidIsValid(compare))
		return NULL;
	fmgr_info(compare, &search.compare);
	foreach(cell, operand->calls)
		fmgr_info(((FuncExpr *) lfirst(cell))->funcid, &search.calls[foreach_current_index(cell)]);
	from = search_from(&search, op == PREDICATE_GT || op == PREDICATE_LE);
	if (from == NULL || op == PREDICATE_GE || op == PREDICATE_GT)
		return from;
	/* NOT is safe, since all leaves are comparisons of the same column. */
	if (op == PREDICATE_LT || op == PREDICATE_LE)
		return combine(arena, PREDICATE_NOT, from, NULL);
	after = search_from(&search, true);
	if (after == NULL)
		return NULL;
	if (op == PREDICATE_EQ)
		return combine(arena, PREDICATE_AND, from, combine(arena, PREDICATE_NOT, after, NULL));
	return combine(arena, PREDICATE_OR, combine(arena, PREDICATE_NOT, from, NULL), after);
}
