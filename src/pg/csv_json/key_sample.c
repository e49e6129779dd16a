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
#include "runtime/array.h"

/* The files are evenly spaced, and include the first and the last. */
#define SAMPLED_FILES	8

/* The limits for each of them */
#define SAMPLED_RECORDS 200
#define SAMPLED_BYTES	(1 << 20)

typedef struct SampledFile
{
	KeyCounts  *keys;
	int			records;
} SampledFile;

/* What the finished files have shown about a column */
typedef struct ColumnHistory
{
	const char *supplier;		/* the first file that had it, or NULL */
	bool		is_sampled;		/* has that been added to the sample? */
	const char *suspect;		/* an earlier file with unused keys, or NULL */
	List	   *rivals;			/* the KeyCount of each of those keys */
} ColumnHistory;

struct KeySample
{
	LAKE_ARRAY(SampledFile) files;
	BytesMap	histories;		/* by the name of the column */
	bool		is_taken;
};

typedef struct FileVisit
{
	const TextSurvey *survey;
	const MatchedFile *source;
	SampledFile sampled;
} FileVisit;

/* ---- taking a sample ---- */

static void
read_records(void *arg)
{
	FileVisit  *visit = arg;
	TextFile   *file = text_file_open(visit->survey->store, visit->source, true,
									  visit->survey->options);
	int64		bytes = 0;

	while (visit->sampled.records < SAMPLED_RECORDS && bytes < SAMPLED_BYTES &&
		   text_file_next(file, false))
	{
		visit->sampled.records++;
		bytes += file->line_len;
		json_record_visit(file->line, file->line_len, key_counts_add, visit->sampled.keys);
	}
}

static void
add_file(KeySample *sample, const TextSurvey *survey, const MatchedFile *source)
{
	FileVisit	visit = {survey, source, {key_counts_create(sample->files.arena)}};
	LakeArena  *scratch = lake_arena_create(NULL, "lake sample");
	MemoryContext caller = MemoryContextSwitchTo((MemoryContext) scratch);
	LakeErrorContext error_context;

	lake_context_push(&error_context, "sampling file", source->location);
	(void) lake_try_data(read_records, &visit);
	lake_context_pop(&error_context);
	MemoryContextSwitchTo(caller);
	lake_arena_destroy(scratch);
	lake_array_append(&sample->files, visit.sampled);
}

KeySample *
key_sample_create(LakeArena *arena)
{
	KeySample  *sample = lake_alloc(arena, sizeof *sample);

	lake_array_init(&sample->files, arena);
	bytes_map_init(&sample->histories, arena);
	return sample;
}

/* Returns the history of a column, or NULL before key_sample_note_file() has seen it. */
static ColumnHistory *
history_of(const KeySample *sample, const char *column)
{
	return bytes_map_find(&sample->histories, text_as_bytes(column));
}

/* Remembers a file that lacks a column, in case only a later one turns out to have it. */
static void
note_suspect(ColumnHistory *history, const TextRows *rows, const char *location)
{
	foreach_ptr(const KeyCount, key, json_fields_usual_unused_keys(rows->json))
	{
		KeyCount	copy = {pstrdup(key->name), key->count, key->kinds};

		history->rivals = lappend_copy(history->rivals, copy);
	}
	if (history->rivals != NIL)
		history->suspect = pstrdup(location);
}

void
key_sample_note_file(KeySample *sample, const TextRows *rows, const char *location)
{
	MemoryContext caller = MemoryContextSwitchTo((MemoryContext) sample->files.arena);

	for (int i = 0; i < rows->count; i++)
	{
		ColumnHistory *history = history_of(sample, rows->keys[i]);

		if (history == NULL)
		{
			history = palloc0(sizeof *history);
			bytes_map_add(&sample->histories, text_as_bytes(pstrdup(rows->keys[i])), history);
		}
		if (history->supplier != NULL)
			continue;
		if (!json_fields_file_lacks(rows->json, i))
			history->supplier = pstrdup(location);
		else if (history->suspect == NULL && text_rows_file_lacks(rows, i))
			note_suspect(history, rows, location);
	}
	MemoryContextSwitchTo(caller);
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

static bool
has_column(const KeySample *sample, const char *column)
{
	for (size_t i = 0; i < sample->files.count; i++)
	{
		if (count_column(&sample->files.items[i], column).count > 0)
			return true;
	}
	return false;
}

/* Returns a column whose supplier must be added, since a file and the sample lack it, or NULL. */
static ColumnHistory *
find_unsampled(const KeySample *sample, const TextRows *rows)
{
	for (int i = 0; i < rows->count; i++)
	{
		ColumnHistory *history = history_of(sample, rows->keys[i]);

		if (history->supplier != NULL && !history->is_sampled &&
			(history->suspect != NULL || text_rows_file_lacks(rows, i)) &&
			!has_column(sample, rows->keys[i]))
			return history;
	}
	return NULL;
}

bool
key_sample_is_incomplete(const KeySample *sample, const TextRows *rows)
{
	return !sample->is_taken || find_unsampled(sample, rows) != NULL;
}

void
key_sample_complete(KeySample *sample, const TextRows *rows, const TextSurvey *survey)
{
	FileList	files = survey->files;
	int			count = Min(files.count, SAMPLED_FILES);
	ColumnHistory *history;

	for (int64 i = 0; !sample->is_taken && count > 1 && i < count; i++)
		add_file(sample, survey, &files.files[i * (files.count - 1) / (count - 1)]);
	sample->is_taken = true;
	while ((history = find_unsampled(sample, rows)) != NULL)
	{
		for (int i = 0; count > 1 && i < files.count; i++)
		{
			if (strcmp(files.files[i].location, history->supplier) == 0)
				add_file(sample, survey, &files.files[i]);
		}
		history->is_sampled = true;
	}
}

/* ---- comparing a file with it ---- */

bool
key_sample_is_needed(const KeySample *sample, const TextRows *rows)
{
	bool		lacks_column = false;

	for (int i = 0; i < rows->count; i++)
	{
		const ColumnHistory *history = history_of(sample, rows->keys[i]);

		if (history->suspect != NULL && history->supplier != NULL)
			return true;
		lacks_column |= text_rows_file_lacks(rows, i);
	}
	return lacks_column && json_fields_usual_unused_keys(rows->json) != NIL;
}

/* Raises an error if one of the unused keys of a file may be the new name of a column. */
static void
check_column(const KeySample *sample, const char *column, List *rivals, const char *location)
{
	List	   *companions = NIL;
	uint32		kinds = 0;
	bool		is_usual = false;

	for (size_t i = 0; i < sample->files.count; i++)
	{
		const SampledFile *file = &sample->files.items[i];
		KeyCount	found = count_column(file, column);

		if (found.count > 0)
			companions = lappend(companions, file->keys);
		kinds |= found.kinds;
		is_usual |= 2 * found.count > file->records;
	}
	foreach_ptr(const KeyCount, rival, is_usual ? rivals : NIL)
	{
		/* If the sample has only nulls, the column could be of any kind. */
		bool		is_renamed = kinds == 0 || (rival->kinds & kinds) != 0;

		foreach_ptr(const KeyCounts, keys, companions)
			is_renamed &= bytes_map_find(&keys->by_name, text_as_bytes(rival->name)) == NULL;
		if (is_renamed)
			column_names_report_renamed(column, rival->name, location);
	}
}

void
key_sample_check(KeySample *sample, const TextRows *rows, const char *location)
{
	List	   *unused_keys = json_fields_usual_unused_keys(rows->json);

	for (int i = 0; i < rows->count; i++)
	{
		ColumnHistory *history = history_of(sample, rows->keys[i]);

		if (text_rows_file_lacks(rows, i))
			check_column(sample, rows->keys[i], unused_keys, location);
		if (history->suspect != NULL && history->supplier != NULL)
		{
			check_column(sample, rows->keys[i], history->rivals, history->suspect);
			history->suspect = NULL;
		}
	}
}
