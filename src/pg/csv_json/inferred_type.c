/*
 * Choosing a type that holds some text values without changing them.
 *
 * Input functions are too lenient to decide this: they drop leading zeros,
 * spaces and time zones, round, and read dates according to DateStyle.  So
 * only plain numbers, and dates that begin with the year, are recognized.  Callers
 * rewrite other spellings first.
 */
#include "postgres.h"

#include <float.h>
#include <math.h>

#include "catalog/pg_type.h"
#include "common/shortest_dec.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"

#include "pg/csv_json/fast_input.h"
#include "pg/csv_json/inferred_type.h"

#define INT64_DIGITS		18
#define MAX_PRECISION		38
#define MAX_SHOWN_BYTES		100

/* The digits that a numeric reserves for values beyond the sample */
#define SPARE_DIGITS		4

/* In order of preference */
enum
{
	AS_BOOLEAN, AS_BIGINT, AS_DOUBLE, AS_NUMERIC, AS_DATE
};
static const Oid candidates[] = {
	BOOLOID, INT8OID, FLOAT8OID, NUMERICOID, DATEOID, TIMESTAMPOID, TIMESTAMPTZOID
};

typedef struct NumberShape
{
	int			integer_digits;
	int			scale;
	bool		has_exponent;
} NumberShape;

static inline int
skip_digits(const char **at)
{
	const char *start = *at;

	while (**at >= '0' && **at <= '9')
		(*at)++;
	return *at - start;
}

/*
 * Recognizes a number and counts its digits.  Leading zeros are rejected,
 * because a postal code such as 01234 would lose them.
 */
static inline bool
is_number(const char *text, NumberShape *shape)
{
	const char *first = text + (*text == '-');
	const char *at = first;

	*shape = (NumberShape) {skip_digits(&at)};
	if ((shape->integer_digits == 0 && *at != '.') || (*first == '0' && shape->integer_digits > 1))
		return false;
	if (*at == '.')
	{
		at++;
		if ((shape->scale = skip_digits(&at)) == 0)
			return false;
	}
	if (*at == 'e' || *at == 'E')
	{
		/* Without a point or a sign, as in 12E3, it may well be a code. */
		if (*++at == '+' || *at == '-')
			at++;
		else if (shape->scale == 0)
			return false;
		shape->has_exponent = true;
		return skip_digits(&at) > 0 && *at == '\0';
	}
	return *at == '\0';
}

/* Does the nearest double have the same digits? */
static bool
fits_double(const char *text, const NumberShape *shape)
{
	char		printed[DOUBLE_SHORTEST_DECIMAL_LEN];
	const char *digit = printed;
	const char *first;
	double		value;

	if (!shape->has_exponent && shape->integer_digits + shape->scale <= DBL_DIG)
		return true;
	first = text + strspn(text, "-0.");
	if (*first < '1' || *first > '9')
		return true;
	value = fabs(strtod(text, NULL));
	if (!isnormal(value))
		return false;
	double_to_shortest_decimal_buf(value, printed);
	digit += strspn(digit, "0.");
	for (;;)
	{
		first += *first == '.';
		digit += *digit == '.';
		if (!isdigit((unsigned char) *first) && !isdigit((unsigned char) *digit))
			return true;
		if ((isdigit((unsigned char) *first) ? *first++ : '0') !=
			(isdigit((unsigned char) *digit) ? *digit++ : '0'))
			return false;
	}
}

static bool
fits_bigint(const char *text, const NumberShape *shape)
{
	if (shape->scale > 0 || shape->has_exponent || shape->integer_digits > INT64_DIGITS + 1)
		return false;
	return shape->integer_digits <= INT64_DIGITS ||
		strcmp(text, *text == '-' ? "-9223372036854775808" : "9223372036854775807") <= 0;
}

/* pandas and DuckDB write inf, and R writes Inf. */
static bool
is_infinite(const char *text)
{
	text += *text == '-';
	return strcmp(text, "Infinity") == 0 || strcmp(text, "inf") == 0 || strcmp(text, "Inf") == 0;
}

/* Spaces around it are ignored, as they are around numbers. */
static bool
is_boolean(const char *text)
{
	size_t		length;

	text += strspn(text, " ");
	length = strcspn(text, " ");
	if (text[length + strspn(text + length, " ")] != '\0')
		return false;
	return (length == 1 && (*text == 't' || *text == 'f')) ||
		(length == strlen("true") && pg_strncasecmp(text, "true", length) == 0) ||
		(length == strlen("false") && pg_strncasecmp(text, "false", length) == 0);
}

static bool
inferred_type_fits(const char *text, Oid type, int32 typmod)
{
	int			precision = (typmod - VARHDRSZ) >> 16;
	int			scale = (typmod - VARHDRSZ) & 0xffff;
	NumberShape shape;

	switch (type)
	{
		case BOOLOID:
			return is_boolean(text);
		case INT8OID:
			return is_number(text, &shape) && fits_bigint(text, &shape);
		case FLOAT8OID:
			return is_number(text, &shape) ? fits_double(text, &shape) :
				strcmp(text, "NaN") == 0 || is_infinite(text);
		case NUMERICOID:
			return is_number(text, &shape) && !shape.has_exponent &&
				(typmod < 0 || (shape.scale <= scale && shape.integer_digits <= precision - scale));
		case DATEOID:
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
			return fast_input_is_iso(text, type);
		default:
			return true;
	}
}

void
inferred_type_check(const char *text, Oid type, int32 typmod)
{
	if (text != NULL && !inferred_type_fits(text, type, typmod))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_TEXT_REPRESENTATION),
				errmsg("value \"%.*s\" does not fit the inferred type %s",
					   pg_mbcliplen(text, strlen(text), MAX_SHOWN_BYTES), text,
					   format_type_with_typemod(type, typmod)),
				errhint("Types are inferred from a sample. Declare the columns of the table instead."));
}

Oid
inferred_type_in_json(Oid type)
{
	for (int i = 0; i < AS_DATE; i++)
	{
		if (type == candidates[i])
			return JSONOID;
	}
	return type;
}

/* Returns a static copy of a common spelling of null, or NULL for other text. */
static const char *
find_null_marker(const char *text)
{
	static const char *const markers[] = {
		"NA", "N/A", "n/a", "#N/A", "nan", "null", "NULL", "None", "\\N", "-", "--", "?", ".", ".."
	};

	if (text[0] >= '0' && text[0] <= '9')
		return NULL;
	for (int i = 0; i < lengthof(markers); i++)
	{
		if (text[0] == markers[i][0] && strcmp(text, markers[i]) == 0)
			return markers[i];
	}
	return NULL;
}

bool
inferred_type_is_special(const char *text)
{
	return find_null_marker(text) != NULL || strcmp(text, "NaN") == 0 || is_infinite(text) ||
		strcmp(text + (*text == '-'), "infinity") == 0;
}

/* Notes a number.  Returns true if the column has both 1.1 and 1.10, which a number would merge. */
static bool
is_respelled_code(TypeEvidence *evidence, const char *text, const NumberShape *shape)
{
	const char *fraction = text + shape->integer_digits + 1;
	bool		is_padded = shape->scale > 1;
	int			tenths = 0;
	uint8		bit;

	if (*text == '-' || shape->scale == 0 || shape->has_exponent || shape->integer_digits > 3 ||
		*fraction == '0' || (is_padded && fraction[1 + strspn(fraction + 1, "0")] != '\0'))
		return false;
	for (const char *at = text; at <= fraction; at++)
		tenths = *at == '.' ? tenths : tenths * 10 + *at - '0';
	bit = 1 << tenths % BITS_PER_BYTE;
	evidence->tenths[is_padded][tenths / BITS_PER_BYTE] |= bit;
	return (evidence->tenths[!is_padded][tenths / BITS_PER_BYTE] & bit) != 0;
}

void
inferred_type_add(TypeEvidence *evidence, const char *text, bool is_json_string)
{
	const char *marker = is_json_string ? NULL : find_null_marker(text);
	NumberShape shape;

	if (marker != NULL)
		evidence->null_marker = marker;
	if (marker != NULL || (text[0] == '\0' && !is_json_string))
		return;
	if (is_json_string)
		evidence->excluded |= (1 << AS_DATE) - 1;
	if (is_json_string || !is_number(text, &shape))
	{
		for (int i = 0; i < lengthof(candidates); i++)
		{
			if ((evidence->excluded & (1 << i)) == 0 &&
				!inferred_type_fits(text, candidates[i], -1))
				evidence->excluded |= 1 << i;
		}
	}
	else
	{
		evidence->excluded |= ~(fits_bigint(text, &shape) << AS_BIGINT |
								fits_double(text, &shape) << AS_DOUBLE |
								!shape.has_exponent << AS_NUMERIC);
		if (is_respelled_code(evidence, text, &shape))
			evidence->excluded = ~0;
		evidence->has_integer |= shape.scale == 0;
		if (shape.scale > 0 && text[(*text == '-') + shape.integer_digits + shape.scale] == '0')
		{
			evidence->has_point_zero |= shape.scale == 1;
			evidence->has_padding |= shape.scale > 1;
		}
		evidence->scale_varies |= evidence->has_values && shape.scale != evidence->scale;
		evidence->scale = Max(evidence->scale, shape.scale);
		evidence->integer_digits = Max(evidence->integer_digits, shape.integer_digits);
	}
	evidence->has_values = true;
}

Oid
inferred_type_choose(const TypeEvidence *evidence, int32 *typmod)
{
	int			digits = evidence->integer_digits + evidence->scale;
	int			precision = digits + SPARE_DIGITS <= INT64_DIGITS ? INT64_DIGITS : MAX_PRECISION;
	uint32		excluded = evidence->excluded | (digits > MAX_PRECISION ? 1 << AS_NUMERIC : 0);

	/* A fixed scale suggests amounts, whose sums should be exact. */
	if (!evidence->scale_varies && (excluded & (1 << AS_NUMERIC)) == 0)
		excluded |= 1 << AS_DOUBLE;
	*typmod = -1;
	if (!evidence->has_values || evidence->null_marker != NULL)
		return TEXTOID;
	for (int i = 0; i < lengthof(candidates); i++)
	{
		if ((excluded & (1 << i)) != 0)
			continue;
		if (i == AS_NUMERIC)
			*typmod = (precision << 16 | evidence->scale) + VARHDRSZ;
		return candidates[i];
	}
	return TEXTOID;
}

bool
inferred_type_loses_digits(const TypeEvidence *evidence)
{
	/* Many programs write each whole number of type double as 3.0. */
	return evidence->scale_varies && (evidence->excluded & (1 << AS_NUMERIC)) == 0 &&
		(evidence->has_padding || (evidence->has_point_zero && evidence->has_integer));
}

Oid
inferred_type_of_values(const TypeEvidence *evidence)
{
	TypeEvidence values = *evidence;
	int32		typmod;

	values.null_marker = NULL;
	return inferred_type_choose(&values, &typmod);
}
