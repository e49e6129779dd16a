/*
 * Searching for a new row whose primary key another row has too.
 *
 * A lake table has no index, and a load can have more keys than fit in memory.  Sorting
 * the keys of the whole table would make each load cost as much as all earlier ones.
 *
 * 1. If there are few new keys, they become a list, which prunes the old files and row groups.
 *
 * 2. Otherwise their range does that.  If the keys ascend and no old row is in their range,
 *    as with a sequence or a timestamp, one pass over them is all that is needed.
 *
 * 3. In the remaining cases each key marks a position, chosen by its hash.  Only the keys at
 *    positions that are marked twice can be duplicates, and only those are sorted.
 */
#include "base/bytes_map.h"
#include "base/hash.h"
#include "base/text.h"
#include "data/conflict/duplicate_keys.h"
#include "data/sort/record_sorter.h"
#include "table/history.h"

/* With this many positions for each new key, about 3% of the keys are sorted. */
#define POSITIONS_PER_KEY	32

/* The two bits of a position */
#define MARKED_ONCE			1
#define MARKED_TWICE		2

/* A copy of one value of a field */
typedef struct KeyBound
{
	LakeValue	value;
	LakeBuffer	bytes;
} KeyBound;

/* What the new rows have had in one field so far */
typedef struct FieldRange
{
	KeyBound	least;
	KeyBound	greatest;
	KeyBound	last;			/* kept only while the keys ascend */
} FieldRange;

/* A pass over the rows of some sources */
typedef struct KeyPass
{
	LakeArena  *arena;
	KeyReader  *reader;
	LakeBuffer	buffer;
	LakeBytes	key;			/* the current row's, encoded */
} KeyPass;

static KeyFields
fields_of(const DuplicateSearch *search)
{
	return (KeyFields) {search->options.column_count, search->options.columns};
}

/* The caller must destroy the pass's arena. */
static KeyPass
begin_pass(const DuplicateSearch *search, const RowSources *sources)
{
	KeyPass		pass = {.arena = lake_arena_create(search->arena, "lake key reader")};
	TaskReaderOptions options = search->options;

	options.predicate = sources == &search->added ? NULL : search->filter;
	pass.reader = key_reader_create(pass.arena, &options, options.column_count, sources);
	buffer_init(&pass.buffer, pass.arena);
	return pass;
}

static bool
next_key(KeyPass *pass)
{
	if (!key_reader_next(pass->reader))
		return false;
	pass->key = key_encode(pass->reader->key, pass->reader->values, &pass->buffer);
	return true;
}

/* Returns a copy of the pass's current key, in the search's arena. */
static const LakeValue *
keep_key(const DuplicateSearch *search, const KeyPass *pass)
{
	UniqueKeys *list = unique_keys_create(search->arena, fields_of(search));

	(void) unique_keys_add(list, pass->reader->values);
	return list->values.items;
}

/* ---- the new rows ---- */

static void
set_bound(KeyBound *bound, const LakeType *type, const LakeValue *value)
{
	bound->value = *value;
	if (!lake_type_has_bytes(type))
		return;
	bound->bytes.len = 0;
	buffer_append(&bound->bytes, value->bytes.data, value->bytes.len);
	bound->value.bytes.data = bound->bytes.data;
}

/* Returns the ranges of the first key, in the pass's arena. */
static FieldRange *
begin_ranges(const KeyPass *pass)
{
	KeyFields	key = pass->reader->key;
	FieldRange *ranges = lake_alloc_array(pass->arena, (size_t) key.count, sizeof *ranges);

	for (int i = 0; i < key.count; i++)
	{
		KeyBound   *bounds[] = {&ranges[i].least, &ranges[i].greatest, &ranges[i].last};

		for (size_t j = 0; j < sizeof bounds / sizeof *bounds; j++)
		{
			buffer_init(&bounds[j]->bytes, pass->arena);
			set_bound(bounds[j], key.fields[i]->type, &pass->reader->values[i]);
		}
	}
	return ranges;
}

/* While the keys ascend, the greatest value of their first field is also its last one. */
static void
extend_ranges(DuplicateSearch *search, FieldRange *ranges, const LakeValue *values)
{
	int			order = 0;

	for (int i = 0; i < search->options.column_count; i++)
	{
		const LakeType *type = search->options.columns[i]->type;
		FieldRange *range = &ranges[i];
		int			to_greatest = lake_value_compare(type, &values[i], &range->greatest.value);

		if (to_greatest > 0)
			set_bound(&range->greatest, type, &values[i]);
		else if (lake_value_compare(type, &values[i], &range->least.value) < 0)
			set_bound(&range->least, type, &values[i]);
		if (i == 0)
			order = to_greatest;
		else if (search->is_ascending)
		{
			if (order == 0)
				order = lake_value_compare(type, &values[i], &range->last.value);
			set_bound(&range->last, type, &values[i]);
		}
	}
	search->is_ascending &= order > 0;
}

static const Predicate *
range_filter(const DuplicateSearch *search, const FieldRange *ranges)
{
	LakeArena  *arena = search->arena;
	KeyFields	key = fields_of(search);
	Predicate **terms = lake_alloc_array(arena, 2 * (size_t) key.count, sizeof *terms);

	for (int i = 0; i < key.count; i++)
	{
		const LakeField *field = key.fields[i];

		terms[2 * i] = predicate_leaf(arena, PREDICATE_GE, field, &ranges[i].least.value, 1);
		terms[2 * i + 1] = predicate_leaf(arena, PREDICATE_LE, field, &ranges[i].greatest.value, 1);
	}
	return predicate_normalize(arena,
							   predicate_combine(arena, PREDICATE_AND, terms, 2 * key.count));
}

void
duplicate_search_begin(DuplicateSearch *search)
{
	KeyPass		pass = begin_pass(search, &search->added);
	const LakeValue *values = pass.reader->values;
	FieldRange *ranges = NULL;

	search->list = unique_keys_create(search->arena, fields_of(search));
	search->is_ascending = true;
	while (key_reader_next(pass.reader))
	{
		if (search->count++ == 0)
			ranges = begin_ranges(&pass);
		else
			extend_ranges(search, ranges, values);
		if (search->list != NULL && unique_keys_are_full(search->list))
			search->list = NULL;
		if (search->list != NULL && !unique_keys_add(search->list, values))
			search->has_repeats = true;
	}
	search->filter = search->list != NULL ? unique_keys_filter(search->list, search->arena) :
		range_filter(search, ranges);
	lake_arena_destroy(pass.arena);
}

/* ---- few keys ---- */

/* Returns the first key of the new rows that is a repetition. */
static const LakeValue *
find_repeat(const DuplicateSearch *search)
{
	KeyPass		pass = begin_pass(search, &search->added);
	UniqueKeys *seen = unique_keys_create(pass.arena, fields_of(search));
	const LakeValue *key = NULL;

	while (key == NULL && key_reader_next(pass.reader))
	{
		if (!unique_keys_add(seen, pass.reader->values))
			key = keep_key(search, &pass);
	}
	lake_arena_destroy(pass.arena);
	return key;
}

/* Returns the key of an old row that is in the list or, if there is none, in the range. */
static const LakeValue *
find_old_row(const DuplicateSearch *search, const RowSources *old, const RowSource **source)
{
	KeyPass		pass = begin_pass(search, old);
	const LakeValue *key = NULL;

	while (key == NULL && key_reader_next(pass.reader))
	{
		if (search->list == NULL ||
			unique_keys_find(search->list, pass.reader->values) != KEY_SET_NONE)
			key = keep_key(search, &pass);
	}
	*source = pass.reader->source;
	lake_arena_destroy(pass.arena);
	return key;
}

/* ---- many keys ---- */

typedef struct KeyMarks
{
	uint8_t    *bytes;			/* four positions each */
	uint64_t	positions;
	RecordSorter *sorter;		/* the payload is the source of an old row */
} KeyMarks;

static uint64_t
position_of(const KeyMarks *marks, LakeBytes key)
{
	unsigned __int128 hash = hash_xxh64(key.data, key.len, 0);

	return (uint64_t) (hash * marks->positions >> 64);
}

static int
get_marks(const KeyMarks *marks, uint64_t position)
{
	return marks->bytes[position / 4] >> (position % 4 * 2) & (MARKED_ONCE | MARKED_TWICE);
}

static void
add_marks(KeyMarks *marks, uint64_t position, int bits)
{
	marks->bytes[position / 4] |= (uint8_t) (bits << (position % 4 * 2));
}

static void
mark_new_rows(const DuplicateSearch *search, KeyMarks *marks)
{
	KeyPass		pass = begin_pass(search, &search->added);
	int			repeat = search->ignores_repeats ? 0 : MARKED_TWICE;

	while (next_key(&pass))
	{
		uint64_t	position = position_of(marks, pass.key);

		add_marks(marks, position, MARKED_ONCE | (get_marks(marks, position) << 1 & repeat));
	}
	lake_arena_destroy(pass.arena);
}

/* Sorts the rows whose position has a mark.  Old rows must come first, as they add one. */
static void
sort_marked_rows(const DuplicateSearch *search, KeyMarks *marks, const RowSources *sources)
{
	KeyPass		pass = begin_pass(search, sources);
	bool		is_old = sources != &search->added;
	LakeBytes	payload = {
		(const uint8_t *) &pass.reader->source, is_old ? sizeof(RowSource *) : 0
	};

	while (next_key(&pass))
	{
		uint64_t	position = position_of(marks, pass.key);

		if ((get_marks(marks, position) & (is_old ? MARKED_ONCE : MARKED_TWICE)) == 0)
			continue;
		add_marks(marks, position, MARKED_TWICE);
		record_sorter_add(marks->sorter, pass.key, payload);
	}
	lake_arena_destroy(pass.arena);
}

/* Returns the values of a new row's encoded key. */
static const LakeValue *
decode_key(const DuplicateSearch *search, LakeBytes encoded)
{
	KeyPass		pass = begin_pass(search, &search->added);
	const LakeValue *key = NULL;

	while (key == NULL && next_key(&pass))
	{
		if (value_compare_bytes(pass.key, encoded) == 0)
			key = keep_key(search, &pass);
	}
	lake_arena_destroy(pass.arena);
	return key;
}

static const LakeValue *
find_by_sorting(const DuplicateSearch *search, const RowSources *old, const RowSource **source)
{
	LakeArena  *arena = lake_arena_create(search->arena, "lake duplicate keys");
	size_t		size = search->count * POSITIONS_PER_KEY / 4;
	KeyMarks	marks;
	const LakeValue *result = NULL;
	LakeBuffer	last;
	LakeBytes	key;
	LakeBytes	payload;

	lake_arena_exempt(arena, SIZE_MAX);
	size = size < search->memory / 2 ? size : search->memory / 2;
	marks.bytes = lake_alloc(arena, size);
	marks.positions = size * 4;
	marks.sorter = record_sorter_create(arena, search->memory / 2);
	mark_new_rows(search, &marks);
	sort_marked_rows(search, &marks, old);
	sort_marked_rows(search, &marks, &search->added);
	buffer_init(&last, arena);
	while (result == NULL && record_sorter_next(marks.sorter, &key, &payload))
	{
		/* The sort is stable, so a key's old rows precede its new ones. */
		if (value_compare_bytes(key, (LakeBytes) {last.data, last.len}) != 0)
		{
			last.len = 0;
			buffer_append(&last, key.data, key.len);
			*source = NULL;
			if (payload.len > 0)
				memcpy(source, payload.data, payload.len);
		}
		else if (payload.len == 0 && (*source != NULL || !search->ignores_repeats))
			result = decode_key(search, key);
	}
	lake_arena_destroy(arena);
	return result;
}

/* ---- the search ---- */

/* If the result is not NULL, *source is that of the old row, or NULL if both are new. */
static const LakeValue *
find_duplicate(DuplicateSearch *search, const RowSources *old, const RowSource **source)
{
	*source = NULL;
	if (search->count == 0)
		return NULL;
	if (search->has_repeats && !search->ignores_repeats)
		return find_repeat(search);
	if (search->list != NULL)
		return find_old_row(search, old, source);
	if ((search->is_ascending || search->ignores_repeats) &&
		find_old_row(search, old, source) == NULL)
		return NULL;
	return find_by_sorting(search, old, source);
}

const LakeValue *
duplicate_search_finish(DuplicateSearch *search, const RowSources *old)
{
	const RowSource *source;

	return find_duplicate(search, old, &source);
}

const LakeValue *
duplicate_search_snapshots(DuplicateSearch *search, const LakeTable *table,
						   const LakeSnapshot *since, const LakeSnapshot *before,
						   const LakeSnapshot *after, const char **path)
{
	ObjectStore *store = search->options.store;
	const ChangePlan *plan = table_plan_changes(search->arena, table, store, before, after, NULL);
	RowSources	old = {.arena = search->arena};
	const RowSource *source;
	const LakeValue *key;
	BytesMap	new_files;

	bytes_map_init(&new_files, search->arena);
	lake_array_init(&search->added, search->arena);
	for (int i = plan->file_count - plan->added_count; i < plan->file_count; i++)
	{
		const ScanTask *task = plan->files[i].task;

		if (plan->files[i].other != NULL && !search->may_undelete)
			continue;
		lake_array_append(&search->added, (RowSource) {.task = task});
		if (bytes_map_find(&new_files, text_as_bytes(task->path)) == NULL)
			bytes_map_add(&new_files, text_as_bytes(task->path),
						  lake_alloc(search->arena, sizeof(bool)));
	}
	duplicate_search_begin(search);
	plan = table_plan_changes(search->arena, table, store, since, after, search->filter);
	for (int i = plan->file_count - plan->added_count; i < plan->file_count; i++)
	{
		bool	   *is_seen = bytes_map_find(&new_files, text_as_bytes(plan->files[i].task->path));

		/* A writer that repeats an append lists a file twice. */
		if (is_seen != NULL && !*is_seen)
			*is_seen = true;
		else
			lake_array_append(&old, (RowSource) {.task = plan->files[i].task});
	}
	key = find_duplicate(search, &old, &source);
	*path = key != NULL && source != NULL ? source->task->path : NULL;
	return key;
}
