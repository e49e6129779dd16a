/*
 * Checks and operations that apply to every table format.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/cache.h"
#include "base/hash.h"
#include "base/sort.h"
#include "io/file.h"
#include "io/location.h"
#include "io/object_version.h"
#include "table/cleanup.h"
#include "runtime/array.h"
#include "table/format.h"

static const char cache_kind[] = "metadata file";
static const char inline_kind[] = "inline metadata";

void
format_require(const TableFormat *format, bool is_supported, const char *feature)
{
	if (!is_supported)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "table format \"%s\" does not support %s", format->name,
				   feature);
}

void
format_estimate_nothing(LakeArena *arena, const LakeTable *table, ObjectStore *store,
						const LakeSnapshot *snapshot, const LakeField *const *fields, int count,
						ColumnEstimate *estimates)
{
	(void) arena, (void) table, (void) store, (void) snapshot, (void) fields;
	for (int i = 0; i < count; i++)
		estimates[i] = (ColumnEstimate) {.null_fraction = -1};
}

bool
format_is_same_table(const LakeTable *a, const LakeTable *b)
{
	return a->format == b->format &&
		(a->uuid == NULL || b->uuid == NULL || strcasecmp(a->uuid, b->uuid) == 0);
}

void
format_require_writable(const TableFormat *format)
{
	if (format->read_only_hint != NULL)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED, format->read_only_hint,
						"table format \"%s\" does not support writing", format->name);
	format_require(format, format->commit_build != NULL, "writing");
}

bool
property_is_path(const TableFormat *format, const char *key)
{
	return names_contain(format->properties->path_keys,
						 (size_t) format->properties->path_key_count, key);
}

const char *
write_options_conflict(LakeArena *arena, const WriteOptions *options,
					   const LakeTable *table, bool as_files)
{
	if (options->write_rules != table->write_rules)
		return "The table's constraints or features have changed since the rows were written.";
	if (options->format_version == table->format_version ||
		(as_files && options->format_version < table->format_version))
		return NULL;
	return lake_printf(arena,
					   "Rows were written for format version %d, but the table now has version %d.",
					   options->format_version, table->format_version);
}

WriteOptions *
write_options_add_column(LakeArena *arena, const WriteOptions *options, const LakeField *field)
{
	WriteOptions *copy = lake_alloc(arena, sizeof *copy);
	LakeField	stored = *field;

	stored.id = -1;
	*copy = *options;
	copy->schema = lake_schema_append(arena, options->schema, field);
	copy->file_schema = lake_schema_append(arena, options->file_schema != NULL ?
										   options->file_schema : options->schema, &stored);
	return copy;
}

const ScanPlan *
table_plan_partitions(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					  const LakeSnapshot *snapshot, const FilePartition *partitions, size_t count)
{
	PlanRequest request = {.partitions = partitions, .partition_count = count};

	return table->format->plan(arena, table, store, snapshot, &request);
}

const ScanPlan *
table_plan_filtered(LakeArena *arena, const LakeTable *table, ObjectStore *store,
					const LakeSnapshot *snapshot, TaskFilter *filter)
{
	PlanRequest request = {.filter = filter};
	const ScanPlan *plan = table->format->plan(arena, table, store, snapshot, &request);

	for (int i = 0; !request.is_narrowed && i < plan->task_count; i++)
	{
		lake_check_interrupts();
		(void) filter->keeps(filter, &plan->tasks[i]);
	}
	return plan;
}

LakeSnapshot
table_totals(LakeArena *arena, const LakeTable *table, ObjectStore *store,
			 const LakeSnapshot *snapshot)
{
	LakeSnapshot totals = *snapshot;

	if (totals.total_records < 0 || totals.total_data_files < 0)
		table->format->totals(arena, table, store, snapshot, &totals);
	return totals;
}

void
table_list_files(LakeArena *arena, const LakeTable *table, ObjectStore *store,
				 const LakeSnapshot *snapshot, FileListing *listing)
{
	const ScanPlan *plan;

	if (table->format->list_files != NULL)
	{
		table->format->list_files(arena, table, store, snapshot, listing);
		return;
	}
	plan = table_plan(arena, table, store, snapshot, NULL);
	for (int i = 0; i < plan->task_count; i++)
	{
		lake_check_interrupts();
		file_listing_add_task(listing, &plan->tasks[i], NULL);
	}
}

static const LakeTable *
find_cached(const TableFormat *format, LakeArena *holder, ObjectStore *store,
			const char *location, LakeFileStatus *key)
{
	const LakeTable *table = lake_file_cache_lookup(store, holder, location, cache_kind, key);

	/* An entry cached under another location would report that location. */
	return table != NULL && table->format == format &&
		strcmp(table->metadata_location, location) == 0 ? table : NULL;
}

const LakeTable *
format_find_cached(const TableFormat *format, LakeArena *holder, ObjectStore *store,
				   const char *location)
{
	LakeFileStatus key;

	return find_cached(format, holder, store, location, &key);
}

static bool
is_sibling(const void *value, const void *arg)
{
	const LakeTable *table = value;
	const TableHandle *handle = arg;

	return table->format == handle->format &&
		strncmp(table->metadata_location, handle->location,
				(size_t) (location_name(handle->location) - handle->location)) == 0;
}

const LakeTable *
format_find_sibling(LakeArena *holder, ObjectStore *store, const TableHandle *handle)
{
	return store->cache == NULL ? NULL :
		cache_search(store->cache, holder, cache_kind, is_sibling, handle);
}

const LakeTable *
format_find_inline(const TableFormat *format, LakeArena *holder, ObjectStore *store,
				   const char *location)
{
	const LakeTable *table = store->cache == NULL ? NULL :
		cache_find(store->cache, holder, inline_kind, location, 0);

	return table != NULL && table->format == format ? table : NULL;
}

/*
 * Opens metadata that the catalog sent inline.  The caller already has the text,
 * so a hit needs an access check only if other files went into the table.
 */
static const LakeTable *
open_inline(LakeArena *holder, ObjectStore *store, const TableHandle *handle)
{
	const LakeTable *cached = format_find_inline(handle->format, holder, store, handle->location);
	LakeArena  *entry;
	LakeTable  *table;

	if (cached != NULL && strcmp(cached->inline_metadata, handle->metadata) == 0)
	{
		object_versions_declare(store, cached->objects, cached->object_count);
		if (cached->source_file != NULL)
			lake_file_check_access(store, holder, cached->source_file, FILE_METADATA, NULL);
		return cached;
	}
	entry = lake_arena_create(holder, "lake table");
	table = handle->format->open(entry, store, handle);
	if (store->cache != NULL)
		cache_add(store->cache, holder, inline_kind, handle->location, 0, entry, table);
	return table;
}

const LakeTable *
format_open_cached(LakeArena *holder, ObjectStore *store, const TableHandle *handle)
{
	LakeFileStatus key;
	const LakeTable *cached;
	LakeArena  *entry;
	LakeTable  *table;

	if (handle->metadata != NULL)
		return open_inline(holder, store, handle);
	cached = find_cached(handle->format, holder, store, handle->location, &key);
	if (cached != NULL)
		return cached;
	entry = lake_arena_create(holder, "lake table");
	table = handle->format->open(entry, store, handle);
	lake_file_cache_insert(store, holder, cache_kind, &key, entry, table);
	return table;
}

const LakeTable *
format_open_complete(LakeArena *holder, ObjectStore *store, const LakeTable *table)
{
	const TableHandle handle = {.format = table->format, .location = table->metadata_location};
	LakeFileStatus status;
	const LakeTable *stored;

	if (table->inline_metadata == NULL || table->format->cleanup->metadata_log == NULL ||
		!lake_file_find_status(store, holder, handle.location, &status))
		return table;
	stored = format_open_cached(holder, store, &handle);
	return format_is_same_table(stored, table) ? stored : table;
}

uint64_t
snapshot_cache_label(const LakeSnapshot *snapshot)
{
	/* The time tells apart tables whose snapshots are numbered consecutively. */
	return snapshot == NULL ? 0 :
		hash_xxh64(&snapshot->id, sizeof snapshot->id, (uint64_t) snapshot->timestamp_ms);
}

static int64_t
version_time(const LakeTable *table)
{
	return table->current_snapshot == NULL ? INT64_MIN : table->current_snapshot->timestamp_ms;
}

/*
 * Implements CacheSupersedes.  Foreign tables that name old metadata files must not keep
 * evicting each other's, nor must roles that have their own copies of one version.
 */
static bool
supersedes(const void *value, const void *other_value)
{
	const LakeTable *table = value;
	const LakeTable *other = other_value;

	return table->format == other->format && table->location != NULL && other->location != NULL &&
		strcmp(table->location, other->location) == 0 &&
		strcmp(table->metadata_location, other->metadata_location) != 0 &&
		version_time(table) >= version_time(other);
}

void
format_evict_superseded(LakeCache *cache, const LakeTable *table)
{
	cache_label_version(cache, table, snapshot_cache_label(table->current_snapshot), supersedes);
}

void
format_cache_written(LakeArena *holder, ObjectStore *store, LakeTable *table)
{
	LakeArena  *pin = lake_arena_create(holder, "lake written version");

	lake_file_cache_written(store, pin, table->metadata_location, cache_kind, table->arena, table);
	format_evict_superseded(store->cache, table);
	lake_arena_destroy(pin);
}

const char *
table_property(LakeArena *arena, const LakeTable *table, const char *key)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake properties");
	const char *value = NULL;
	int			count;
	const KeyValue *pairs = table->format->properties->list(scratch, table, &count);

	lake_check_interrupts();
	for (int i = 0; i < count && value == NULL; i++)
	{
		if (pairs[i].value != NULL && strcmp(pairs[i].key, key) == 0)
			value = lake_strdup(arena, pairs[i].value);
	}
	lake_arena_destroy(scratch);
	return value;
}

/* Returns the id of the field that a field has replaced, or -1. */
static int32_t
replaced_id(const KeyValue *pairs, int count, int32_t field_id)
{
	char		key[sizeof PROPERTY_REPLACES + 12];
	const char *value;

	lake_check_interrupts();
	snprintf(key, sizeof key, PROPERTY_REPLACES, field_id);
	value = pairs_get(pairs, (size_t) count, key);
	return value == NULL ? -1 : (int32_t) strtol(value, NULL, 10);
}

/* Returns the first field of a column.  The limit on steps ends a cycle in hostile properties. */
static int32_t
original_id(const KeyValue *pairs, int count, int32_t field_id)
{
	for (int32_t steps = 0, id; steps < 1000 && (id = replaced_id(pairs, count, field_id)) != -1;
		 steps++)
		field_id = id;
	return field_id;
}

/* A rollback of the definition brings back a replaced field, so this looks in both directions. */
const LakeField *
table_replaced_field(LakeArena *arena, const LakeTable *table, const LakeSchema *old,
					 int32_t field_id)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake properties");
	const LakeField *found = NULL;
	LAKE_ARRAY(KeyValue) links = {.arena = scratch};
	int			count;
	const KeyValue *pairs = table->format->properties->list(scratch, table, &count);
	int32_t		original;

	for (int i = 0; i < count; i++)
	{
		int32_t		id;

		if (sscanf(pairs[i].key, PROPERTY_REPLACES, &id) == 1)
			lake_array_append(&links, pairs[i]);
	}
	count = (int) links.count;
	original = original_id(links.items, count, field_id);
	for (int i = 0; i < old->field_count && count > 0; i++)
	{
		int32_t		id = old->fields[i].id;

		if (id != field_id && original_id(links.items, count, id) == original &&
			(found == NULL || id > found->id))
			found = &old->fields[i];
	}
	lake_arena_destroy(scratch);
	return found;
}
