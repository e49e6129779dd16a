/*
 * Recognizing a JSON key that some files have renamed.
 */
#include "postgres.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "pg/csv_json/column_names.h"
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

#define MAX_KEYS		10000

/* Any further files share this bit of SampledKey.files. */
#define LAST_BIT		31

typedef struct SampledKey
{
	const char *name;
	uint32		files;			/* a bit for each that has it */
	int			count;			/* of records in the current file */
	bool		is_usual;		/* do most records of any file have it? */
} SampledKey;

/* The first finished file that had a column */
typedef struct Supplier
{
	const char *location;
	bool		is_sampled;
} Supplier;

struct KeySample
{
	LAKE_ARRAY(SampledKey *) keys;
	BytesMap	by_name;
	BytesMap	suppliers;		/* by the name of the column */
	int			file_count;
	bool		is_taken;
};

typedef struct FileVisit
{
	KeySample  *sample;
	const TextSurvey *survey;
	const MatchedFile *source;
	int			records;
} FileVisit;

/* ---- taking a sample ---- */

static void
add_member(void *arg, const JsonMember *member)
{
	KeySample  *sample = arg;
	LakeArena  *arena = sample->keys.arena;
	SampledKey *key = bytes_map_find(&sample->by_name, member->key);

	if (key == NULL && sample->keys.count < MAX_KEYS)
	{
		key = lake_alloc(arena, sizeof *key);
		key->name = lake_strndup(arena, (const char *) member->key.data, member->key.len);
		bytes_map_add(&sample->by_name, (LakeBytes) {(const uint8 *) key->name, member->key.len},
					  key);
		lake_array_append(&sample->keys, key);
	}
	if (key != NULL)
		key->count++;
}

static void
read_records(void *arg)
{
	FileVisit  *visit = arg;
	TextFile   *file = text_file_open(visit->survey->store, visit->source, true,
									  visit->survey->options);
	int64		bytes = 0;

	while (visit->records < SAMPLED_RECORDS && bytes < SAMPLED_BYTES && text_file_next(file, false))
	{
		visit->records++;
		bytes += file->line_len;
		json_record_visit(file->line, file->line_len, add_member, visit->sample);
	}
}

static void
add_file(KeySample *sample, const TextSurvey *survey, const MatchedFile *source)
{
	uint32		bit = UINT32_C(1) << Min(sample->file_count, LAST_BIT);
	FileVisit	visit = {sample, survey, source};
	LakeArena  *scratch = lake_arena_create(NULL, "lake sample");
	MemoryContext caller = MemoryContextSwitchTo((MemoryContext) scratch);
	LakeErrorContext error_context;

	/* An error can have left counts behind. */
	for (size_t i = 0; i < sample->keys.count; i++)
		sample->keys.items[i]->count = 0;
	lake_context_push(&error_context, "sampling file", source->location);
	(void) lake_try_data(read_records, &visit);
	lake_context_pop(&error_context);
	MemoryContextSwitchTo(caller);
	lake_arena_destroy(scratch);
	sample->file_count++;
	for (size_t i = 0; i < sample->keys.count; i++)
	{
		SampledKey *key = sample->keys.items[i];

		if (key->count > 0)
			key->files |= bit;
		key->is_usual |= 2 * key->count > visit.records;
	}
}

KeySample *
key_sample_create(LakeArena *arena)
{
	KeySample  *sample = lake_alloc(arena, sizeof *sample);

	lake_array_init(&sample->keys, arena);
	bytes_map_init(&sample->by_name, arena);
	bytes_map_init(&sample->suppliers, arena);
	return sample;
}

void
key_sample_note_file(KeySample *sample, const TextRows *rows, const char *location)
{
	LakeArena  *arena = sample->keys.arena;
	Supplier   *supplier = NULL;

	for (int i = 0; i < rows->count; i++)
	{
		if (json_fields_file_lacks(rows->json, i) ||
			bytes_map_find(&sample->suppliers, text_as_bytes(rows->keys[i])) != NULL)
			continue;
		if (supplier == NULL)
		{
			supplier = lake_alloc(arena, sizeof *supplier);
			supplier->location = lake_strdup(arena, location);
		}
		bytes_map_add(&sample->suppliers, text_as_bytes(lake_strdup(arena, rows->keys[i])),
					  supplier);
	}
}

/* Returns what is known about the keys that a column would take. */
static SampledKey
find_column(const KeySample *sample, const char *column)
{
	SampledKey	found = {column};

	CHECK_FOR_INTERRUPTS();
	for (size_t i = 0; i < sample->keys.count; i++)
	{
		const SampledKey *key = sample->keys.items[i];

		if (!column_names_fit(column, key->name))
			continue;
		found.files |= key->files;
		found.is_usual |= key->is_usual;
	}
	return found;
}

/* Returns a file to add for a column that neither the finished file nor the sample has, or NULL. */
static Supplier *
find_supplier(const KeySample *sample, const TextRows *rows)
{
	for (int i = 0; i < rows->count; i++)
	{
		Supplier   *supplier = bytes_map_find(&sample->suppliers, text_as_bytes(rows->keys[i]));

		if (supplier != NULL && !supplier->is_sampled && text_rows_file_lacks(rows, i) &&
			find_column(sample, rows->keys[i]).files == 0)
			return supplier;
	}
	return NULL;
}

bool
key_sample_is_incomplete(const KeySample *sample, const TextRows *rows)
{
	return !sample->is_taken || find_supplier(sample, rows) != NULL;
}

void
key_sample_complete(KeySample *sample, const TextRows *rows, const TextSurvey *survey)
{
	FileList	files = survey->files;
	int			count = Min(files.count, SAMPLED_FILES);
	Supplier   *supplier;

	for (int64 i = 0; !sample->is_taken && count > 1 && i < count; i++)
		add_file(sample, survey, &files.files[i * (files.count - 1) / (count - 1)]);
	sample->is_taken = true;
	while ((supplier = find_supplier(sample, rows)) != NULL)
	{
		for (int i = 0; count > 1 && i < files.count; i++)
		{
			if (strcmp(files.files[i].location, supplier->location) == 0)
				add_file(sample, survey, &files.files[i]);
		}
		supplier->is_sampled = true;
	}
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

void
key_sample_check(const KeySample *sample, const TextRows *rows, const char *location)
{
	List	   *unused_keys = json_fields_usual_unused_keys(rows->json);

	for (int i = 0; i < rows->count; i++)
	{
		SampledKey	column;

		if (!text_rows_file_lacks(rows, i) ||
			!(column = find_column(sample, rows->keys[i])).is_usual)
			continue;
		foreach_ptr(char, unused, unused_keys)
		{
			const SampledKey *key = bytes_map_find(&sample->by_name, text_as_bytes(unused));

			if (key == NULL || (key->files & column.files) == 0)
				column_names_report_renamed(column.name, unused, location);
		}
	}
}
