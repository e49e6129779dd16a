/*
 * Detecting the delimiter, the title and the header of a CSV file.
 *
 * The start of the file is parsed with each candidate for the options.
 */
#include "postgres.h"

#include "commands/copyfrom_internal.h"
#include "parser/parse_coerce.h"
#include "utils/builtins.h"

#include "base/text.h"
#include "pg/config/option_value.h"
#include "pg/csv_json/csv_dialect.h"
#include "pg/csv_json/inferred_type.h"
#include "pg/csv_json/text_file.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

#define TRIAL_LINES 200

typedef struct TrialColumn
{
	char	   *first;			/* its field in the first line, or "" */
	bool		repeats_first;
	TypeEvidence evidence;		/* of the other lines */
} TrialColumn;

typedef struct DialectTrial
{
	ObjectStore *store;
	const MatchedFile *source;
	List	   *options;
	LakeArena  *arena;			/* owns columns */
	TrialColumn *columns;
	int			width;			/* of the first line */
	int			lines;			/* that are not blank */
	int			split_lines;	/* those with several fields */
	int			title_lines;	/* up to the last that could be in a title */
	bool		is_past_title;
	bool		is_ragged;
} DialectTrial;

/* What the fields of a first line look like */
typedef struct HeaderVotes
{
	int			names;			/* do not parse as their column's type */
	int			values;			/* do */
	int			likely_values;	/* in text columns, which accept anything */
} HeaderVotes;

/* ---- trials ---- */

static void
add_line(DialectTrial *trial, const TextFile *file)
{
	bool		is_first = trial->lines++ == 0;
	int			filled = 0;

	if (is_first)
	{
		trial->width = file->field_count;
		trial->columns = lake_alloc_array(trial->arena, trial->width, sizeof(TrialColumn));
	}
	for (int i = 0; i < file->field_count; i++)
	{
		const char *text = file->fields[i] != NULL ? file->fields[i] : "";

		CHECK_FOR_INTERRUPTS();
		filled += i > 0 && text[0] != '\0';
		if (is_first)
			trial->columns[i].first = lake_strdup(trial->arena, text);
		else if (i < trial->width)
		{
			inferred_type_add(&trial->columns[i].evidence, text, false);
			trial->columns[i].repeats_first |= strcmp(text, trial->columns[i].first) == 0;
		}
	}
	trial->split_lines += file->field_count > 1;
	trial->is_ragged |= file->field_count != trial->width;

	/* A spreadsheet pads its title with delimiters. */
	trial->is_past_title |= filled > 0 && file->line[0] != '#';
	if (!trial->is_past_title)
		trial->title_lines = file->copy->cur_lineno;
}

static void
read_lines(void *arg)
{
	DialectTrial *trial = arg;
	TextFile   *file = text_file_open(trial->store, trial->source, false, trial->options);

	while (trial->lines < TRIAL_LINES && text_file_next(file, true))
		add_line(trial, file);
}

/* Reads the file of another trial with one more option, unless that is already set. */
static DialectTrial
try_option(const DialectTrial *base, const char *name, const char *value)
{
	DialectTrial trial = {base->store, base->source, list_copy(base->options), base->arena};
	MemoryContext caller;

	options_set_default(&trial.options, name, value);
	caller = MemoryContextSwitchTo((MemoryContext) lake_arena_create(NULL, "lake sample"));
	if (!lake_try_data(read_lines, &trial))
		trial.is_ragged = true;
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

static HeaderVotes
count_votes(const DialectTrial *trial)
{
	HeaderVotes votes = {0};

	for (int i = 0; i < Min(trial->width, MaxHeapAttributeNumber); i++)
	{
		const TrialColumn *column = &trial->columns[i];
		const char *text = column->first;
		Oid			type = inferred_type_of_values(&column->evidence);
		TypeEvidence first = {0};

		if (text[0] == '\0')
			continue;
		inferred_type_add(&first, text, false);
		if (type == TEXTOID)
			votes.likely_values += column->repeats_first ||
				text[strspn(text, "0123456789 +-.,:/$%")] == '\0';
		else if (first.null_marker != NULL || value_category(text, &first) == TypeCategory(type))
			votes.values++;
		else
			votes.names++;
	}
	return votes;
}

/* The first line is a header unless its fields parse as the types of their columns. */
static bool
detect_header(const DialectTrial *trial, List *declared)
{
	HeaderVotes votes = count_votes(trial);
	int			matches = 0;
	bool		has_header;

	for (int i = 0; i < trial->width; i++)
	{
		CHECK_FOR_INTERRUPTS();
		foreach_ptr(char, name, declared)
			matches += pg_strcasecmp(name, trial->columns[i].first) == 0;
	}
	if (matches >= trial->width || (votes.names > 0 && votes.values == 0))
		return true;
	has_header = votes.names > 0 || matches > votes.values ||
		(votes.values == 0 && declared == NIL && 2 * votes.likely_values < trial->width);
	ereport(NOTICE,
			has_header ? errmsg("assuming that the first line is a header") :
			errmsg("assuming that the first line is data"),
			errhint("If that is wrong, set the option header."));
	return has_header;
}

/* ---- the delimiter and the title ---- */

/* Lines are taken for a title only above an unmistakable header, since they could be data. */
static DialectTrial
try_delimiter(const DialectTrial *base, const char *delimiter)
{
	DialectTrial whole = try_option(base, "delimiter", delimiter);
	const char *header = options_find_local(base->options, "header");
	bool		has_header = true;
	DialectTrial rest;
	HeaderVotes votes;

	if (whole.title_lines == 0 || !whole.is_past_title ||
		(header != NULL && parse_bool(header, &has_header) && !has_header))
		return whole;
	rest = try_option(&whole, "skip", psprintf("%d", whole.title_lines));
	votes = count_votes(&rest);
	return !rest.is_ragged && votes.names > 0 && votes.values == 0 ? rest : whole;
}

/*
 * Chooses the delimiter that yields the most columns.  Failing that, one that splits most lines is
 * chosen, so that a malformed file is not read as a single column.
 */
static DialectTrial
choose_delimiter(const DialectTrial *base)
{
	static const char *const delimiters[] = {",", "\t", ";", "|"};
	const char *null = options_find_local(base->options, "null");
	DialectTrial best = *base;
	int			best_score = -1;
	int			fitting = 0;

	for (int i = 0; i < lengthof(delimiters); i++)
	{
		DialectTrial trial;
		int			score = 0;

		if (null != NULL && strstr(null, delimiters[i]) != NULL)
			continue;
		trial = try_delimiter(base, delimiters[i]);
		if (!trial.is_ragged && trial.width > 1)
			score = TRIAL_LINES + trial.width;
		else if (trial.width > 1 || trial.split_lines > trial.lines / 2)
			score = trial.split_lines;
		fitting += score > TRIAL_LINES;
		if (score > best_score)
		{
			best = trial;
			best_score = score;
		}
	}
	if (fitting > 1)
		ereport(NOTICE,
				errmsg("assuming that the delimiter is \"%s\"",
					   options_find_local(best.options, "delimiter")),
				errhint("If that is wrong, set the option delimiter."));
	return best;
}

List *
csv_dialect_detect(ObjectStore *store, const MatchedFile *source, List *options, List *declared)
{
	const char *delimiter = options_find_local(options, "delimiter");
	DialectTrial base = {store, source, list_copy(options), lake_arena_create(NULL, "lake trials")};
	DialectTrial best = delimiter != NULL ?
		try_delimiter(&base, delimiter) : choose_delimiter(&base);
	int			skipped = text_file_skipped_lines(best.options);

	if (skipped != text_file_skipped_lines(options))
		ereport(NOTICE,
				errmsg_plural("skipping %d line above the header",
							  "skipping %d lines above the header", skipped, skipped),
				errhint("If that is wrong, set the option skip."));
	if (options_find_local(options, "header") == NULL)
		options_set_default(&best.options, "header",
							detect_header(&best, declared) ? "true" : "false");
	lake_arena_destroy(base.arena);
	return best.options;
}
