/*
 * Assigning a transaction's staged rows to the file groups of a Hudi table.
 *
 * One external sort brings together the deleted and the new rows of each key and partition.  A
 * pair of them is an update, which stays in its file group, and other new rows go to new groups.
 * A second sort arranges the result by destination.
 *
 * A group of a merge-on-read table gets a log file, unless merging that would not give the
 * result of the SQL statements.  It gets a new base file instead if:
 *
 * 1. An update lowers the ordering value, so that the old row would win.
 *
 * 2. The group has a changed key twice, since a log record replaces both rows.
 *
 * 3. A log has deleted a key that we insert again.  Hudi's index reads only base files.  It would
 * find the key in both groups, and the next upsert would write it to both.
 */
#include <string.h>

#include "base/key_set.h"
#include "base/text.h"
#include "data/read/deletes.h"
#include "data/sort/packed_row.h"
#include "data/sort/sort_key.h"
#include "hudi/hudi_merge.h"
#include "hudi/write/hudi_route.h"
#include "io/file.h"

/* The entries of one key sort in this order. */
typedef enum EntryKind
{
	ENTRY_OLD_ROW,
	ENTRY_TOMBSTONE,			/* a delete in an existing log */
	ENTRY_NEW_ROW
} EntryKind;

/* The payload of the first sort.  The ordering value and a new row follow it. */
typedef struct Entry
{
	uint64_t	position;		/* in the slice, or among the staged rows */
	uint32_t	number;			/* of the target, or of a new row's partition */
	uint32_t	ordering_len;
} Entry;

typedef struct Partition
{
	uint32_t	number;
	bool		has_inserts;	/* might it get a new key? */
} Partition;

typedef LAKE_ARRAY(Entry)
Entries;

typedef struct Router
{
	HudiRoutes *routes;
	LakeArena  *arena;
	const LakeField *fields;
	int			field_count;
	const LakeVector **columns; /* of the reader's batch */
	BytesMap	partitions;		/* Partition, by path */
	RecordSorter *sorter;
	uint64_t	staged_rows;
	uint32_t	target;			/* the one being read */
	uint32_t	partition;		/* and its partition */
	LakeBuffer	key;
	LakeBuffer	payload;

	/* The entries of the key that is being matched */
	LakeBuffer	current;		/* its sort key, without the kind */
	Entries		old_rows;
	size_t		matched;		/* how many of them have a new row */
	LakeBuffer	ordering;		/* of the last one */
	Entries		tombstones;
} Router;

static LakeBytes
contents(const LakeBuffer *buffer)
{
	return (LakeBytes) {buffer->data, buffer->len};
}

/* ---- reading ---- */

static TaskReader *
create_reader(const HudiRoutes *routes, LakeArena *arena, const Predicate *filter)
{
	const HudiSchema *schema = routes->layout->schema;
	int			count = schema->schema.field_count;
	const LakeField **columns = lake_alloc_array(arena, (size_t) count, sizeof *columns);
	const TaskReaderOptions options = {
		.store = routes->store, .schema = &schema->schema, .column_count = count,
		.columns = columns, .name_mapping = schema->mapping, .merge_memory = routes->memory / 8,
		.predicate = filter
	};

	for (int i = 0; i < count; i++)
		columns[i] = &schema->schema.fields[i];
	return task_reader_create(arena, &options);
}

static bool
add_target(HudiRoutes *routes, const BytesMap *slices, const char *path, const WrittenFile *vector)
{
	HudiTarget	target = {
		.source = bytes_map_find(slices, text_as_bytes(path)),
		.vector = vector, .is_emptied = vector == NULL,
		.needs_base = vector == NULL || !routes->layout->table->config->is_merge_on_read
	};

	if (target.source != NULL)
		lake_array_append(&routes->targets, target);
	return target.source != NULL;
}

const char *
hudi_routes_find(HudiRoutes *routes, const ChangeSet *changes)
{
	BytesMap	slices;

	routes->reader = create_reader(routes, routes->arena, NULL);
	routes->slices = hudi_plan_slices(routes->arena, routes->layout->table, &routes->slice_count);
	lake_array_init(&routes->targets, routes->arena);
	bytes_map_init(&slices, routes->arena);
	for (size_t i = 0; i < routes->slice_count; i++)
		bytes_map_add(&slices, text_as_bytes(routes->slices[i].task.path),
					  (void *) &routes->slices[i]);
	for (int i = 0; i < changes->removed_count; i++)
	{
		if (!add_target(routes, &slices, changes->removed[i].path, NULL))
			return changes->removed[i].path;
	}
	for (int i = 0; i < changes->added_count; i++)
	{
		const WrittenFile *file = changes->added[i];

		if (file->kind != WRITTEN_DATA && !add_target(routes, &slices, file->referenced_file, file))
			return file->referenced_file;
	}
	return NULL;
}

/* Like hudi_routes_read(), with any reader. */
static bool
begin_target(const HudiRoutes *routes, TaskReader *reader, LakeArena *arena,
			 const HudiTarget *target, bool wants_deleted)
{
	const WrittenFile *vector = target->vector;

	if (vector == NULL && target->is_emptied != wants_deleted)
		return false;
	hudi_slice_check(arena, &target->source->slice);
	task_reader_begin(reader, &target->source->task);
	if (vector != NULL)
	{
		const DeleteFile blob = {
			.kind = DELETE_VECTOR, .path = vector->path, .record_count = vector->record_count,
			.size = vector->size, .content_offset = vector->content_offset,
			.content_size = vector->content_size
		};
		InputFile  *file = lake_file_open_sized(routes->store, arena, vector->path, vector->size,
												FILE_METADATA, "staged file");
		const LakeBitmap *positions = deletes_read_vector(arena, file, &blob);

		if (wants_deleted)
			task_reader_select(reader, positions);
		else
			task_reader_delete(reader, positions);
	}
	return true;
}

bool
hudi_routes_read(HudiRoutes *routes, LakeArena *arena, const HudiTarget *target, bool wants_deleted)
{
	return begin_target(routes, routes->reader, arena, target, wants_deleted);
}

static void
load_columns(Router *router, HudiColumns columns)
{
	for (int i = 0; i < columns.count; i++)
		router->columns[columns.positions[i]] = task_reader_column(router->routes->reader,
																   columns.positions[i]);
}

/* Returns a meta field of a row of the reader's batch.  NULL is returned as empty. */
static LakeBytes
meta_field(const Router *router, int position, uint32_t row)
{
	const LakeVector *vector = router->columns[position];

	return vector_is_null(vector, row) ? text_as_bytes("") :
		*(const LakeBytes *) vector_value(vector, row);
}

static bool
next_keys(Router *router, TaskReader *reader, LakeBatch *batch)
{
	if (!task_reader_next(reader, batch))
		return false;
	router->columns[HUDI_META_KEY] = task_reader_column(reader, HUDI_META_KEY);
	return true;
}

/* Sets names_fields from the first existing row, if the table has one. */
static void
choose_key_format(Router *router)
{
	HudiRoutes *routes = router->routes;
	HudiKeygen *keygen = &routes->layout->keygen;
	LakeBatch	batch;

	for (size_t i = 0; i < routes->slice_count; i++)
	{
		(void) hudi_routes_read(routes, router->arena, &(HudiTarget) {.source = &routes->slices[i]},
								false);
		if (!next_keys(router, routes->reader, &batch))
			continue;
		load_columns(router, keygen->key);
		router->key.len = 0;
		hudi_keygen_key(keygen, router->columns, batch.selection[0], &router->key);
		keygen->names_fields = meta_field(router, HUDI_META_KEY, batch.selection[0]).len >
			router->key.len;
		return;
	}
}

/* ---- the first sort ---- */

static Partition *
find_partition(Router *router, LakeBytes path)
{
	Partition  *partition = bytes_map_find(&router->partitions, path);
	HudiRoutes *routes = router->routes;

	if (partition == NULL)
	{
		const char *copy = lake_strndup(routes->arena, (const char *) path.data, path.len);

		partition = lake_alloc(router->arena, sizeof *partition);
		partition->number = (uint32_t) routes->partitions.count;
		lake_array_append(&routes->partitions, copy);
		bytes_map_add(&router->partitions, (LakeBytes) {(const uint8_t *) copy, path.len},
					  partition);
	}
	return partition;
}

/* Begins a payload with the ordering value of a row, if columns are given. */
static void
begin_payload(Router *router, Entry entry, const HudiColumns *ordering, uint32_t row)
{
	router->payload.len = 0;
	buffer_append(&router->payload, &entry, sizeof entry);
	for (int i = 0; ordering != NULL && i < ordering->count; i++)
	{
		const LakeField *field = &router->fields[ordering->positions[i]];
		LakeValue	value = hudi_value_at(field, router->columns[ordering->positions[i]], row);

		sort_key_append(&router->payload, value_form(field->type), &value, false, true);
	}
	entry.ordering_len = (uint32_t) (router->payload.len - sizeof entry);
	memcpy(router->payload.data, &entry, sizeof entry);
}

/* The sort key is the partition's number, the record key, a zero byte and the kind. */
static void
add_entry(Router *router, uint32_t partition, LakeBytes key, EntryKind kind)
{
	router->key.len = 0;
	buffer_append(&router->key, &partition, sizeof partition);
	buffer_append(&router->key, key.data, key.len);
	buffer_append(&router->key, (uint8_t[]) {0, (uint8_t) kind}, 2);
	record_sorter_add(router->sorter, contents(&router->key), contents(&router->payload));
}

/*
 * UPDATE copies the partition columns of a file, which nothing has checked.  They must not
 * lead outside the table.
 */
static void
check_partition(const Router *router, uint32_t row)
{
	const HudiKeygen *keygen = &router->routes->layout->keygen;

	for (int i = 0; i < keygen->partition.count; i++)
	{
		const LakeField *field = &router->fields[keygen->partition.positions[i]];
		LakeValue	value = hudi_value_at(field,
										  router->columns[keygen->partition.positions[i]], row);

		if (!value.is_null)
			hudi_keygen_check_partition(keygen, field, &value);
	}
}

/* An updated row still has the meta fields of the old one. */
static void
add_new_row(Router *router, uint32_t row, LakeBuffer *text)
{
	const HudiLayout *layout = router->routes->layout;
	LakeBytes	key;
	const LakeVector key_vector = {.layout = VECTOR_BYTES, .count = 1, .values = &key};
	const LakeVector *const key_column = &key_vector;
	size_t		known_count = router->routes->partitions.count;
	Partition  *partition;

	text->len = 0;
	hudi_keygen_partition(&layout->keygen, router->columns, row, text);
	partition = find_partition(router, contents(text));
	if (partition->number == known_count)
		check_partition(router, row);
	partition->has_inserts |= value_compare_bytes(meta_field(router, HUDI_META_PARTITION, row),
												  contents(text)) != 0;
	text->len = 0;
	hudi_keygen_key(&layout->keygen, router->columns, row, text);
	key = contents(text);
	partition->has_inserts |= value_compare_bytes(meta_field(router, HUDI_META_KEY, row), key) != 0;

	begin_payload(router, (Entry) {router->staged_rows++, partition->number, 0}, &layout->ordering,
				  row);
	row_pack(&router->payload, &key_column, 1, 0);
	row_pack(&router->payload, router->columns + HUDI_META_COUNT,
			 router->field_count - HUDI_META_COUNT, row);
	add_entry(router, partition->number, key, ENTRY_NEW_ROW);
}

static void
add_staged_file(Router *router, const WrittenFile *file)
{
	const ScanTask task = {
		.path = file->path, .record_count = file->record_count, .size = file->size,
		.spec = file->spec, .partition = file->partition, .first_row_id = -1
	};
	TaskReader *reader = router->routes->reader;
	LakeBuffer	text;
	LakeBatch	batch;

	buffer_init(&text, router->arena);
	buffer_reserve(&text, 1);
	task_reader_begin(reader, &task);
	while (task_reader_next(reader, &batch))
	{
		for (int i = 0; i < router->field_count; i++)
			router->columns[i] = task_reader_column(reader, i);
		for (uint32_t i = 0; i < batch.selected_count; i++)
			add_new_row(router, batch.selection[i], &text);
	}
}

/*
 * Does a row that remains in the target have one of these keys?  A filter lets the reader skip
 * pages, but would miss a NULL, which counts as an empty key.
 */
static bool
keeps_key(Router *router, LakeArena *arena, const HudiTarget *target, const KeySet *keys)
{
	const Predicate *filter = NULL;
	TaskReader *reader;
	LakeBatch	batch;

	if (key_set_count(keys) <= HUDI_MAX_FILTER_KEYS &&
		key_set_find(keys, text_as_bytes("")) == KEY_SET_NONE)
		filter = hudi_keys_filter(arena, &router->fields[HUDI_META_KEY], keys);
	reader = create_reader(router->routes, arena, filter);
	(void) begin_target(router->routes, reader, arena, target, false);
	while (next_keys(router, reader, &batch))
	{
		for (uint32_t i = 0; i < batch.selected_count; i++)
		{
			LakeBytes	key = meta_field(router, HUDI_META_KEY, batch.selection[i]);

			if (key_set_find(keys, key) != KEY_SET_NONE)
				return true;
		}
	}
	return false;
}

/* A base file can have a row that is marked as deleted, which a log would hide. */
static bool
is_marked_deleted(const Router *router, uint32_t row)
{
	int			flag = router->routes->layout->deleted_flag;
	const LakeVector *vector = flag < 0 ? NULL : task_reader_column(router->routes->reader, flag);

	return vector != NULL && !vector_is_null(vector, row) &&
		*(const uint8_t *) vector_value(vector, row) != 0;
}

static void
add_old_rows(Router *router, HudiTarget *target)
{
	const HudiColumns *ordering = &router->routes->layout->ordering;
	LakeArena  *arena = lake_arena_create(router->arena, "Hudi deleted rows");
	size_t		limit = router->routes->memory / 8;
	KeySet	   *keys = key_set_create(arena);
	LakeBatch	batch;

	limit = limit < KEY_SET_MAX_BYTES / 2 ? limit : KEY_SET_MAX_BYTES / 2;
	lake_arena_exempt(arena, limit);
	(void) hudi_routes_read(router->routes, arena, target, true);
	while (next_keys(router, router->routes->reader, &batch))
	{
		target->deletes += batch.selected_count;
		if (target->needs_base && router->staged_rows == 0)
			continue;
		load_columns(router, *ordering);
		for (uint32_t i = 0; i < batch.selected_count; i++)
		{
			uint32_t	row = batch.selection[i];
			LakeBytes	key = meta_field(router, HUDI_META_KEY, row);

			begin_payload(router,
						  (Entry) {(uint64_t) batch.first_position + row, router->target, 0},
						  ordering, row);
			add_entry(router, router->partition, key, ENTRY_OLD_ROW);
			if (target->needs_base)
				continue;
			(void) key_set_add(keys, key);
			target->needs_base = key_set_size(keys) > limit || is_marked_deleted(router, row);
		}
	}
	target->needs_base = target->needs_base || keeps_key(router, arena, target, keys);
	lake_arena_destroy(arena);
}

static void
add_tombstone(void *arg, const HudiRecord *record)
{
	Router	   *router = arg;

	if (record->kind == HUDI_RECORD_ROW)
		return;
	begin_payload(router, (Entry) {.number = router->target}, NULL, 0);
	add_entry(router, router->partition, record->key, ENTRY_TOMBSTONE);
}

/* Makes each slice whose logs might delete an inserted key a target. */
static void
add_logged_targets(Router *router)
{
	HudiRoutes *routes = router->routes;
	bool	   *is_target = lake_alloc_array(router->arena, routes->slice_count, sizeof(bool));

	for (size_t i = 0; i < routes->targets.count; i++)
		is_target[routes->targets.items[i].source - routes->slices] = true;
	for (size_t i = 0; i < routes->slice_count; i++)
	{
		const HudiSlice *slice = &routes->slices[i].slice;
		const Partition *partition = bytes_map_find(&router->partitions,
													text_as_bytes(slice->group->partition));

		if (!is_target[i] && slice->log_count > 0 && partition != NULL && partition->has_inserts)
			lake_array_append(&routes->targets, (HudiTarget) {.source = &routes->slices[i]});
	}
}

static void
add_target_entries(Router *router, uint32_t number)
{
	HudiTarget *target = &router->routes->targets.items[number];
	const HudiSliceTask *source = target->source;
	const Partition *partition = find_partition(router,
												text_as_bytes(source->slice.group->partition));

	router->target = number;
	router->partition = partition->number;
	if (target->vector != NULL || target->is_emptied)
		add_old_rows(router, target);
	if (!target->needs_base && partition->has_inserts && source->task.merger != NULL)
	{
		LakeArena  *arena = lake_arena_create(router->arena, "Hudi logs");

		hudi_slice_check(arena, &source->slice);
		hudi_merger_read_logs(arena, router->routes->store, source->task.merger, add_tombstone,
							  router);
		lake_arena_destroy(arena);
	}
}

/* ---- the second sort ---- */

#define CHANGE_KEY_BYTES (sizeof(uint32_t) + sizeof(uint64_t) + 1)

static void
add_change(HudiRoutes *routes, HudiChange change)
{
	uint32_t	destination = __builtin_bswap32(change.destination);
	uint64_t	position = __builtin_bswap64(change.position);
	uint8_t		key[CHANGE_KEY_BYTES];

	memcpy(key, &destination, sizeof destination);
	memcpy(key + sizeof destination, &position, sizeof position);
	key[CHANGE_KEY_BYTES - 1] = change.is_delete;
	record_sorter_add(routes->sorter, (LakeBytes) {key, sizeof key}, change.bytes);
}

void
hudi_routes_advance(HudiRoutes *routes)
{
	HudiChange *change = &routes->next;
	LakeBytes	key;

	routes->has_next = record_sorter_next(routes->sorter, &key, &change->bytes);
	if (!routes->has_next)
		return;
	memcpy(&change->destination, key.data, sizeof change->destination);
	memcpy(&change->position, key.data + sizeof change->destination, sizeof change->position);
	change->destination = __builtin_bswap32(change->destination);
	change->position = __builtin_bswap64(change->position);
	change->is_delete = key.data[CHANGE_KEY_BYTES - 1] != 0;
}

static void
match_new_row(Router *router, const Entry *entry, LakeBytes ordering, LakeBytes row)
{
	HudiRoutes *routes = router->routes;
	HudiChange	change = {
		(uint32_t) routes->targets.count + entry->number, entry->position, false, row
	};

	if (router->matched < router->old_rows.count)
	{
		const Entry *old = &router->old_rows.items[router->matched++];
		HudiTarget *target = &routes->targets.items[old->number];

		target->updates++;
		target->deletes--;
		target->needs_base |= value_compare_bytes(ordering, contents(&router->ordering)) < 0;
		change.destination = old->number;
		change.position = old->position;
	}
	else
	{
		for (size_t i = 0; i < router->tombstones.count; i++)
			routes->targets.items[router->tombstones.items[i].number].needs_base = true;
	}
	add_change(routes, change);
}

/* The old rows that have no new one are deleted. */
static void
end_key(Router *router)
{
	for (size_t i = 0; i < router->old_rows.count; i++)
	{
		const Entry *old = &router->old_rows.items[i];
		HudiTarget *target = &router->routes->targets.items[old->number];
		LakeBytes	key = {router->current.data + sizeof(uint32_t),
		router->current.len - sizeof(uint32_t) - 1};

		target->needs_base |= router->old_rows.count > 1;
		if (i >= router->matched && !target->needs_base)
			add_change(router->routes, (HudiChange) {old->number, old->position, true, key});
	}
	router->old_rows.count = router->tombstones.count = router->matched = 0;
	router->current.len = 0;
}

static void
match_entries(Router *router)
{
	LakeBytes	key;
	LakeBytes	payload;

	while (record_sorter_next(router->sorter, &key, &payload))
	{
		EntryKind	kind = key.data[--key.len];
		Entry		entry;
		LakeBytes	ordering;

		lake_check_interrupts();
		memcpy(&entry, payload.data, sizeof entry);
		ordering = (LakeBytes) {payload.data + sizeof entry, entry.ordering_len};
		if (value_compare_bytes(key, contents(&router->current)) != 0)
		{
			end_key(router);
			buffer_append(&router->current, key.data, key.len);
		}
		if (kind == ENTRY_NEW_ROW)
			match_new_row(router, &entry, ordering,
						  (LakeBytes) {ordering.data + ordering.len,
									   payload.len - sizeof entry - ordering.len});
		else if (kind == ENTRY_TOMBSTONE)
			lake_array_append(&router->tombstones, entry);
		else
		{
			lake_array_append(&router->old_rows, entry);
			router->ordering.len = 0;
			buffer_append(&router->ordering, ordering.data, ordering.len);
		}
	}
	end_key(router);
}

void
hudi_routes_sort(HudiRoutes *routes, const ChangeSet *changes)
{
	const LakeSchema *schema = &routes->layout->schema->schema;
	LakeArena  *arena = lake_arena_create(routes->arena, "Hudi routing");
	Router		router = {
		.routes = routes, .arena = arena, .fields = schema->fields,
		.field_count = schema->field_count,
		.columns = lake_alloc_array(arena, (size_t) schema->field_count, sizeof(LakeVector *)),
		.sorter = record_sorter_create(arena, routes->memory / 4),
		.key.arena = arena,.payload.arena = arena,.current.arena = arena,.ordering.arena = arena,
		.old_rows.arena = arena,.tombstones.arena = arena
	};

	bytes_map_init(&router.partitions, arena);
	lake_array_init(&routes->partitions, routes->arena);
	if (hudi_keygen_is_ambiguous(&routes->layout->keygen))
		choose_key_format(&router);

	/* Existing partitions need not pass check_partition(). */
	for (size_t i = 0; i < routes->slice_count; i++)
		(void) find_partition(&router, text_as_bytes(routes->slices[i].slice.group->partition));
	for (int i = 0; i < changes->added_count; i++)
	{
		if (changes->added[i]->kind == WRITTEN_DATA)
			add_staged_file(&router, changes->added[i]);
	}
	if (!changes->removes_all)
		add_logged_targets(&router);
	for (uint32_t i = 0; i < routes->targets.count; i++)
		add_target_entries(&router, i);
	routes->sorter = record_sorter_create(routes->arena, routes->memory / 4);
	match_entries(&router);
	lake_arena_destroy(arena);
	hudi_routes_advance(routes);
}
