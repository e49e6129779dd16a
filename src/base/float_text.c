/*
 * Floating-point numbers in the notation of Java's toString() methods.
 */
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/float_text.h"

/*
 * Prints value in exponential notation with the fewest digits, but at least two,
 * that convert back to the same number.  Zeros may follow them.
 */
static void
shortest_digits(double value, bool is_single, char *text)
{
	bool		is_normal = value >= (is_single ? (double) FLT_MIN : DBL_MIN);

	for (int digits = !is_normal ? 2 : is_single ? FLT_DIG :
		 DBL_DIG; digits <= DBL_DECIMAL_DIG; digits++)
	{
		snprintf(text, FLOAT_TEXT_SIZE, "%.*e", digits - 1, value);
		if (is_single ? strtof(text, NULL) == (float) value : strtod(text, NULL) == value)
			return;
	}
}

static int
format_finite(double value, bool is_single, char *out)
{
	const char *sign = signbit(value) ? "-" : "";
	char		text[FLOAT_TEXT_SIZE];
	char		digits[DBL_DECIMAL_DIG + 1];
	int			count = 0;
	int			exponent;

	shortest_digits(fabs(value), is_single, text);
	exponent = atoi(strchr(text, 'e') + 1);
	for (const char *c = text; *c != 'e'; c++)
	{
		if (*c != '.')
			digits[count++] = *c;
	}
	while (count > 1 && digits[count - 1] == '0')
		count--;
	digits[count] = '\0';
	if (exponent < -3 || exponent >= 7)
		return snprintf(out, FLOAT_TEXT_SIZE, "%s%c.%sE%d", sign, digits[0],
						count > 1 ? digits + 1 : "0", exponent);
	if (exponent < 0)
		return snprintf(out, FLOAT_TEXT_SIZE, "%s0.%.*s%s", sign, -exponent - 1, "000", digits);
	if (count <= exponent + 1)
		return snprintf(out, FLOAT_TEXT_SIZE, "%s%s%.*s.0", sign, digits, exponent + 1 - count,
						"0000000");
	return snprintf(out, FLOAT_TEXT_SIZE, "%s%.*s.%s", sign, exponent + 1, digits,
					digits + exponent + 1);
}

size_t
float_text_format(double value, bool is_single, char *out)
{
	if (isfinite(value))
		return (size_t) format_finite(value, is_single, out);
	return (size_t) snprintf(out, FLOAT_TEXT_SIZE, "%s",
							 isnan(value) ? "NaN" : value > 0 ? "Infinity" : "-Infinity");
}
