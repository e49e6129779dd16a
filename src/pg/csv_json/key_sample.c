/*
 * Recognizing a JSON key that some files have renamed.
 */
#include "postgres.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "pg/csv_json/column_names.h"
#include "pg/csv_json/key_counts.h"
#include "pg/csv_json/key_sample.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* The files are evenly spaced, and include the first and the last. */
#define SAMPLED_FILES	8

/* The limits for each of them */
#define SAMPLED_RECORDS 200
#define SAMPLED_BYTES	(1 << 20)

typedef struct SampledFile
{
	KeyCounts  *keys;
	int64		records;
} SampledFile;

struct KeySample
{
	LakeArena  *arena;
	List	   *files;			/* the SampledFile of each evenly spaced one */

	/*
	 * By the name of a column that is not usual in those, all keys of the
	 * first file that has it, as a SampledFile, or no_file
	 */
	BytesMap	suppliers;
	bool		is_taken;

	/* The last file of key_sample_read_whole(), or NULL */
	LakeArena  *whole_arena;
	const char *whole_location;
	SampledFile *whole;
};

typedef struct FileVisit
{
	const TextSurvey *survey;
	const MatchedFile *source;
	bool		reads_all;
	SampledFile *sampled;
} FileVisit;

static KeyCounts no_keys;
static SampledFile no_file = {&no_keys};

/* ---- taking a sample ---- */

static void
read_records(void *arg)
{
	FileVisit  *visit = arg;
	TextFile   *file = text_file_open(visit->survey->store, visit->source, true,
									  visit->survey->options);
	MemoryContext line_context = (MemoryContext) lake_arena_create(NULL, "lake line");
	int64		bytes = 0;

	MemoryContextSwitchTo(line_context);
	while ((visit->reads_all ||
			(visit->sampled->records < SAMPLED_RECORDS && bytes < SAMPLED_BYTES)) &&
		   text_file_next(file, false))
	{
		visit->sampled->records++;
		bytes += file->line_len;
		json_record_visit(file->line, file->line_len, key_counts_add, visit->sampled->keys);
		MemoryContextReset(line_context);
	}
}

/* Returns the keys of the first or all records of a file, in arena. */
static SampledFile *
sample_file(LakeArena *arena, const TextSurvey *survey, const MatchedFile *source, bool reads_all)
{
	FileVisit	visit = {survey, source, reads_all, lake_alloc(arena, sizeof(SampledFile))};
	LakeArena  *scratch = lake_arena_create(NULL, "lake sample");
	MemoryContext caller = MemoryContextSwitchTo((MemoryContext) scratch);
	LakeErrorContext error_context;

	visit.sampled->keys = key_counts_create(arena);
	lake_context_push(&error_context, "sampling file", source->location);
	(void) lake_try_data(read_records, &visit);
	lake_context_pop(&error_context);
	MemoryContextSwitchTo(caller);
	lake_arena_destroy(scratch);
	return visit.sampled;
}

KeySample *
key_sample_create(LakeArena *arena)
{
	KeySample  *sample = lake_alloc(arena, sizeof *sample);

	sample->arena = arena;
	bytes_map_init(&sample->suppliers, arena);
	return sample;
}

/* Returns the sum of the counts of the keys that a column would take in a sampled file. */
static KeyCount
count_column(const SampledFile *file, const char *column)
{
	KeyCount	found = {column};

	CHECK_FOR_INTERRUPTS();
	for (size_t i = 0; i < file->keys->all.count; i++)
	{
		const KeyCount *key = file->keys->all.items[i];

		if (!column_names_fit(column, key->name))
			continue;
		found.count += key->count;
		found.kinds |= key->kinds;
	}
	return found;
}

/* Returns the sampled files that have a column, with the one that a search for it has found. */
static List *
files_with(const KeySample *sample, const char *column)
{
	SampledFile *supplier = bytes_map_find(&sample->suppliers, text_as_bytes(column));
	List	   *files = supplier != NULL ? list_make1(supplier) : NIL;

	foreach_ptr(SampledFile, file, sample->files)
	{
		if (count_column(file, column).count > 0)
			files = lappend(files, file);
	}
	return files;
}

/* Do most records of one of some files have a column? */
static bool
is_usual(List *files, const char *column)
{
	foreach_ptr(const SampledFile, file, files)
	{
		if (2 * count_column(file, column).count > file->records)
			return true;
	}
	return false;
}

/* Returns those of some keys that none of some files has. */
static List *
keys_absent_from(List *files, List *keys)
{
	List	   *absent = NIL;

	foreach_ptr(KeyCount, key, keys)
	{
		bool		is_absent = true;

		foreach_ptr(const SampledFile, file, files)
			is_absent &= bytes_map_find(&file->keys->by_name, text_as_bytes(key->name)) == NULL;
		if (is_absent)
			absent = lappend(absent, key);
	}
	return absent;
}

/*
 * Returns the columns that the finished file lacks, and that need a search.  One that is rare in
 * the sample can be usual in later records.
 */
static List *
unknown_columns(const KeySample *sample, const TextRows *rows)
{
	List	   *rivals = json_fields_usual_unused_keys(rows->json);
	List	   *columns = NIL;

	for (int i = 0; i < rows->count; i++)
	{
		List	   *companions;

		if (!text_rows_file_lacks(rows, i) ||
			bytes_map_find(&sample->suppliers, text_as_bytes(rows->keys[i])) != NULL)
			continue;
		companions = files_with(sample, rows->keys[i]);
		if (!is_usual(companions, rows->keys[i]) && keys_absent_from(companions, rivals) != NIL)
			columns = lappend(columns, rows->keys[i]);
	}
	return columns;
}

bool
key_sample_is_incomplete(const KeySample *sample, const TextRows *rows)
{
	return !sample->is_taken || unknown_columns(sample, rows) != NIL;
}

static void
set_supplier(KeySample *sample, const char *column, SampledFile *file)
{
	bytes_map_add(&sample->suppliers, text_as_bytes(lake_strdup(sample->arena, column)), file);
}

/* Finds the first file that has each of some columns.  Frees the list. */
static void
search_files(KeySample *sample, List *columns, const TextSurvey *survey)
{
	for (int i = 0; survey->files.count > 1 && i < survey->files.count && columns != NIL; i++)
	{
		LakeArena  *arena = lake_arena_create(sample->arena, "lake sampled keys");
		SampledFile *file = sample_file(arena, survey, &survey->files.files[i], true);
		List	   *missing = NIL;

		foreach_ptr(char, column, columns)
		{
			if (count_column(file, column).count > 0)
				set_supplier(sample, column, file);
			else
				missing = lappend(missing, column);
		}
		if (list_length(missing) == list_length(columns))
			lake_arena_destroy(arena);
		list_free(columns);
		columns = missing;
	}
	foreach_ptr(char, column, columns)
		set_supplier(sample, column, &no_file);
}

static void
take_sample(KeySample *sample, const TextSurvey *survey)
{
	FileList	files = survey->files;
	int			count = Min(files.count, SAMPLED_FILES);
	List	   *sampled = NIL;
	MemoryContext caller;

	for (int64 i = 0; count > 1 && i < count; i++)
	{
		const MatchedFile *source = &files.files[i * (files.count - 1) / (count - 1)];

		sampled = lappend(sampled, sample_file(sample->arena, survey, source, false));
	}
	caller = MemoryContextSwitchTo((MemoryContext) sample->arena);
	sample->files = list_copy(sampled);
	MemoryContextSwitchTo(caller);
	sample->is_taken = true;
}

void
key_sample_complete(KeySample *sample, const TextRows *rows, const TextSurvey *survey)
{
	if (!sample->is_taken)
		take_sample(sample, survey);
	search_files(sample, unknown_columns(sample, rows), survey);
}

/* ---- comparing a file with it ---- */

bool
key_sample_is_needed(const TextRows *rows)
{
	for (int i = 0; i < rows->count; i++)
	{
		if (text_rows_file_lacks(rows, i))
			return json_fields_usual_unused_keys(rows->json) != NIL;
	}
	return false;
}

/* Returns one of the unused keys of a file that may be the new name of a column, or NULL. */
static const char *
find_new_name(const KeySample *sample, const char *column, List *rivals)
{
	List	   *companions = files_with(sample, column);
	uint32		kinds = 0;

	if (!is_usual(companions, column))
		return NULL;
	foreach_ptr(const SampledFile, file, companions)
		kinds |= count_column(file, column).kinds;
	foreach_ptr(const KeyCount, rival, keys_absent_from(companions, rivals))
	{
		/* If the sample has only nulls, the column could be of any kind. */
		if (kinds == 0 || (rival->kinds & kinds) != 0)
			return rival->name;
	}
	return NULL;
}

bool
key_sample_needs_whole(const KeySample *sample, const TextRows *rows, const char *location)
{
	List	   *rivals = json_fields_usual_unused_keys(rows->json);

	for (int i = 0; i < rows->count && !strings_equal(sample->whole_location, location); i++)
	{
		if (text_rows_file_lacks(rows, i) && find_new_name(sample, rows->keys[i], rivals) != NULL)
			return true;
	}
	return false;
}

void
key_sample_read_whole(KeySample *sample, const TextSurvey *survey, const char *location)
{
	for (int i = 0; i < survey->files.count; i++)
	{
		if (strcmp(survey->files.files[i].location, location) != 0)
			continue;
		if (sample->whole_arena == NULL)
			sample->whole_arena = lake_arena_create(sample->arena, "lake sampled keys");
		lake_arena_reset(sample->whole_arena);
		sample->whole = sample_file(sample->whole_arena, survey, &survey->files.files[i], true);
		sample->whole_location = lake_strdup(sample->whole_arena, location);
	}
}

/* Returns those of some keys that most records of a file have. */
static List *
keys_usual_in(const SampledFile *file, List *keys)
{
	List	   *usual = NIL;

	foreach_ptr(const KeyCount, key, keys)
	{
		KeyCount   *found = bytes_map_find(&file->keys->by_name, text_as_bytes(key->name));

		if (found != NULL && 2 * found->count > file->records)
			usual = lappend(usual, found);
	}
	return usual;
}

void
key_sample_check(const KeySample *sample, const TextRows *rows, const char *location)
{
	bool		has_whole = strings_equal(sample->whole_location, location);
	List	   *rivals = json_fields_usual_unused_keys(rows->json);

	if (has_whole)
		rivals = keys_usual_in(sample->whole, rivals);
	for (int i = 0; i < rows->count; i++)
	{
		const char *column = rows->keys[i];
		const char *new_name;

		if (!text_rows_file_lacks(rows, i) ||
			(has_whole && count_column(sample->whole, column).count > 0))
			continue;
		if ((new_name = find_new_name(sample, column, rivals)) != NULL)
			column_names_report_renamed(column, new_name, location);
	}
}
