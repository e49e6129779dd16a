/*
 * Kernels for string functions and operators.
 *
 * They search bytes rather than characters.  That is correct in UTF-8, where one
 * string can occur in another only at a character boundary.
 */
#include "postgres.h"

#include "utils/formatting.h"

#include "base/text.h"
#include "compute/predicate_like.h"
#include "pg/pushdown/quals/case_fold.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/function/ascii_order.h"
#include "pg/vector/function/text_kernels.h"

/* Matching takes time in proportion to the pattern and to the text. */
#define MAX_LIKE_BYTES	128

/* For a longer string, the setup of memmem() pays off. */
#define SHORT_NEEDLE_BYTES 16

/* The variants of trim() */
#define TRIM_LEFT		1
#define TRIM_RIGHT		2

/* The variants of conditions */
#define NEGATED			1
#define LIKE_FOLDED		2

/* The variants of inequalities */
#define WANTS_LESS		0
#define WANTS_GREATER	1

static inline LakeBytes
skip_bytes(LakeBytes string, size_t count)
{
	return (LakeBytes) {string.data + count, string.len - count};
}

/* Returns the offset of a nonempty needle, or string.len if it does not occur. */
static inline size_t
find(LakeBytes string, LakeBytes needle)
{
	const uint8 *end = string.data + string.len;
	const uint8 *pos = string.data;

	if (needle.len > SHORT_NEEDLE_BYTES)
	{
		pos = memmem(pos, string.len, needle.data, needle.len);
		return pos != NULL ? pos - string.data : string.len;
	}
	for (; (pos = memchr(pos, needle.data[0], end - pos)) != NULL; pos++)
	{
		if (needle.len == 1 ||
			(end - pos >= needle.len && memcmp(pos, needle.data, needle.len) == 0))
			return pos - string.data;
	}
	return string.len;
}

/* Like text_prefix(), but faster for ASCII, and for a count that may be negative. */
static inline size_t
prefix_bytes(LakeBytes string, int64 characters)
{
	if (characters <= 0)
		return 0;
	if (characters >= string.len)
		return string.len;
	return text_is_ascii((LakeBytes) {string.data, characters}) ? characters :
		text_prefix(string, characters);
}

/* ---- positions and parts ---- */

static RowResult
compute_length(FunctionKernel *kernel, const Word *args, Word *result)
{
	return kernel_return(text_code_points(kernel_bytes(args[0])), result);
}

static RowResult
compute_substring(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	string = kernel_bytes(args[0]);

	string = skip_bytes(string, prefix_bytes(string, args[1] - 1));
	if (kernel->arg_count == 3)
	{
		if (args[2] < 0 || args[1] + args[2] > PG_INT32_MAX)
			return ROW_DECLINED;
		string.len = prefix_bytes(string, args[2] + Min(args[1] - 1, 0));
	}
	return kernel_return_text(kernel, string.data, string.len, result);
}

static RowResult
compute_left(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	string = kernel_bytes(args[0]);
	int64		count = args[1] < 0 ? (int64) text_code_points(string) + args[1] : args[1];

	return kernel_return_text(kernel, string.data, prefix_bytes(string, count), result);
}

static RowResult
compute_right(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	string = kernel_bytes(args[0]);
	int64		skipped = args[1] < 0 ? -args[1] : (int64) text_code_points(string) - args[1];

	if (args[1] == PG_INT32_MIN)
		return ROW_DECLINED;
	string = skip_bytes(string, prefix_bytes(string, skipped));
	return kernel_return_text(kernel, string.data, string.len, result);
}

static RowResult
compute_position(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	string = kernel_bytes(args[0]);
	LakeBytes	needle = kernel_bytes(args[1]);
	LakeBytes	before = string;

	if (needle.len == 0)
		return kernel_return(1, result);
	before.len = find(string, needle);
	return kernel_return(before.len == string.len ? 0 : text_code_points(before) + 1, result);
}

static RowResult
compute_split_part(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	string = kernel_bytes(args[0]);
	LakeBytes	separator = kernel_bytes(args[1]);
	int64		field = args[2];
	size_t		len;

	if (field == 0 || separator.len == 0)
		return ROW_DECLINED;
	if (field < 0)
	{
		field += 2;
		for (LakeBytes rest = string; (len = find(rest, separator)) < rest.len; field++)
			rest = skip_bytes(rest, len + separator.len);
	}
	for (; (len = find(string, separator)) < string.len && field > 1; field--)
		string = skip_bytes(string, len + separator.len);
	return kernel_return_text(kernel, string.data, field == 1 ? len : 0, result);
}

static RowResult
compute_trim(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	string = kernel_bytes(args[0]);
	const bool *is_trimmed = kernel->state;

	while ((kernel->variant & TRIM_LEFT) && string.len > 0 && is_trimmed[string.data[0]])
		string = skip_bytes(string, 1);
	while ((kernel->variant & TRIM_RIGHT) && string.len > 0 &&
		   is_trimmed[string.data[string.len - 1]])
		string.len--;
	return kernel_return_text(kernel, string.data, string.len, result);
}

static bool
prepare_trim(FunctionKernel *kernel, const Word *args)
{
	LakeBytes	set = kernel->arg_count == 2 ? kernel_bytes(args[1]) : text_as_bytes(" ");
	bool	   *is_trimmed = kernel->state = palloc0(256);

	for (size_t i = 0; i < set.len; i++)
		is_trimmed[set.data[i]] = true;
	return text_is_ascii(set);
}

/* ---- new strings ---- */

static RowResult
compute_concatenation(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	left = kernel_bytes(args[0]);
	LakeBytes	right = kernel_bytes(args[1]);
	uint8	   *out = kernel_alloc_text(kernel, left.len + right.len, result);

	short_copy(out, left.data, left.len);
	short_copy(out + left.len, right.data, right.len);
	return ROW_VALUE;
}

/* Computes concat(), or if the variant is 1, concat_ws(). */
static RowResult
compute_concat(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	parts[2 * KERNEL_MAX_ARGS];
	bool		has_separator = kernel->variant == 1;
	int			count = 0;
	Size		len = 0;
	uint8	   *out;

	if (has_separator && args[0] == 0)
		return ROW_NULL;
	for (int i = kernel->variant; i < kernel->arg_count; i++)
	{
		if (args[i] == 0)
			continue;
		if (has_separator && count > 0)
			parts[count++] = kernel_bytes(args[0]);
		parts[count++] = kernel_bytes(args[i]);
	}
	for (int i = 0; i < count; i++)
		len += parts[i].len;
	out = kernel_alloc_text(kernel, len, result);
	for (int i = 0; i < count; i++)
	{
		short_copy(out, parts[i].data, parts[i].len);
		out += parts[i].len;
	}
	return ROW_VALUE;
}

static RowResult
compute_replace(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	string = kernel_bytes(args[0]);
	LakeBytes	from = kernel_bytes(args[1]);
	LakeBytes	to = kernel_bytes(args[2]);
	size_t		len;

	kernel->buffer.len = 0;
	while (from.len > 0 && (len = find(string, from)) < string.len)
	{
		if (!kernel_append(kernel, string.data, len) || !kernel_append(kernel, to.data, to.len))
			return ROW_DECLINED;
		string = skip_bytes(string, len + from.len);
	}
	if (!kernel_append(kernel, string.data, string.len))
		return ROW_DECLINED;
	return kernel_return_text(kernel, kernel->buffer.data, kernel->buffer.len, result);
}

/* The variant is the first of the 26 letters that change. */
static RowResult
compute_case(FunctionKernel *kernel, const Word *args, Word *result)
{
	const uint64 each_byte = UINT64CONST(0x0101010101010101);
	uint64		from_first = each_byte * (0x80 - kernel->variant);
	uint64		past_last = each_byte * (0x80 - kernel->variant - 26);
	LakeBytes	string = kernel_bytes(args[0]);
	uint8	   *out;
	size_t		i = 0;

	if (!text_is_ascii(string))
		return ROW_DECLINED;
	out = kernel_alloc_text(kernel, string.len, result);
	for (uint64 word; i + sizeof word <= string.len; i += sizeof word)
	{
		/*
		 * The sums carry into the high bit of each byte that reaches their
		 * bound.
		 */
		memcpy(&word, string.data + i, sizeof word);
		word ^= (((word + from_first) ^ (word + past_last)) & each_byte * 0x80) >> 2;
		memcpy(out + i, &word, sizeof word);
	}
	for (; i < string.len; i++)
		out[i] = string.data[i] ^ ((uint8) (string.data[i] - kernel->variant) < 26) << 5;
	return ROW_VALUE;
}

static bool
prepare_case(FunctionKernel *kernel, const Word *args)
{
	const char *letters = "abcdefghijklmnopqrstuvwxyz";

	return case_fold_is_supported(kernel->collation) &&
		strcmp(str_toupper(letters, 26, kernel->collation), asc_toupper(letters, 26)) == 0;
}

/* ---- conditions ---- */

static RowResult
compute_equality(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	left = kernel_bytes(args[0]);
	LakeBytes	right = kernel_bytes(args[1]);
	bool		is_equal = left.len == right.len && memcmp(left.data, right.data, left.len) == 0;

	return kernel_return(is_equal != (kernel->variant & NEGATED), result);
}

/* Equal strings are declined, so this also serves for <= and >=. */
static RowResult
compute_inequality(FunctionKernel *kernel, const Word *args, Word *result)
{
	int			order = ascii_order_compare(kernel->state, args[0], args[1]);

	if (order == 0)
		return ROW_DECLINED;
	return kernel_return((order > 0) == (kernel->variant == WANTS_GREATER), result);
}

static bool
prepare_inequality(FunctionKernel *kernel, const Word *args)
{
	kernel->state = ascii_order_create(kernel->collation);
	return true;
}

static RowResult
compute_like(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	string = kernel_bytes(args[0]);

	if ((kernel->variant & LIKE_FOLDED) && !text_is_ascii(string))
		return ROW_DECLINED;
	return kernel_return(like_matches(kernel->state, string) != (kernel->variant & NEGATED),
						 result);
}

static bool
prepare_like(FunctionKernel *kernel, const Word *args)
{
	LakeBytes	pattern = kernel_bytes(args[1]);
	bool		is_folded = (kernel->variant & LIKE_FOLDED) != 0;

	/* A final escape character is an error for some strings. */
	if (pattern.len > MAX_LIKE_BYTES ||
		(pattern.len > 0 && pattern.data[pattern.len - 1] == '\\') ||
		(is_folded && !case_fold_is_supported(kernel->collation)))
		return false;
	if (is_folded)
		pattern = text_as_bytes(str_tolower((const char *) pattern.data, pattern.len,
											kernel->collation));
	kernel->state = like_compile(lake_current_arena(), pattern, is_folded);
	return true;
}

#define FIXED_PATTERN	(KERNEL_BYTEWISE | KERNEL_FIXED(1))
#define FIXED_SET		(KERNEL_TEXT | KERNEL_FIXED(1))

const KernelSpec text_kernels[] = {
	{"textlen", compute_length, 0, KERNEL_TEXT},
	{"text_substr", compute_substring, 0, KERNEL_TEXT},
	{"text_substr_no_len", compute_substring, 0, KERNEL_TEXT},
	{"text_left", compute_left, 0, KERNEL_TEXT},
	{"text_right", compute_right, 0, KERNEL_TEXT},
	{"textpos", compute_position, 0, KERNEL_BYTEWISE},
	{"split_part", compute_split_part, 0, KERNEL_BYTEWISE},
	{"btrim", compute_trim, TRIM_LEFT | TRIM_RIGHT, FIXED_SET, prepare_trim},
	{"btrim1", compute_trim, TRIM_LEFT | TRIM_RIGHT, KERNEL_TEXT, prepare_trim},
	{"ltrim", compute_trim, TRIM_LEFT, FIXED_SET, prepare_trim},
	{"ltrim1", compute_trim, TRIM_LEFT, KERNEL_TEXT, prepare_trim},
	{"rtrim", compute_trim, TRIM_RIGHT, FIXED_SET, prepare_trim},
	{"rtrim1", compute_trim, TRIM_RIGHT, KERNEL_TEXT, prepare_trim},
	{"textcat", compute_concatenation},
	{"text_concat", compute_concat, 0, KERNEL_PRINTS},
	{"text_concat_ws", compute_concat, 1, KERNEL_PRINTS},
	{"replace_text", compute_replace, 0, KERNEL_BYTEWISE},
	{"lower", compute_case, 'A', KERNEL_BYTEWISE, prepare_case},
	{"upper", compute_case, 'a', KERNEL_BYTEWISE, prepare_case},
	{"texteq", compute_equality, 0, KERNEL_BYTEWISE},
	{"textne", compute_equality, NEGATED, KERNEL_BYTEWISE},
	{"text_lt", compute_inequality, WANTS_LESS, KERNEL_BYTEWISE, prepare_inequality},
	{"text_le", compute_inequality, WANTS_LESS, KERNEL_BYTEWISE, prepare_inequality},
	{"text_gt", compute_inequality, WANTS_GREATER, KERNEL_BYTEWISE, prepare_inequality},
	{"text_ge", compute_inequality, WANTS_GREATER, KERNEL_BYTEWISE, prepare_inequality},
	{"textlike", compute_like, 0, FIXED_PATTERN, prepare_like},
	{"textnlike", compute_like, NEGATED, FIXED_PATTERN, prepare_like},
	{"texticlike", compute_like, LIKE_FOLDED, FIXED_PATTERN, prepare_like},
	{"texticnlike", compute_like, LIKE_FOLDED | NEGATED, FIXED_PATTERN, prepare_like},
	{NULL}
};
