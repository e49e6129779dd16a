/*
 * Completing the options of a COPY FROM from its CSV, text or JSON files.
 */
#include "postgres.h"

#include "foreign/foreign.h"
#include "mb/pg_wchar.h"

#include "pg/config/option_value.h"
#include "pg/copy/copy_survey.h"
#include "pg/csv_json/csv_dialect.h"
#include "pg/csv_json/key_sample.h"
#include "pg/csv_json/text_survey.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/committed_files.h"

static List *
detect_dialect(const TextSurvey *survey)
{
	const MatchedFile *first = csv_dialect_choose_file(survey->store, survey->files,
													   survey->options);
	TextRows   *rows = text_rows_create(&(TextFile) {0}, survey->count, survey->keys, NIL);
	DeclaredFields declared = {.is_copy = true};
	LakeErrorContext error_context;
	List	   *options;

	text_rows_begin(rows, first->location);
	declared.stored = text_rows_count_stored(rows);
	for (int i = 0; i < survey->count; i++)
		declared.names = lappend(declared.names, survey->keys[i]);
	lake_context_push(&error_context, "sampling file", first->location);
	options = csv_dialect_detect(survey->store, first, survey->options, &declared);
	lake_context_pop(&error_context);
	return options;
}

static TextSurvey
describe_input(const CopyReader *reader, const CopyInput *input)
{
	CopyFromState parser = reader->parser;
	const CopyTarget *target = input->target;
	Oid		   *types = palloc_array(Oid, list_length(parser->attnumlist));
	TextSurvey	survey = {
		input->store, input->files, target->format == COPY_FILE_JSON, list_copy(reader->options), 0,
		reader->keys, types
	};

	foreach_int(attnum, parser->attnumlist)
		types[survey.count++] = TupleDescAttr(parser->rel->rd_att, attnum - 1)->atttypid;
	options_set_default(&survey.options, "encoding", pg_encoding_to_char(parser->file_encoding));
	if (target->has_compression)
		options_set_default(&survey.options, "compression", target->codec == CODEC_NONE ? "none" :
							target->codec == CODEC_GZIP ? "gzip" : "zstd");
	return survey;
}

List *
copy_survey(const CopyReader *reader)
{
	const CopyInput *input = reader->input;
	TextSurvey	survey = describe_input(reader, input);
	List	   *result = NIL;

	/* The load uses the same requests. */
	file_window_start(input->window);
	if (reader->format == COPY_FILE_CSV && input->target->location != NULL &&
		input->files.count > 0)
		survey.options = detect_dialect(&survey);

	/* The server's parser would reject that option. */
	foreach_node(DefElem, option, text_survey(&survey))
	{
		if (strcmp(option->defname, "compression") != 0)
			result = lappend(result, option);
	}
	return result;
}

List *
copy_survey_source(const CopyReader *reader)
{
	const CopyTarget *target = reader->input->target;

	if (target == NULL || target->location == NULL)
		return NIL;
	return list_make4(makeString(pstrdup(target->location)),
					  makeString(GetForeignServer(target->server.oid)->servername),
					  makeBoolean(target->has_compression), makeInteger(target->codec));
}

/* A worker lists the files only now, because few loads need them. */
static TextSurvey
describe_source(const CopyReader *reader)
{
	List	   *source = reader->source;
	CopyTarget	target = {
		reader->format, intVal(lfourth(source)), boolVal(lthird(source)), strVal(linitial(source))
	};
	CopyInput	input = {.target = &target};

	input.store = copy_target_server(target.location, strVal(lsecond(source)), &target.server);
	input.files = committed_files_list(lake_current_arena(), input.store, target.location,
									   target.has_compression && target.codec != CODEC_NONE, NULL);
	return describe_input(reader, &input);
}

/* All processes of a load examine the same files, and so agree. */
static TextSurvey
describe_files(const CopyReader *reader)
{
	return reader->source != NIL ? describe_source(reader) : describe_input(reader, reader->input);
}

/* A TextSpelling.survey */
static List *
survey_files(void *reader, SpelledKind kind)
{
	TextSurvey	survey = describe_files(reader);

	return text_survey_all(&survey, kind);
}

void
copy_survey_enable(CopyReader *reader)
{
	reader->text->spelling.survey = survey_files;
	reader->text->spelling.survey_arg = reader;
}

void
copy_survey_enable_worker(CopyReader *reader, List *source)
{
	reader->source = source;
	if (source != NIL)
		copy_survey_enable(reader);
}

void
copy_survey_check_keys(CopyReader *reader)
{
	const char *location;

	if (reader->text->spelling.survey == NULL || !key_sample_is_needed(reader->text))
		return;
	if (reader->key_sample == NULL)
		reader->key_sample = key_sample_create((LakeArena *) GetMemoryChunkContext(reader));
	if (key_sample_is_incomplete(reader->key_sample, reader->text))
	{
		TextSurvey	survey = describe_files(reader);

		key_sample_complete(reader->key_sample, reader->text, &survey);
	}
	location = name_to_lake(reader->chunk.name);
	if ((reader->chunk.is_partial || reader->chunk.is_continuation) &&
		key_sample_needs_whole(reader->key_sample, reader->text, location))
	{
		TextSurvey	survey = describe_files(reader);

		key_sample_read_whole(reader->key_sample, &survey, location);
	}
	key_sample_check(reader->key_sample, reader->text, location);
}
