/*
 * Lists of primary key values, and reading such values from rows.
 */
#include "data/conflict/unique_keys.h"
#include "data/sort/sort_key.h"
#include "runtime/interrupts.h"

/* A list is held in memory, and again as the values of a predicate. */
#define MAX_LIST_VALUES		200000
#define MAX_LIST_BYTES		((uint64_t) 8 << 20)

LakeBytes
key_encode(KeyFields key, const LakeValue *values, LakeBuffer *buffer)
{
	buffer->len = 0;
	for (int i = 0; i < key.count; i++)
		sort_key_append(buffer, value_form(key.fields[i]->type), &values[i], false, false);
	lake_check_long_value(buffer->len);
	return (LakeBytes) {buffer->data, buffer->len};
}

bool
key_from_vectors(KeyFields key, const LakeVector *const *columns, uint32_t row, LakeValue *values)
{
	for (int i = 0; i < key.count; i++)
	{
		if (vector_is_null(columns[i], row))
			return false;
		lake_value_from_slot(key.fields[i]->type, vector_value(columns[i], row), &values[i]);
	}
	return true;
}

/* ---- lists ---- */

UniqueKeys *
unique_keys_create(LakeArena *arena, KeyFields key)
{
	UniqueKeys *list = lake_alloc(arena, sizeof *list);

	list->key = key;
	list->encoded = key_set_create(arena);
	lake_array_init(&list->values, arena);
	buffer_init(&list->scratch, arena);
	return list;
}

bool
unique_keys_add(UniqueKeys *list, const LakeValue *values)
{
	uint32_t	count = key_set_count(list->encoded);

	if (key_set_add(list->encoded, key_encode(list->key, values, &list->scratch)) < count)
		return false;
	for (int i = 0; i < list->key.count; i++)
	{
		LakeValue	value = values[i];

		if (lake_type_has_bytes(list->key.fields[i]->type) && value.bytes.len > 0)
			value.bytes.data = memcpy(lake_alloc_raw(list->values.arena, value.bytes.len),
									  value.bytes.data, value.bytes.len);
		lake_array_append(&list->values, value);
	}
	return true;
}

uint32_t
unique_keys_find(UniqueKeys *list, const LakeValue *values)
{
	return key_set_find(list->encoded, key_encode(list->key, values, &list->scratch));
}

bool
unique_keys_are_full(const UniqueKeys *list)
{
	return list->values.count >= MAX_LIST_VALUES || key_set_size(list->encoded) >= MAX_LIST_BYTES;
}

const Predicate *
unique_keys_filter(const UniqueKeys *list, LakeArena *arena)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake key filter");
	uint32_t	count = key_set_count(list->encoded);
	size_t		width = (size_t) list->key.count;
	Predicate **terms = lake_alloc_array(scratch, width, sizeof *terms);
	LakeValue  *values = lake_alloc_array(scratch, count + 1, sizeof *values);
	const Predicate *filter;

	for (size_t i = 0; i < width; i++)
	{
		for (size_t j = 0; j < count; j++)
			values[j] = list->values.items[j * width + i];
		terms[i] = predicate_leaf(scratch, PREDICATE_IN, list->key.fields[i], values, (int) count);
	}
	filter = predicate_normalize(arena,
								 predicate_combine(scratch, PREDICATE_AND, terms, list->key.count));
	lake_arena_destroy(scratch);
	return filter;
}

/* ---- reading ---- */

void
row_sources_add_plan(RowSources *sources, const ScanPlan *plan)
{
	for (int i = 0; plan != NULL && i < plan->task_count; i++)
		lake_array_append(sources, (RowSource) {.task = &plan->tasks[i]});
}

KeyReader *
key_reader_create(LakeArena *arena, const TaskReaderOptions *options, int key_count,
				  const RowSources *sources)
{
	KeyReader  *reader = lake_alloc(arena, sizeof *reader);

	reader->key = (KeyFields) {key_count, options->columns};
	reader->sources = sources;
	reader->reader = task_reader_create(arena, options);
	for (size_t i = 0; i < sources->count; i++)
	{
		if (sources->items[i].task != NULL)
			task_reader_declare(reader->reader, sources->items[i].task, NULL);
	}
	reader->columns = lake_alloc_array(arena, (size_t) key_count, sizeof *reader->columns);
	reader->values = lake_alloc_array(arena, (size_t) key_count, sizeof *reader->values);
	return reader;
}

static bool
next_batch(KeyReader *reader)
{
	while (reader->source == NULL || !task_reader_next(reader->reader, &reader->batch))
	{
		size_t		index = reader->source == NULL ? 0 :
			(size_t) (reader->source - reader->sources->items) + 1;
		const RowSource *source;

		if (index == reader->sources->count)
			return false;
		source = reader->source = &reader->sources->items[index];
		if (source->task != NULL)
			task_reader_advance(reader->reader, source->task);
		else
			task_reader_begin_rows(reader->reader, source->rows, source->from, source->to);
		if (source->deleted != NULL)
			task_reader_delete(reader->reader, source->deleted);
	}
	lake_check_interrupts();
	for (int i = 0; i < reader->key.count; i++)
		reader->columns[i] = task_reader_column(reader->reader, i);
	reader->next = 0;
	return true;
}

bool
key_reader_next(KeyReader *reader)
{
	do
	{
		if (reader->next == reader->batch.selected_count && !next_batch(reader))
			return false;
		reader->row = reader->batch.selection[reader->next++];
	} while (!key_from_vectors(reader->key, reader->columns, reader->row, reader->values));
	return true;
}
