/*
 * Examining CSV and JSON files for a table whose columns are declared.
 */
#include "postgres.h"

#include "catalog/pg_type.h"

#include "pg/config/option_value.h"
#include "pg/csv_json/spelling_evidence.h"
#include "pg/csv_json/text_rows.h"
#include "pg/csv_json/text_survey.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* The evidence is weighed after this many lines or bytes, and at the end of each file. */
#define ROUND_LINES 1000
#define ROUND_BYTES (1 << 20)

typedef struct SurveyState
{
	const TextSurvey *survey;
	EvidenceSource source;
	const MatchedFile *matched;
	TextRows   *rows;
	SpellingEvidence *columns;
	SpellingEvidence *fields;	/* those without a column, in the current file */
	SpellingEvidence total;		/* of earlier files */
	KeyUsage	usage;
	bool		uses_other_fields;
	bool		reads_all;
	bool		is_done;
} SurveyState;

static void
add_row(SurveyState *state)
{
	const TextRows *rows = state->rows;
	const TextFile *file = rows->file;
	bool		has_column[MaxHeapAttributeNumber];
	int			width = !state->uses_other_fields ? 0 :
		Min(Min(file->field_count, rows->map.width), MaxHeapAttributeNumber);

	memset(has_column, false, width);
	for (int i = 0; i < rows->count; i++)
	{
		if (text_rows_is_spelled(rows, i))
			(void) spelling_evidence_add(&state->columns[i], &state->source, rows->values[i]);
		if (width > 0 && rows->map.positions[i] >= 0)
			has_column[rows->map.positions[i]] = true;
	}
	for (int i = 0; i < width; i++)
	{
		if (!has_column[i] && file->fields[i] != NULL)
			(void) spelling_evidence_add(&state->fields[i], &state->source, file->fields[i]);
	}
}

/* Returns all evidence so far.  Other fields only decide; their own values need no reading. */
static SpellingEvidence
combine(SurveyState *state)
{
	SpellingEvidence total = state->total;

	for (int i = 0; i < state->survey->count; i++)
		spelling_evidence_merge(&total, &state->columns[i], NULL);
	for (int i = 0; i < MaxHeapAttributeNumber; i++)
	{
		SpellingEvidence *field = &state->fields[i];

		for (KindEvidence *own = field->kinds; own < field->kinds + SPELLED_KINDS; own++)
			own->ambiguous = own->preferred = own->padded = own->dependent = NULL;
		spelling_evidence_merge(&total, field, NULL);
	}
	return total;
}

static bool
has_seen_enough(SurveyState *state)
{
	const TextSurvey *survey = state->survey;
	SpellingEvidence total = combine(state);

	text_rows_add_usage(state->rows, &state->usage);
	return !state->reads_all && !spelling_evidence_is_lacking(&total) &&
		!(survey->checks_keys && key_usage_find_missing(&state->usage, survey->count) >= 0);
}

static void
begin_rows(SurveyState *state, TextFile *file)
{
	const TextSurvey *survey = state->survey;

	state->source.file = file;
	state->source.location = state->matched->location;
	state->rows = text_rows_create(file, survey->count, survey->keys, survey->options);
	for (int i = 0; i < survey->count; i++)
		text_rows_request(state->rows, i, survey->types[i], false);
	text_rows_begin(state->rows, state->matched->location);
}

static void
read_file(void *arg)
{
	SurveyState *state = arg;
	const TextSurvey *survey = state->survey;
	TextFile   *file = text_file_open(survey->store, state->matched, survey->is_json,
									  survey->options);
	ErrorContextCallback callback = {error_context_stack, text_file_error_context, file};
	MemoryContext line_context = (MemoryContext) lake_arena_create(NULL, "lake line");
	int64		lines = 0;
	int64		bytes = 0;

	text_file_ignore_empty_rows(file);
	begin_rows(state, file);
	error_context_stack = &callback;
	MemoryContextSwitchTo(line_context);
	while (!state->is_done && text_rows_next(state->rows))
	{
		add_row(state);
		bytes += file->line_len;
		if (++lines % ROUND_LINES == 0 || bytes > ROUND_BYTES)
		{
			state->is_done = has_seen_enough(state);
			bytes = 0;
		}
		MemoryContextReset(line_context);
	}
	error_context_stack = callback.previous;
	state->is_done = lines > 0 && has_seen_enough(state);
}

/* Prepares the evidence of the columns.  Returns false if there is nothing to find out. */
static bool
prepare_columns(SurveyState *state)
{
	const TextSurvey *survey = state->survey;
	bool		is_needed = survey->checks_keys;

	for (int i = 0; i < survey->count; i++)
	{
		Oid			type = getBaseType(survey->types[i]);
		SpelledKind kind;

		if (!text_spelling_kind(type, &kind))
			continue;
		state->columns[i].is_integer = type == INT2OID || type == INT4OID || type == INT8OID;
		state->columns[i].is_declared = true;
		state->columns[i].kinds[SPELLED_NUMBER].is_excluded = kind != SPELLED_NUMBER;
		state->columns[i].kinds[SPELLED_DATE].is_excluded = kind != SPELLED_DATE;
		is_needed |= (~state->source.spelling.known.readings & spelling_readings_of(kind)) == 0;
	}
	return is_needed;
}

static SurveyState
run_survey(const TextSurvey *survey, bool reads_all)
{
	const char *delimiter = options_find_local(survey->options, "delimiter");
	SurveyState state = {
		survey, {text_spelling_of(survey->options), CurrentMemoryContext},
		.columns = palloc0_array(SpellingEvidence, survey->count),
		.fields = palloc0_array(SpellingEvidence, MaxHeapAttributeNumber),
		.total.is_declared = true,

		/*
		 * Between commas, a field such as "1,2" is more likely a list than a
		 * number.
		 */
		.uses_other_fields = !survey->is_json && delimiter != NULL && strcmp(delimiter, ",") != 0,
		.reads_all = reads_all
	};
	bool		is_valid = true;

	state.is_done = !prepare_columns(&state);
	for (int i = 0; i < survey->files.count && is_valid && !state.is_done; i++)
	{
		MemoryContext file_context = (MemoryContext) lake_arena_create(NULL, "lake sample");
		LakeErrorContext error_context;

		state.matched = &survey->files.files[i];
		lake_context_push(&error_context, "sampling file", state.matched->location);
		MemoryContextSwitchTo(file_context);
		is_valid = lake_try_data(read_file, &state);
		MemoryContextSwitchTo(state.source.context);
		MemoryContextDelete(file_context);
		lake_context_pop(&error_context);
		state.total = combine(&state);
		memset(state.fields, 0, MaxHeapAttributeNumber * sizeof *state.fields);
	}
	if (survey->checks_keys && is_valid)
		key_usage_check(&state.usage, survey->count, survey->keys);
	return state;
}

List *
text_survey(const TextSurvey *survey)
{
	SurveyState state = run_survey(survey, false);

	return spelling_evidence_options(&state.total, survey->options);
}

List *
text_survey_all(const TextSurvey *survey, SpelledKind kind)
{
	SurveyState state = run_survey(survey, true);
	SpellingEvidence declared = {0};

	for (int i = 0; i < survey->count; i++)
		spelling_evidence_merge(&declared, &state.columns[i], survey->keys[i]);
	spelling_evidence_check_contrary(&declared, kind);
	return spelling_evidence_options(&state.total, survey->options);
}
