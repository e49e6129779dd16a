/*
 * Kernels for regular expressions, which PCRE2 compiles to machine code.
 *
 * PCRE2 backtracks, and cannot be interrupted.  A match therefore gets a limited number
 * of steps, after which the row is left to PostgreSQL's engine.
 */
#include "postgres.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "utils/array.h"

#include "base/text.h"
#include "compute/predicate_like.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/function/regex_kernels.h"
#include "pg/vector/function/regex_translate.h"

/* These many steps take about as long as PostgreSQL's engine does. */
#define BASE_STEPS		500
#define STEPS_PER_BYTE	16

/* One step can read the whole subject.  This bounds the bytes that all steps read. */
#define MAX_MATCH_WORK	(32 * 1024 * 1024)

/* Groups that can be referred to, after the whole match */
#define MAX_GROUPS		9

/* Variants */
#define NEGATED			1
#define IGNORES_CASE	2
#define HAS_FLAGS		4		/* as the last argument */
#define NEEDS_POSITIONS 8
#define REPLACES		16

typedef struct Regex
{
	RegexTranslation translation;
	size_t		pattern_bytes;
	bool		is_global;
	LikePattern *filter;		/* finds the literal; may be NULL */
	pcre2_code *ascii_code;
	pcre2_code *utf8_code;		/* NULL if the translation needs ASCII */
	pcre2_match_data *match;
	pcre2_match_context *context;
	const		PCRE2_SIZE *positions;	/* the start and end of each group */
	int			groups_set;		/* by the last match, counting the whole one */
} Regex;

static void
free_regex(void *arg)
{
	Regex	   *regex = arg;

	pcre2_code_free(regex->ascii_code);
	pcre2_code_free(regex->utf8_code);
	pcre2_match_data_free(regex->match);
	pcre2_match_context_free(regex->context);
}

/*
 * Returns false on failure, as where the system forbids executable memory.  The optional
 * optimizations are disabled, because they have caused wrong answers in several releases.
 */
static bool
compile(const Regex *regex, uint32 options, pcre2_code * *code)
{
	int			error;
	PCRE2_SIZE	offset;

	*code = pcre2_compile((PCRE2_SPTR) regex->translation.pattern, PCRE2_ZERO_TERMINATED,
						  options | PCRE2_ANCHORED | PCRE2_DOTALL | PCRE2_NO_START_OPTIMIZE |
						  PCRE2_NO_AUTO_POSSESS, &error, &offset, NULL);
	return *code != NULL && pcre2_jit_compile(*code, PCRE2_JIT_COMPLETE) == 0;
}

static bool
prepare_regex(FunctionKernel *kernel, const Word *args)
{
	Regex	   *regex = kernel->state = palloc0(sizeof *regex);
	RegexTranslation *translation = &regex->translation;
	LakeBytes	flags = (kernel->variant & HAS_FLAGS) ? kernel_bytes(args[kernel->arg_count - 1]) :
		text_as_bytes("");
	bool		ignores_case = (kernel->variant & IGNORES_CASE) != 0;

	for (size_t i = 0; i < flags.len; i++)
	{
		if (flags.data[i] == 'i')
			ignores_case = true;
		else if (flags.data[i] == 'g' && (kernel->variant & REPLACES))
			regex->is_global = true;
		else
			return false;
	}
	if (!regex_translate(kernel_bytes(args[1]), ignores_case, kernel->collation, translation))
		return false;
	regex->pattern_bytes = kernel_bytes(args[1]).len;
	if (translation->literal.len > 0)
	{
		LakeBytes	like = like_from_prefix(lake_current_arena(), translation->literal);

		like = text_as_bytes(psprintf("%%%.*s", (int) like.len, like.data));
		regex->filter = like_compile(lake_current_arena(), like, false);
	}
	lake_defer(lake_current_arena(), free_regex, regex);
	regex->match = pcre2_match_data_create(translation->group_count + 2, NULL);
	regex->context = pcre2_match_context_create(NULL);
	if (regex->match == NULL || regex->context == NULL)
		return false;
	regex->positions = pcre2_get_ovector_pointer(regex->match) + 2;
	return compile(regex, 0, &regex->ascii_code) &&
		(translation->needs_ascii || compile(regex, PCRE2_UTF, &regex->utf8_code));
}

/* Returns the code for a subject and sets its match limit, or returns NULL. */
static inline const pcre2_code *
begin_subject(Regex *regex, LakeBytes subject)
{
	uint32		steps = BASE_STEPS + STEPS_PER_BYTE * subject.len;
	size_t		step_bytes = subject.len + regex->pattern_bytes;

	pcre2_set_match_limit(regex->context, steps * step_bytes <= MAX_MATCH_WORK ? steps :
						  MAX_MATCH_WORK / step_bytes);
	return text_is_ascii(subject) ? regex->ascii_code : regex->utf8_code;
}

/* Finds the first match from a byte offset on.  Returns ROW_NULL if there is none. */
static inline RowResult
search(const FunctionKernel *kernel, const pcre2_code * code, LakeBytes subject, size_t offset)
{
	Regex	   *regex = kernel->state;
	int			status;

	if (code == NULL)
		return ROW_DECLINED;
	status = pcre2_jit_match(code, subject.data, subject.len, offset, 0, regex->match,
							 regex->context);
	if (status == PCRE2_ERROR_NOMATCH)
		return ROW_NULL;
	regex->groups_set = status - 1;
	return status > 0 &&
		(regex->translation.has_positions || !(kernel->variant & NEEDS_POSITIONS)) ?
		ROW_VALUE : ROW_DECLINED;
}

static inline RowResult
search_first(const FunctionKernel *kernel, LakeBytes subject, const pcre2_code * *code)
{
	Regex	   *regex = kernel->state;

	if (regex->filter != NULL && !like_matches(regex->filter, subject))
		return ROW_NULL;
	*code = begin_subject(regex, subject);
	return search(kernel, *code, subject, 0);
}

/* Returns a group of the last match, or the whole for 0.  data is NULL if it is not set. */
static inline LakeBytes
group_of(const Regex *regex, LakeBytes subject, int group)
{
	const		PCRE2_SIZE *range = regex->positions + 2 * group;

	if (group >= regex->groups_set || range[0] == PCRE2_UNSET)
		return (LakeBytes) {NULL, 0};
	return (LakeBytes) {subject.data + range[0], range[1] - range[0]};
}

static RowResult
compute_test(FunctionKernel *kernel, const Word *args, Word *result)
{
	const		pcre2_code *code;
	RowResult	found = search_first(kernel, kernel_bytes(args[0]), &code);

	*result = (found == ROW_VALUE) != (kernel->variant & NEGATED);
	return found == ROW_DECLINED ? ROW_DECLINED : ROW_VALUE;
}

static inline RowResult
return_group(FunctionKernel *kernel, LakeBytes subject, int group, Word *result)
{
	LakeBytes	part = group_of(kernel->state, subject, group);

	return part.data == NULL ? ROW_NULL : kernel_return_text(kernel, part.data, part.len, result);
}

static RowResult
compute_substring(FunctionKernel *kernel, const Word *args, Word *result)
{
	const Regex *regex = kernel->state;
	LakeBytes	subject = kernel_bytes(args[0]);
	const		pcre2_code *code;
	RowResult	found = search_first(kernel, subject, &code);

	return found != ROW_VALUE ? found :
		return_group(kernel, subject, regex->translation.group_count > 0, result);
}

static RowResult
compute_groups(FunctionKernel *kernel, const Word *args, Word *result)
{
	int			group_count = ((const Regex *) kernel->state)->translation.group_count;
	int			count = Max(group_count, 1);
	int			lower_bound = 1;
	LakeBytes	subject = kernel_bytes(args[0]);
	const		pcre2_code *code;
	RowResult	found = count > MAX_GROUPS ? ROW_DECLINED : search_first(kernel, subject, &code);
	Datum		values[MAX_GROUPS];
	bool		nulls[MAX_GROUPS];
	ArrayType  *array;

	if (found != ROW_VALUE)
		return found;
	for (int i = 0; i < count; i++)
	{
		Word		part = 0;

		nulls[i] = return_group(kernel, subject, i + (group_count > 0), &part) == ROW_NULL;
		values[i] = (Datum) part;
	}
	array = construct_md_array(values, nulls, 1, &count, &lower_bound, TEXTOID, -1, false,
							   TYPALIGN_INT);
	*result = word_from_pointer(memcpy(kernel_alloc(kernel, VARSIZE(array)), array,
									   VARSIZE(array)));
	pfree(array);
	return ROW_VALUE;
}

/* Appends the replacement, in which \1 to \9 and \& refer to the last match. */
static bool
append_replacement(FunctionKernel *kernel, LakeBytes subject, LakeBytes replacement)
{
	const uint8 *end = replacement.data + replacement.len;

	for (const uint8 *pos = replacement.data; pos < end; pos++)
	{
		uint8		escaped = *pos == '\\' && pos + 1 < end ? pos[1] : '\0';
		LakeBytes	part = {pos, 1};

		if (escaped == '&' || (escaped >= '1' && escaped <= '9'))
			part = group_of(kernel->state, subject, *++pos == '&' ? 0 : escaped - '0');
		else if (escaped == '\\')
			pos++;
		if (part.len > 0 && !kernel_append(kernel, part.data, part.len))
			return false;
	}
	return true;
}

/* Returns where to search after the last match.  If that was empty, this skips a character. */
static size_t
resume_offset(const Regex *regex, LakeBytes subject)
{
	size_t		end = regex->positions[1];

	if (end > regex->positions[0])
		return end;
	return end + (end < subject.len ? pg_utf_mblen(subject.data + end) : 1);
}

static RowResult
compute_replace(FunctionKernel *kernel, const Word *args, Word *result)
{
	const Regex *regex = kernel->state;
	LakeBytes	subject = kernel_bytes(args[0]);
	const		pcre2_code *code = NULL;
	RowResult	found = search_first(kernel, subject, &code);
	size_t		copied = 0;

	kernel->buffer.len = 0;
	while (found == ROW_VALUE)
	{
		size_t		next = resume_offset(regex, subject);

		if (!kernel_append(kernel, subject.data + copied, regex->positions[0] - copied) ||
			!append_replacement(kernel, subject, kernel_bytes(args[2])))
			return ROW_DECLINED;
		copied = regex->positions[1];
		if (!regex->is_global || next > subject.len)
			break;
		CHECK_FOR_INTERRUPTS();
		found = search(kernel, code, subject, next);
	}
	if (found == ROW_DECLINED ||
		!kernel_append(kernel, subject.data + copied, subject.len - copied))
		return ROW_DECLINED;
	return kernel_return_text(kernel, kernel->buffer.data, kernel->buffer.len, result);
}

/* Appends a string to the buffer, in the form of an array's element. */
static bool
append_element(FunctionKernel *kernel, const uint8 *data, size_t length)
{
	static const uint8 padding[ALIGNOF_INT];
	varattrib_4b header;

	SET_VARSIZE(&header, VARHDRSZ + length);
	return kernel_append(kernel, &header, VARHDRSZ) && kernel_append(kernel, data, length) &&
		kernel_append(kernel, padding, INTALIGN(length) - length);
}

/* An empty match does not split at either end of the subject, nor right after another match. */
static RowResult
compute_split(FunctionKernel *kernel, const Word *args, Word *result)
{
	const Regex *regex = kernel->state;
	LakeBytes	subject = kernel_bytes(args[0]);
	const		pcre2_code *code = NULL;
	RowResult	found = search_first(kernel, subject, &code);
	size_t		copied = 0;
	int			count = 1;
	ArrayType  *array;

	kernel->buffer.len = 0;
	while (found == ROW_VALUE && regex->positions[0] < subject.len)
	{
		if (regex->positions[1] > copied)
		{
			if (!append_element(kernel, subject.data + copied, regex->positions[0] - copied))
				return ROW_DECLINED;
			copied = regex->positions[1];
			count++;
		}
		CHECK_FOR_INTERRUPTS();
		found = search(kernel, code, subject, resume_offset(regex, subject));
	}
	if (found == ROW_DECLINED ||
		!append_element(kernel, subject.data + copied, subject.len - copied))
		return ROW_DECLINED;
	array = kernel_alloc(kernel, ARR_OVERHEAD_NONULLS(1) + kernel->buffer.len);
	memset(array, 0, ARR_OVERHEAD_NONULLS(1));
	SET_VARSIZE(array, ARR_OVERHEAD_NONULLS(1) + kernel->buffer.len);
	array->ndim = 1;
	array->elemtype = TEXTOID;
	ARR_DIMS(array)[0] = count;
	ARR_LBOUND(array)[0] = 1;
	memcpy(ARR_DATA_PTR(array), kernel->buffer.data, kernel->buffer.len);
	*result = word_from_pointer(array);
	return ROW_VALUE;
}

#define FIXED_PATTERN	(KERNEL_BYTEWISE | KERNEL_FIXED(1))

const KernelSpec regex_kernels[] = {
	{"textregexeq", compute_test, 0, FIXED_PATTERN, prepare_regex},
	{"textregexne", compute_test, NEGATED, FIXED_PATTERN, prepare_regex},
	{"texticregexeq", compute_test, IGNORES_CASE, FIXED_PATTERN, prepare_regex},
	{"texticregexne", compute_test, IGNORES_CASE | NEGATED, FIXED_PATTERN, prepare_regex},
	{"regexp_like_no_flags", compute_test, 0, FIXED_PATTERN, prepare_regex},
	{"regexp_like", compute_test, HAS_FLAGS, FIXED_PATTERN | KERNEL_FIXED(2), prepare_regex},
	{"textregexsubstr", compute_substring, NEEDS_POSITIONS, FIXED_PATTERN, prepare_regex},
	{"regexp_match_no_flags", compute_groups, NEEDS_POSITIONS, FIXED_PATTERN, prepare_regex},
	{"regexp_match", compute_groups, NEEDS_POSITIONS | HAS_FLAGS,
	FIXED_PATTERN | KERNEL_FIXED(2), prepare_regex},
	{"textregexreplace_noopt", compute_replace, NEEDS_POSITIONS, FIXED_PATTERN, prepare_regex},
	{"textregexreplace", compute_replace, NEEDS_POSITIONS | REPLACES | HAS_FLAGS,
	FIXED_PATTERN | KERNEL_FIXED(3), prepare_regex},
	{"regexp_split_to_array_no_flags", compute_split, NEEDS_POSITIONS, FIXED_PATTERN,
	prepare_regex},
	{"regexp_split_to_array", compute_split, NEEDS_POSITIONS | HAS_FLAGS,
	FIXED_PATTERN | KERNEL_FIXED(2), prepare_regex},
	{NULL}
};
