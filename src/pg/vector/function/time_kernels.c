/*
 * Kernels for functions and operators on timestamps and intervals.
 *
 * They decline infinities and distant years, so no computation can overflow.
 */
#include "postgres.h"

#include "parser/scansup.h"
#include "utils/datetime.h"
#include "utils/timestamp.h"

#include "base/bits.h"
#include "kernel/packed_decimal.h"
#include "pg/util/epoch.h"
#include "pg/vector/function/time_kernels.h"
#include "pg/vector/function/zone_cache.h"

/* Ordinary timestamps are this close to 2000, which makes their years 83 to 3916. */
#define MAX_DAYS		700000
#define MAX_USECS		(MAX_DAYS * USECS_PER_DAY)
#define MAX_MONTHS		900

#define MAX_FORMAT_BYTES 64

/* Variants */
#define ZONED			0x01	/* the timestamp argument has a time zone */
#define AS_FLOAT		0x02	/* date_part() rather than extract() */
#define SUBTRACTS		0x04

typedef struct TimeState
{
	ZoneCache  *zones;
	int			unit;			/* DTK_DAY, for example */
	char		format[MAX_FORMAT_BYTES + 1];	/* see prepare_format() */
	int			format_bytes;	/* of the result */
} TimeState;

static bool
prepare_zones(FunctionKernel *kernel, const Word *args)
{
	TimeState  *state = kernel->state = palloc0(sizeof *state);

	state->zones = zone_cache_create();
	return true;
}

/* Decodes the name of a field, which is the first argument. */
static bool
prepare_unit(FunctionKernel *kernel, const Word *args)
{
	TimeState  *state = kernel->state = palloc0(sizeof *state);
	LakeBytes	name = kernel_bytes(args[0]);
	char	   *lower = downcase_truncate_identifier((const char *) name.data, name.len, false);
	int			type = DecodeUnits(0, lower, &state->unit);

	if (kernel->variant & ZONED)
		state->zones = zone_cache_create();
	if (type != UNKNOWN_FIELD)
		return type == UNITS;

	/* The other names in this table are not valid for date_trunc(). */
	type = DecodeSpecial(0, lower, &state->unit);
	return (type == RESERV && state->unit == DTK_EPOCH) ||
		(type == UNITS && (state->unit == DTK_DOW || state->unit == DTK_ISODOW ||
						   state->unit == DTK_DOY || state->unit == DTK_ISOYEAR));
}

static inline bool
is_ordinary(int64 time)
{
	return time > -MAX_USECS && time < MAX_USECS;
}

/* Returns the session's zone if the function's argument has a zone, and else NULL. */
static inline const pg_tz *
zone_of(const FunctionKernel *kernel)
{
	return (kernel->variant & ZONED) ? session_timezone : NULL;
}

static inline bool
to_local(FunctionKernel *kernel, const pg_tz * zone, int64 *time)
{
	return is_ordinary(*time) &&
		(zone == NULL || zone_to_local(((TimeState *) kernel->state)->zones, zone, time));
}

static inline bool
to_utc(FunctionKernel *kernel, const pg_tz * zone, int64 *time)
{
	return is_ordinary(*time) &&
		(zone == NULL || zone_to_utc(((TimeState *) kernel->state)->zones, zone, time));
}

static inline int
day_of(int64 time)
{
	return (int) bits_floor_div(time, USECS_PER_DAY);
}

/* Returns the time since the last multiple of a step, which divides a day. */
static inline int64
time_within(int64 time, int64 step)
{
	return (uint64) (time + 2 * MAX_USECS) % step;
}

static inline int
days_since_monday(int day)
{
	return (day + POSTGRES_EPOCH_JDATE) % 7;
}

static inline struct pg_tm
date_of(int64 time)
{
	struct pg_tm date;

	j2date(day_of(time) + POSTGRES_EPOCH_JDATE, &date.tm_year, &date.tm_mon, &date.tm_mday);
	return date;
}

static inline int64
midnight_of(int year, int month, int day)
{
	return (date2j(year, month, day) - POSTGRES_EPOCH_JDATE) * USECS_PER_DAY;
}

/* ---- conversions ---- */

static RowResult
compute_date(FunctionKernel *kernel, const Word *args, Word *result)
{
	int64		time = args[0];

	if (!to_local(kernel, zone_of(kernel), &time))
		return ROW_DECLINED;
	return kernel_return(day_of(time), result);
}

/* Computes AT TIME ZONE, or with one argument, a cast between the timestamp types. */
static RowResult
compute_at_zone(FunctionKernel *kernel, const Word *args, Word *result)
{
	const		pg_tz *zone = kernel->arg_count == 1 ? session_timezone :
	zone_cache_find(((TimeState *) kernel->state)->zones, kernel_bytes(args[0]));

	*result = args[kernel->arg_count - 1];
	if (zone == NULL)
		return ROW_DECLINED;
	if (kernel->variant & ZONED)
		return to_local(kernel, zone, result) ? ROW_VALUE : ROW_DECLINED;
	return to_utc(kernel, zone, result) ? ROW_VALUE : ROW_DECLINED;
}

/* ---- date_trunc() and extract() ---- */

static RowResult
compute_truncation(FunctionKernel *kernel, const Word *args, Word *result)
{
	TimeState  *state = kernel->state;
	const		pg_tz *zone = zone_of(kernel);
	int64		time = args[1];
	struct pg_tm date;

	if ((kernel->arg_count == 3 &&
		 (zone = zone_cache_find(state->zones, kernel_bytes(args[2]))) == NULL) ||
		!to_local(kernel, zone, &time))
		return ROW_DECLINED;
	switch (state->unit)
	{
			/* For units below a day, the result keeps the argument's offset. */
		case DTK_SECOND:
			return kernel_return(args[1] - time_within(time, USECS_PER_SEC), result);
		case DTK_MINUTE:
			return kernel_return(args[1] - time_within(time, USECS_PER_MINUTE), result);
		case DTK_HOUR:
			return kernel_return(args[1] - time_within(time, USECS_PER_HOUR), result);
		case DTK_DAY:
			*result = time - time_within(time, USECS_PER_DAY);
			break;
		case DTK_WEEK:
			*result = (day_of(time) - days_since_monday(day_of(time))) * USECS_PER_DAY;
			break;
		case DTK_MONTH:
			*result = (day_of(time) - date_of(time).tm_mday + 1) * USECS_PER_DAY;
			break;
		case DTK_QUARTER:
			date = date_of(time);
			*result = midnight_of(date.tm_year, (date.tm_mon - 1) / 3 * 3 + 1, 1);
			break;
		case DTK_YEAR:
			*result = midnight_of(date_of(time).tm_year, 1, 1);
			break;
		default:
			return ROW_DECLINED;
	}
	return to_utc(kernel, zone, result) ? ROW_VALUE : ROW_DECLINED;
}

/* Returns a field of a local time that is a whole number, or else -1. */
static inline int
integer_field(int unit, int64 time)
{
	struct pg_tm date;

	switch (unit)
	{
		case DTK_MINUTE:
			return time_within(time, USECS_PER_HOUR) / USECS_PER_MINUTE;
		case DTK_HOUR:
			return time_within(time, USECS_PER_DAY) / USECS_PER_HOUR;
		case DTK_DOW:
			return (days_since_monday(day_of(time)) + 1) % 7;
		case DTK_ISODOW:
			return days_since_monday(day_of(time)) + 1;
	}
	date = date_of(time);
	switch (unit)
	{
		case DTK_DAY:
			return date.tm_mday;
		case DTK_DOY:
			return day_of(time - midnight_of(date.tm_year, 1, 1)) + 1;
		case DTK_WEEK:
			return date2isoweek(date.tm_year, date.tm_mon, date.tm_mday);
		case DTK_MONTH:
			return date.tm_mon;
		case DTK_QUARTER:
			return (date.tm_mon - 1) / 3 + 1;
		case DTK_YEAR:
			return date.tm_year;
		case DTK_ISOYEAR:
			return date2isoyear(date.tm_year, date.tm_mon, date.tm_mday);
	}
	return -1;
}

/*
 * Returns seconds plus microseconds, as a numeric or a float.  A float's rounding
 * depends on how the two are divided, so callers must follow the server in that.
 */
static inline RowResult
return_seconds(const FunctionKernel *kernel, int64 seconds, int64 usecs, Word *result)
{
	if (kernel->variant & AS_FLOAT)
		return kernel_return(word_from_double(seconds + usecs / 1000000.0), result);
	usecs += seconds * USECS_PER_SEC;
	if (usecs < PACKED_MIN_VALUE || usecs > PACKED_MAX_VALUE)
		return ROW_DECLINED;
	return kernel_return(packed_make(usecs, 6), result);
}

static RowResult
compute_field(FunctionKernel *kernel, const Word *args, Word *result)
{
	int			unit = ((TimeState *) kernel->state)->unit;
	int64		time = args[1];
	int			field;

	if (!to_local(kernel, zone_of(kernel), &time))
		return ROW_DECLINED;
	if (unit == DTK_EPOCH)
		return return_seconds(kernel, 0, args[1] + USECS_1970_TO_2000, result);
	if (unit == DTK_SECOND)
		return return_seconds(kernel, time_within(time, USECS_PER_MINUTE) / USECS_PER_SEC,
							  time_within(time, USECS_PER_SEC), result);
	if ((field = integer_field(unit, time)) < 0)
		return ROW_DECLINED;
	return kernel_return((kernel->variant & AS_FLOAT) ? word_from_double(field) :
						 packed_make(field, 0), result);
}

/* ---- to_char() ---- */

static const char *const format_fields[] = {"YYYY", "MM", "DD", "HH24", "MI", "SS"};

/* Copies the format, replacing each field with a byte that is its index plus one. */
static bool
prepare_format(FunctionKernel *kernel, const Word *args)
{
	LakeBytes	bytes = kernel_bytes(args[1]);
	const char *format = pnstrdup((const char *) bytes.data, bytes.len);
	TimeState  *state;

	prepare_zones(kernel, args);
	state = kernel->state;
	if (bytes.len == 0 || bytes.len > MAX_FORMAT_BYTES)
		return false;
	for (char *out = state->format; *format != '\0'; out++)
	{
		int			field = 0;

		while (field < lengthof(format_fields) &&
			   strncmp(format, format_fields[field], strlen(format_fields[field])) != 0)
			field++;
		if (field == lengthof(format_fields))
		{
			if (strchr("-/:. ", *format) == NULL)
				return false;
			*out = *format++;
			state->format_bytes++;
			continue;
		}
		*out = field + 1;
		format += strlen(format_fields[field]);
		state->format_bytes += field == 0 ? 4 : 2;
		/* DDD and SSSS are other fields. */
		if (format[0] == format[-1])
			return false;
	}
	return true;
}

static RowResult
compute_format(FunctionKernel *kernel, const Word *args, Word *result)
{
	const TimeState *state = kernel->state;
	int64		time = args[0];
	int			fields[lengthof(format_fields)];
	int			seconds;
	uint8	   *out;

	if (!to_local(kernel, zone_of(kernel), &time))
		return ROW_DECLINED;
	j2date(day_of(time) + POSTGRES_EPOCH_JDATE, &fields[0], &fields[1], &fields[2]);
	seconds = time_within(time, USECS_PER_DAY) / USECS_PER_SEC;
	fields[3] = seconds / SECS_PER_HOUR;
	fields[4] = seconds / SECS_PER_MINUTE % MINS_PER_HOUR;
	fields[5] = seconds % SECS_PER_MINUTE;
	out = kernel_alloc_text(kernel, state->format_bytes, result);
	for (const char *item = state->format; *item != '\0'; item++)
	{
		if (*item > lengthof(fields))
		{
			*out++ = *item;
			continue;
		}
		if (*item == 1)
		{
			*out++ = '0' + fields[0] / 1000;
			*out++ = '0' + fields[0] / 100 % 10;
		}
		*out++ = '0' + fields[*item - 1] / 10 % 10;
		*out++ = '0' + fields[*item - 1] % 10;
	}
	return ROW_VALUE;
}

/* ---- intervals ---- */

static inline bool
is_ordinary_interval(const Interval *span)
{
	return is_ordinary(span->time) && span->day > -MAX_DAYS && span->day < MAX_DAYS &&
		span->month > -MAX_MONTHS && span->month < MAX_MONTHS;
}

static int64
add_months(int64 time, int months)
{
	struct pg_tm date = date_of(time);
	int			total = date.tm_year * MONTHS_PER_YEAR + date.tm_mon - 1 + months;
	int			year = total / MONTHS_PER_YEAR;
	int			month = total % MONTHS_PER_YEAR;

	return midnight_of(year, month + 1, Min(date.tm_mday, day_tab[isleap(year)][month])) +
		time_within(time, USECS_PER_DAY);
}

/* Months and then days are added in local time, and each result is resolved to UTC. */
static RowResult
compute_addition(FunctionKernel *kernel, const Word *args, Word *result)
{
	const Interval *span = word_to_pointer(args[1]);
	const		pg_tz *zone = zone_of(kernel);
	int			sign = (kernel->variant & SUBTRACTS) ? -1 : 1;
	int64		time = args[0];

	if (!is_ordinary(time) || !is_ordinary_interval(span))
		return ROW_DECLINED;
	if (span->month != 0)
	{
		if (!to_local(kernel, zone, &time))
			return ROW_DECLINED;
		time = add_months(time, sign * span->month);
		if (!to_utc(kernel, zone, &time))
			return ROW_DECLINED;
	}
	if (span->day != 0)
	{
		if (!to_local(kernel, zone, &time))
			return ROW_DECLINED;
		time += sign * span->day * USECS_PER_DAY;
		if (!to_utc(kernel, zone, &time))
			return ROW_DECLINED;
	}
	return kernel_return(time + sign * span->time, result);
}

static RowResult
compute_difference(FunctionKernel *kernel, const Word *args, Word *result)
{
	Interval   *span;

	if (!is_ordinary(args[0]) || !is_ordinary(args[1]))
		return ROW_DECLINED;
	span = kernel_alloc(kernel, sizeof *span);
	span->time = (args[0] - args[1]) % USECS_PER_DAY;
	span->day = (args[0] - args[1]) / USECS_PER_DAY;
	span->month = 0;
	return kernel_return(word_from_pointer(span), result);
}

/* Computes date_bin(stride, time, origin).  Servers differ for a time before the origin. */
static RowResult
compute_bin(FunctionKernel *kernel, const Word *args, Word *result)
{
	const Interval *span = word_to_pointer(args[0]);
	int64		stride;

	if (!is_ordinary_interval(span) || span->month != 0 || !is_ordinary(args[1]) ||
		!is_ordinary(args[2]) || args[1] < args[2])
		return ROW_DECLINED;
	stride = span->day * USECS_PER_DAY + span->time;
	if (stride <= 0)
		return ROW_DECLINED;
	return kernel_return(args[1] - (args[1] - args[2]) % stride, result);
}

static RowResult
compute_interval_field(FunctionKernel *kernel, const Word *args, Word *result)
{
	const Interval *span = word_to_pointer(args[1]);

	if (((TimeState *) kernel->state)->unit != DTK_EPOCH || span->month != 0 ||
		!is_ordinary_interval(span))
		return ROW_DECLINED;
	return return_seconds(kernel, (int64) span->day * SECS_PER_DAY, span->time, result);
}

#define FIXED_UNIT		(KERNEL_CHEAP | KERNEL_FIXED(0))

const KernelSpec time_kernels[] = {
	{"timestamp_date", compute_date, 0, KERNEL_CHEAP},
	{"timestamptz_date", compute_date, ZONED, KERNEL_CHEAP, prepare_zones},
	{"timestamp_zone", compute_at_zone, 0, KERNEL_CHEAP, prepare_zones},
	{"timestamptz_zone", compute_at_zone, ZONED, KERNEL_CHEAP, prepare_zones},
	{"timestamp_timestamptz", compute_at_zone, 0, KERNEL_CHEAP, prepare_zones},
	{"timestamptz_timestamp", compute_at_zone, ZONED, KERNEL_CHEAP, prepare_zones},
	{"timestamp_trunc", compute_truncation, 0, FIXED_UNIT, prepare_unit},
	{"timestamptz_trunc", compute_truncation, ZONED, FIXED_UNIT, prepare_unit},
	{"timestamptz_trunc_zone", compute_truncation, ZONED, FIXED_UNIT, prepare_unit},
	{"extract_timestamp", compute_field, 0, FIXED_UNIT, prepare_unit},
	{"extract_timestamptz", compute_field, ZONED, FIXED_UNIT, prepare_unit},
	{"timestamp_part", compute_field, AS_FLOAT, FIXED_UNIT, prepare_unit},
	{"timestamptz_part", compute_field, ZONED | AS_FLOAT, FIXED_UNIT, prepare_unit},
	{"timestamp_to_char", compute_format, 0, KERNEL_FIXED(1), prepare_format},
	{"timestamptz_to_char", compute_format, ZONED, KERNEL_FIXED(1), prepare_format},
	{"timestamp_pl_interval", compute_addition, 0, KERNEL_CHEAP},
	{"timestamp_mi_interval", compute_addition, SUBTRACTS, KERNEL_CHEAP},
	{"timestamptz_pl_interval", compute_addition, ZONED, KERNEL_CHEAP, prepare_zones},
	{"timestamptz_mi_interval", compute_addition, ZONED | SUBTRACTS, KERNEL_CHEAP, prepare_zones},
	{"timestamp_mi", compute_difference, 0, KERNEL_CHEAP},
	{"timestamp_bin", compute_bin, 0, KERNEL_CHEAP},
	{"timestamptz_bin", compute_bin, 0, KERNEL_CHEAP},
	{"extract_interval", compute_interval_field, 0, FIXED_UNIT, prepare_unit},
	{"interval_part", compute_interval_field, AS_FLOAT, FIXED_UNIT, prepare_unit},
	{NULL}
};
