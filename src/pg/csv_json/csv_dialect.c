/*
 * Detecting the delimiter, the title and the header of a CSV file.
 *
 * The start of the file is parsed with each candidate for the options.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "parser/parse_coerce.h"
#include "utils/builtins.h"

#include "base/text.h"
#include "pg/config/option_value.h"
#include "pg/csv_json/column_names.h"
#include "pg/csv_json/csv_dialect.h"
#include "pg/csv_json/inferred_type.h"
#include "pg/csv_json/text_file.h"
#include "pg/csv_json/text_spelling.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

#define TRIAL_LINES 200

/* A larger file is assumed to have a line that is not blank. */
#define MAX_BLANK_BYTES 1024

/* How many lines below the first are tried as the header */
#define MAX_CANDIDATES 8

#define MIN_WORD_LETTERS 3

#define DIGITS "0123456789"

typedef struct TrialColumn
{
	char	   *first;			/* its field in the first line, or "" */
	TypeEvidence evidence;		/* of the other lines */
} TrialColumn;

typedef struct DialectTrial
{
	ObjectStore *store;
	const MatchedFile *source;
	const DeclaredFields *declared;
	List	   *options;
	LakeArena  *arena;			/* owns columns */
	TrialColumn *columns;		/* for at most MaxHeapAttributeNumber fields */
	int			column_count;
	int			width;			/* of the first line */
	int			lines;			/* that are not blank */
	int			split_lines;	/* those with several fields */
	bool		is_ragged;
	bool		has_failed;
	bool		has_delimiter[sizeof DELIMITERS];	/* in any line? */

	/* For each line that is fuller than all above it, the number of those */
	int			candidates[MAX_CANDIDATES];
	int			candidate_count;
	int			max_filled;
	int			last_line;
} DialectTrial;

/* What the fields of a first line look like */
typedef struct HeaderVotes
{
	int			filled;			/* are not empty */
	int			matches;		/* name a declared column */
	int			names;			/* do not parse as their column's type */
	int			codes;			/* those names that look like A7 */
	int			sequels;		/* those codes that continue a series */
	const char *last_code;
	int			values;			/* parse as their column's type */
	int			years;			/* those values that could also name a column */
	int			likely_values;	/* in text columns, which accept anything */
} HeaderVotes;

typedef enum FirstLine
{
	FIRST_IS_HEADER,
	FIRST_IS_DATA,
	FIRST_IS_UNCLEAR
} FirstLine;

/* How well a delimiter fits, from worst to best */
typedef enum DelimiterFit
{
	FITS_NOTHING,
	FITS_MOST_LINES,
	FITS_ALL_LINES,
	FITS_COLUMN_COUNT,
	FITS_NAMES
} DelimiterFit;

/* ---- trials ---- */

/* Adds a value in any of its readings, since only its type matters here. */
static void
add_value(TypeEvidence *evidence, const char *text)
{
	static const Spelling any = {READINGS_OF_NUMBERS | READINGS_OF_DATES};
	SpelledValue value;

	text_spelling_read(&any, SPELLED_NUMBER, text, &value);
	if (value.readings == 0)
		text_spelling_read(&any, SPELLED_DATE, text, &value);
	text += strspn(text, " ");
	inferred_type_add(evidence, value.readings != 0 ? value.plain : text, false);
}

/* A title or a label has fewer fields than the header, even if a spreadsheet has padded it. */
static void
note_candidate(DialectTrial *trial, const TextFile *file, int filled)
{
	const char *first = file->fields[0];

	if (file->line[0] == '#' ||
		(filled == 2 && first != NULL && first[0] != '\0' && first[strlen(first) - 1] == ':'))
		filled = 1;
	if (filled > trial->max_filled && trial->lines > 1 && trial->candidate_count < MAX_CANDIDATES)
		trial->candidates[trial->candidate_count++] = trial->last_line;
	trial->max_filled = Max(trial->max_filled, filled);
	trial->last_line = text_file_line(file);
}

static void
add_line(DialectTrial *trial, const TextFile *file)
{
	bool		is_first = trial->lines++ == 0;
	int			filled = 0;

	if (is_first)
	{
		trial->width = file->field_count;
		trial->column_count = Min(trial->width, MaxHeapAttributeNumber);
		trial->columns = lake_alloc_array(trial->arena, trial->column_count, sizeof(TrialColumn));
	}
	for (int i = 0; i < Min(file->field_count, MaxHeapAttributeNumber); i++)
	{
		const char *text = file->fields[i] != NULL ? file->fields[i] : "";

		filled += text[0] != '\0';
		if (is_first)
			trial->columns[i].first = lake_strdup(trial->arena, text);
		else if (i < trial->column_count)
			add_value(&trial->columns[i].evidence, text);
	}
	for (int i = 0; DELIMITERS[i] != '\0'; i++)
		trial->has_delimiter[i] |= strchr(file->line, DELIMITERS[i]) != NULL;
	trial->split_lines += file->field_count > 1;
	trial->is_ragged |= file->field_count != trial->width;
	note_candidate(trial, file, filled);
}

static void
read_lines(void *arg)
{
	DialectTrial *trial = arg;
	TextFile   *file = text_file_open(trial->store, trial->source, false, trial->options);
	ErrorContextCallback callback = {error_context_stack, text_file_error_context, file};

	text_file_ignore_empty_rows(file);
	error_context_stack = &callback;
	while (trial->lines < TRIAL_LINES && text_file_next(file, true))
		add_line(trial, file);
	error_context_stack = callback.previous;
}

/* Reads the file of another trial with one more option, unless that is already set. */
static DialectTrial
try_option(const DialectTrial *base, const char *name, const char *value)
{
	DialectTrial trial = {
		base->store, base->source, base->declared, list_copy(base->options), base->arena
	};
	MemoryContext caller;

	options_set_default(&trial.options, name, value);
	caller = MemoryContextSwitchTo((MemoryContext) lake_arena_create(NULL, "lake sample"));
	if (!lake_try_data(read_lines, &trial))
		trial.is_ragged = trial.has_failed = true;
	MemoryContextDelete(MemoryContextSwitchTo(caller));
	return trial;
}

/* ---- the header ---- */

/* Returns the category of the type that a value has by itself.  007 counts as a number. */
static TYPCATEGORY
value_category(const char *text, const TypeEvidence *evidence)
{
	char	   *end;

	(void) strtod(text, &end);
	if (end[strspn(end, " ")] == '\0' && strpbrk(text, "0123456789") != NULL)
		return TYPCATEGORY_NUMERIC;
	return TypeCategory(inferred_type_of_values(evidence));
}

static bool
is_declared(const DialectTrial *trial, int index)
{
	List	   *names = trial->declared->names;
	const char *field = trial->columns[index].first;

	CHECK_FOR_INTERRUPTS();
	if (index < list_length(names) && strcmp(list_nth(names, index), field) == 0)
		return true;
	foreach_ptr(char, name, names)
	{
		if (column_names_fit(name, field))
			return true;
	}
	return false;
}

static bool
is_year(const char *text)
{
	return strlen(text) == 4 && strspn(text, DIGITS) == 4 &&
		(strncmp(text, "19", 2) == 0 || strncmp(text, "20", 2) == 0);
}

/* Has a field a digit but no word, as A7, 12b and <5 have? */
static bool
is_code(const char *text)
{
	int			letters = 0;
	bool		has_lower_case = false;

	for (const char *at = text; *at != '\0'; at++)
	{
		bool		is_lower_case = (*at >= 'a' && *at <= 'z') || IS_HIGHBIT_SET(*at);

		has_lower_case |= is_lower_case;
		letters += is_lower_case || (*at >= 'A' && *at <= 'Z');
	}
	return strpbrk(text, "0123456789") != NULL && (!has_lower_case || letters < MIN_WORD_LETTERS);
}

/* Does a code differ from an earlier one only by a higher number, as Q2 does from Q1? */
static bool
is_sequel(const char *earlier, const char *code)
{
	int			order = 0;

	while (*earlier != '\0' || *code != '\0')
	{
		int			earlier_digits = strspn(earlier, DIGITS);
		int			digits = strspn(code, DIGITS);

		if (earlier_digits == 0 || digits == 0)
		{
			if (*earlier++ != *code++)
				return false;
			continue;
		}
		if (order == 0)
			order = digits != earlier_digits ?
				digits - earlier_digits : memcmp(code, earlier, digits);
		earlier += earlier_digits;
		code += digits;
	}
	return order > 0;
}

static void
count_code(HeaderVotes *votes, const char *code)
{
	code += strspn(code, " ");
	votes->codes++;
	votes->sequels += votes->last_code != NULL && is_sequel(votes->last_code, code);
	votes->last_code = code;
}

static HeaderVotes
count_votes(const DialectTrial *trial)
{
	HeaderVotes votes = {0};

	for (int i = 0; i < trial->column_count; i++)
	{
		const TrialColumn *column = &trial->columns[i];
		const char *text = column->first;
		TypeEvidence first = {0};
		Oid			type;

		if (text[0] == '\0')
			continue;
		votes.filled++;
		votes.matches += is_declared(trial, i);
		add_value(&first, text);
		type = inferred_type_of_values(column->evidence.has_values ? &column->evidence : &first);
		if (type == TEXTOID)
			votes.likely_values += text[strspn(text, DIGITS " +-.,:/$%")] == '\0';
		else if (first.null_marker != NULL || inferred_type_is_special(text) ||
				 value_category(text, &first) == TypeCategory(type))
		{
			votes.values++;
			votes.years += is_year(text);
		}
		else
		{
			votes.names++;
			if (is_code(text))
				count_code(&votes, text);
		}
	}
	return votes;
}

/*
 * COPY's exports have no header by default, and their first row can have a column's name as a
 * value.  So for COPY, only the names of the table's columns can make a line a header.
 */
static FirstLine
judge_for_copy(const HeaderVotes *votes, int width)
{
	if (votes->matches == 0)
		return FIRST_IS_DATA;
	if ((votes->matches == width && width > 1) ||
		(votes->names > 0 && votes->values == votes->years))
		return FIRST_IS_HEADER;
	return votes->values == 0 && 2 * votes->matches >= votes->filled ?
		FIRST_IS_UNCLEAR : FIRST_IS_DATA;
}

/* The first line is a header if it names the columns, or does not parse as their types. */
static FirstLine
judge_first_line(const DialectTrial *trial, HeaderVotes votes)
{
	if (trial->declared->is_copy && options_find_local(trial->options, "header") == NULL)
		return judge_for_copy(&votes, trial->width);
	if ((votes.matches > votes.values && 2 * votes.matches >= votes.filled) ||
		(votes.matches > 0 && votes.matches == votes.filled) ||
		(votes.names > 0 && votes.values == votes.years))
		return FIRST_IS_HEADER;
	if (votes.names == 0 &&
		(votes.values > votes.years || 2 * votes.likely_values >= votes.filled))
		return FIRST_IS_DATA;
	return FIRST_IS_UNCLEAR;
}

/* The name of a .tsv file sets the delimiter, which may be the actual fault. */
static int
hint_header(const DialectTrial *trial)
{
	const char *delimiter = options_find_local(trial->options, "delimiter");

	if (trial->width == 1 && strings_equal(delimiter, "\t") &&
		text_file_hint_delimiter(trial->columns[0].first, delimiter))
		return errdetail("The delimiter is a tab, and the line has none. If the file has one column, set the option header to true or false.");
	return errhint("Set the option header to true or false.  If the header is further down, also set the option skip.");
}

static bool
detect_header(const DialectTrial *trial)
{
	HeaderVotes votes = count_votes(trial);
	FirstLine	first = judge_first_line(trial, votes);

	/*
	 * A code above numbers can be a name, as in "region,Q1", or an unusual
	 * value, as in "Alice,A7".  Only a series such as Q1, Q2 tells them
	 * apart.
	 */
	if (first == FIRST_IS_HEADER && votes.matches == 0 && votes.codes == votes.names &&
		votes.sequels == 0)
		first = FIRST_IS_UNCLEAR;
	if (first == FIRST_IS_UNCLEAR && !trial->has_failed &&
		!(trial->is_ragged && options_find_local(trial->options, "null_padding") == NULL))
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("first line could be a header or data"),
				errdetail("Its first field is \"%.*s\".",
						  pg_mbcliplen(trial->columns[0].first, strlen(trial->columns[0].first),
									   NAMEDATALEN), trial->columns[0].first),
				hint_header(trial));

	/* A malformed file is better explained by the reader. */
	return first == FIRST_IS_HEADER || (first == FIRST_IS_UNCLEAR && !trial->declared->is_copy);
}

/* ---- the delimiter and the title ---- */

/* Lines are taken for a title only above an unmistakable header, since they could be data. */
static DialectTrial
try_delimiter(const DialectTrial *base, const char *delimiter)
{
	DialectTrial whole = try_option(base, "delimiter", delimiter);
	const char *header = options_find_local(base->options, "header");
	bool		has_header = true;

	if (options_find_local(base->options, "skip") != NULL ||
		(header != NULL && parse_bool(header, &has_header) && !has_header) ||
		judge_first_line(&whole, count_votes(&whole)) == FIRST_IS_HEADER)
		return whole;
	for (int i = whole.candidate_count - 1; i >= 0; i--)
	{
		DialectTrial rest = try_option(&whole, "skip", psprintf("%d", whole.candidates[i]));
		HeaderVotes votes = count_votes(&rest);

		if (judge_first_line(&rest, votes) != FIRST_IS_HEADER ||
			(rest.is_ragged && votes.matches == 0))
			continue;

		/* Only a spreadsheet pads its title to the width of the table. */
		if (whole.width == rest.width && !text_file_keeps_unused_rows(rest.options))
			options_set_default(&rest.options, "skip_empty_rows", "true");
		return rest;
	}
	return whole;
}

/* A delimiter that splits only most lines counts, lest a malformed file be read as one column. */
static DelimiterFit
judge_delimiter(const DialectTrial *trial)
{
	const DeclaredFields *declared = trial->declared;
	HeaderVotes votes = count_votes(trial);

	if (votes.matches > 0 && judge_first_line(trial, votes) != FIRST_IS_DATA)
		return FITS_NAMES;
	if (trial->width > 0 &&
		(trial->width == declared->stored || trial->width == list_length(declared->names)))
		return FITS_COLUMN_COUNT;
	if (!trial->is_ragged && trial->width > 1)
		return FITS_ALL_LINES;
	return trial->width > 1 || trial->split_lines > trial->lines / 2 ?
		FITS_MOST_LINES : FITS_NOTHING;
}

/* Chooses the delimiter that fits best.  Each trial reads the file, so useless ones are omitted. */
static DialectTrial
choose_delimiter(const DialectTrial *base)
{
	const char *null = options_find_local(base->options, "null");
	const char *rival = NULL;
	DialectTrial best = *base;
	int			best_fit = -1;

	for (int i = 0; DELIMITERS[i] != '\0' && best_fit < FITS_NAMES; i++)
	{
		char	   *delimiter = pnstrdup(&DELIMITERS[i], 1);
		DialectTrial trial;
		int			fit;

		if ((null != NULL && strstr(null, delimiter) != NULL) ||
			(best_fit >= 0 && !best.has_failed && !best.has_delimiter[i]))
			continue;
		trial = try_delimiter(base, delimiter);
		fit = judge_delimiter(&trial);
		if (fit == FITS_ALL_LINES && best_fit == fit)
			rival = delimiter;
		if (fit > best_fit ||
			(fit == FITS_MOST_LINES && best_fit == fit && trial.split_lines > best.split_lines))
		{
			best = trial;
			best_fit = fit;
		}
	}
	if (rival != NULL && best_fit == FITS_ALL_LINES)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("delimiter could be \"%s\" or \"%s\"",
					   options_find_local(best.options, "delimiter"), rival),
				errhint("Set the option delimiter."));
	return best;
}

const MatchedFile *
csv_dialect_choose_file(ObjectStore *store, FileList files, List *options)
{
	for (int i = 0; files.count > 1 && i < files.count; i++)
	{
		DialectTrial trial = {store, &files.files[i], NULL, options};
		bool		has_lines = trial.source->size > MAX_BLANK_BYTES;

		if (!has_lines)
		{
			trial.arena = lake_arena_create(NULL, "lake trials");
			trial = try_option(&trial, "format", "csv");
			has_lines = trial.lines > 0 || trial.has_failed;
			lake_arena_destroy(trial.arena);
		}
		if (has_lines)
			return trial.source;
	}
	return &files.files[0];
}

List *
csv_dialect_detect(ObjectStore *store, const MatchedFile *source, List *options,
				   const DeclaredFields *declared)
{
	const char *delimiter = options_find_local(options, "delimiter");
	DialectTrial base = {
		store, source, declared, list_copy(options), lake_arena_create(NULL, "lake trials")
	};
	DialectTrial best = delimiter != NULL ?
		try_delimiter(&base, delimiter) : choose_delimiter(&base);
	int			skipped = text_file_skipped_lines(best.options);

	if (skipped != text_file_skipped_lines(options))
		ereport(NOTICE,
				errmsg_plural("skipping %d line above the header",
							  "skipping %d lines above the header", skipped, skipped),
				errhint("If that is wrong, set the option skip."));
	if (options_find_local(options, "header") == NULL)
		options_set_default(&best.options, "header", detect_header(&best) ? "true" : "false");
	lake_arena_destroy(base.arena);
	return best.options;
}
