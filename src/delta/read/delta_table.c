/*
 * Loading versions of a Delta table.
 *
 * Replaying the files of a large table takes seconds, and an INSERT does not need them.
 *
 * 1. A version is identified by its commit file, and cached like any table's metadata.
 *	  It never changes, and owns all of its memory, so it can be evicted by itself.
 * 2. A version is opened with its files only if they are few.  Otherwise
 *	  delta_with_files() loads a second DeltaTable, which is cached separately.
 * 3. That entry can be found only through the first, whose access check covers both.
 * 4. If an earlier version is cached, only the commits since then are read, and the
 *	  files that they leave alone are copied.
 * 5. The versions of a catalog-managed table are cached as inline metadata instead, where a
 *	  lookup by path cannot find them.  Publishing a commit does not change its location.
 */
#include <string.h>

#include "base/cache.h"
#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/sort.h"
#include "base/text.h"
#include "compute/partition_key.h"
#include "delta/log/file_stats.h"
#include "delta/read/delta_table.h"
#include "io/file.h"
#include "io/location.h"
#include "table/stored_keys.h"

/* Beyond this many commits, starting from a checkpoint is probably faster. */
#define MAX_NEW_COMMITS 100

#define RECENT_VERSIONS 4

/* Up to these sizes, loading the files costs less than reading the log a second time. */
#define FEW_FILES 2000
#define SMALL_CHECKPOINT_BYTES (256 << 10)

/* A past version inherits only this many, since a walk through the history does not need them. */
#define FEW_PAST_FILES 50

#define TABLE_ACTIONS (ACTION_BIT(ACTION_ADD) | ACTION_BIT(ACTION_DOMAIN))

/* The versions of a table that were loaded last, which may still be cached */
typedef struct RecentVersions
{
	int64_t		versions[RECENT_VERSIONS];	/* -1 if unused */
	int			next;
	int64_t		newest;			/* of all that were ever loaded */
} RecentVersions;

typedef struct TableBuilder
{
	ActionVisitor base;
	DeltaTable *table;
	LakeArena  *scratch;		/* destroyed when the table is complete */
	bool		needs_files;	/* even if they are many? */
	bool		is_past;		/* has a later version been loaded? */
	bool		omits_files;
	LogReplay	replay;
	BytesPool	pool;
	BytesMap	partitions;		/* JSON to DeltaPartition */
	BytesMap	added;			/* keys of the files from add actions */
	LakeBuffer	files;
	LakeBuffer	stats;			/* of the current file */
} TableBuilder;

static const char list_kind[] = "Delta file list";

/* ---- collecting files ---- */

static const DeltaPartition *
intern_partition(TableBuilder *builder, LakeBytes json)
{
	DeltaTable *table = builder->table;
	DeltaPartition *partition;

	if (json.data == NULL)
		json = text_as_bytes("{}");
	partition = bytes_map_find(&builder->partitions, json);
	if (partition != NULL)
		return partition;
	partition = lake_alloc(table->base.arena, sizeof *partition);
	partition->json = bytes_pool_copy(&builder->pool, json);
	partition->values = definition_parse_partition(table->definition, table->base.arena,
												   partition->json);
	bytes_map_add(&builder->partitions, partition->json, partition);
	return partition;
}

static const char *
copy_text(TableBuilder *builder, const char *text)
{
	return (const char *) bytes_pool_copy(&builder->pool, text_as_bytes(text)).data;
}

/* Adds a file, copying everything that it points to. */
static void
keep_file(TableBuilder *builder, DeltaFile file, LakeBytes partition, LakeBytes vector)
{
	const LakeTable *table = &builder->table->base;
	size_t		length = strlen(file.location);
	size_t		uri_length = strlen(file.uri);

	file.location = copy_text(builder, file.location);
	if (uri_length <= length && strcmp(file.location + length - uri_length, file.uri) == 0)
		file.uri = file.location + length - uri_length;
	else
		file.uri = copy_text(builder, file.uri);
	file.stats = bytes_pool_copy(&builder->pool, file.stats);
	file.partition = intern_partition(builder, partition);
	file.vector = NULL;
	if (vector.data != NULL)
	{
		DeltaVector *copy = lake_alloc(table->arena, sizeof *copy);

		copy->json = bytes_pool_copy(&builder->pool, vector);
		copy->file = vector_descriptor_parse(table->arena, table->location, vector);
		file.vector = copy;
	}
	if (builder->files.len / sizeof file == INT32_MAX)
		lake_throw(LAKE_ERROR_LIMIT, "Delta table has too many files");
	buffer_append(&builder->files, &file, sizeof file);
}

static void
add_file(TableBuilder *builder, LakeArena *scratch, const DeltaAction *action)
{
	DeltaFile	file = {
		.location = action_location(scratch, builder->table->base.location, action->uri),
		.uri = action->uri, .size = action->size, .modified_ms = action->time_ms,
			.row_ids = action->row_ids
	};
	LakeBytes	key = logical_file_key(scratch, file.location, action->vector);

	/* A checkpoint should not repeat a file, but its rows must not count twice. */
	if (bytes_map_find(&builder->added, key) != NULL)
		return;
	bytes_map_add(&builder->added, bytes_pool_copy(&builder->replay.pool, key), builder);
	if (action->size < 0)
		lake_throw(LAKE_ERROR_CORRUPT, "Delta log has no valid size for file \"%s\"",
			file.location);
	file.record_count = stats_pack(builder->table->definition, action->stats, &builder->stats);
	file.stats = (LakeBytes) {builder->stats.data, builder->stats.len};
	keep_file(builder, file, action->partition, action->vector);
}

static void
add_action(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	TableBuilder *builder = (TableBuilder *) visitor;
	LakeBytes	domain;

	if (action->kind == ACTION_ADD && !builder->omits_files)
		add_file(builder, scratch, action);
	else if (action->kind == ACTION_DOMAIN && json_scan_member(action->body, "domain", &domain) &&
		token_is(domain, "\"" DELTA_ROW_DOMAIN "\""))
		builder->table->row_domain = bytes_pool_copy(&builder->pool, action->body);
}

static LakeBytes
vector_json(const DeltaFile *file)
{
	return file->vector == NULL ? (LakeBytes) {0} : file->vector->json;
}

LakeBytes
delta_file_key(LakeArena *arena, const DeltaFile *file)
{
	return logical_file_key(arena, file->location, vector_json(file));
}

/* Adds the files of an earlier version that the replayed commits do not mention. */
static void
inherit_files(TableBuilder *builder, const DeltaTable *base)
{
	LakeArena  *scratch = lake_arena_create(builder->scratch, "Delta file");
	bool		keeps_stats = strcmp(base->definition->schema_string,
									 builder->table->definition->schema_string) == 0;

	buffer_reserve(&builder->files, (size_t) base->file_count * sizeof(DeltaFile));
	for (int i = 0; i < base->file_count; i++)
	{
		DeltaFile	file = base->files[i];

		lake_check_interrupts();
		if (!keeps_stats)
			file.stats.len = 0;
		if (!replay_has_decided(&builder->replay, delta_file_key(scratch, &file)))
			keep_file(builder, file, file.partition->json, vector_json(&file));
		lake_arena_reset(scratch);
	}
}

static int
compare_files(const void *a, const void *b)
{
	const DeltaFile *left = a;
	const DeltaFile *right = b;
	int			order;

	if (left->modified_ms != right->modified_ms)
		return left->modified_ms < right->modified_ms ? -1 : 1;
	order = strcmp(left->uri, right->uri);
	return order != 0 ? order : value_compare_bytes(vector_json(left), vector_json(right));
}

/* ---- building a version ---- */

static void
begin_replay(TableBuilder *builder, ObjectStore *store)
{
	replay_init(&builder->replay, builder->scratch, store, &builder->table->log, TABLE_ACTIONS);
	if (!builder->needs_files)
		builder->replay.max_keys = FEW_FILES;
	if (builder->table->private_commit.data != NULL)
		replay_add_text(&builder->replay, builder->table->private_commit);
}

static void
begin_table(TableBuilder *builder, LakeArena *arena, const TableFormat *format,
			const char *table_location, const char *metadata_location)
{
	static uint64_t last_serial;
	DeltaTable *table = lake_alloc(arena, sizeof *table);

	table->serial = ++last_serial;
	table->base.format = format;
	table->base.arena = arena;
	table->base.location = table->log.location = lake_strdup(arena, table_location);
	table->base.metadata_location = lake_strdup(arena, metadata_location);
	*builder = (TableBuilder) {.base = {TABLE_ACTIONS, add_action}, .table = table};
	builder->scratch = lake_arena_create(arena, "Delta log replay");
	bytes_pool_init(&builder->pool, arena);
	bytes_map_init(&builder->partitions, builder->scratch);
	bytes_map_init(&builder->added, builder->scratch);
	buffer_init(&builder->files, arena);
	buffer_init(&builder->stats, builder->scratch);
}

/* text is a result of ratified_encode(), or NULL. */
static void
set_ratified(DeltaTable *table, const char *text)
{
	if (text == NULL)
		return;
	table->log.ratified = ratified_parse(table->base.arena, text);
	table->base.forbids_compaction = !table->log.ratified->allows_compaction;
}

const char *
delta_ratified_text(LakeArena *arena, const DeltaTable *table)
{
	return table == NULL || table->log.ratified == NULL ? NULL :
		ratified_encode(arena, table->log.ratified);
}

static void
set_definition(DeltaTable *table, const DeltaDefinition *definition)
{
	table->definition = definition;
	table->base.uuid = definition->id;
	table->base.format_version = definition->protocol.reader_version;
	table->base.write_rules = definition_write_rules(definition);
	table->base.schema = table->snapshot.schema = &definition->schema->logical;
	table->base.schemas = &table->base.schema;
	table->base.specs = table->snapshot.spec = &definition->spec;
	table->base.schema_count = table->base.spec_count = 1;
	table->base.name_mapping = definition->schema->mapping;
}

LakeBytes
commit_info_member(LakeBytes info, const char *key)
{
	LakeBytes	value;

	return info.len > 0 && info.data[0] == '{' && json_scan_member(info, key, &value) &&
		!json_scan_is_null(value) ? value : (LakeBytes) {0};
}

static void
set_snapshot(DeltaTable *table, LakeBytes commit_info)
{
	LakeSnapshot *snapshot = &table->snapshot;
	LakeBytes	digest = commit_info_member(commit_info_member(commit_info, DELTA_SUMMARY_MEMBER),
											SUMMARY_CONSTRAINTS);
	LakeBytes	time;

	if (token_is_string(digest))
		table->constraints = token_cstring(table->base.arena, digest, SUMMARY_CONSTRAINTS);
	snapshot->parent_id = snapshot->id - 1;
	snapshot->sequence_number = snapshot->id + 1;
	snapshot->total_data_files = table->file_count;
	if (definition_has_commit_times(table->definition) && commit_info.data != NULL &&
		json_scan_member(commit_info, "inCommitTimestamp", &time))
		(void) json_scan_int64(time, &snapshot->timestamp_ms);
	table->base.current_snapshot = snapshot;
	if (table->files == NULL)
	{
		snapshot->total_data_files = snapshot->total_size = snapshot->total_records =
			snapshot->total_position_deletes = -1;
		return;
	}
	for (const DeltaFile *file = table->files; file != table->files + table->file_count; file++)
	{
		delta_add_total(&snapshot->total_size, file->size);
		delta_add_total(&snapshot->total_records, file->record_count);
		if (file->vector != NULL)
			delta_add_total(&snapshot->total_position_deletes, file->vector->file->record_count);
	}
	if (snapshot->total_size < 0 || snapshot->total_position_deletes < 0)
		lake_throw(LAKE_ERROR_CORRUPT, "Delta log has impossibly large files");
}

static bool
has_many_files(const TableBuilder *builder, const DeltaTable *base)
{
	const LogReplay *replay = &builder->replay;
	const Properties *features = builder->table->definition->protocol.reader_features;
	int			inherited = builder->is_past ? FEW_PAST_FILES : FEW_FILES;

	if (replay->omits_files)
		return true;
	if (base != NULL)
		return base->files == NULL || (!builder->needs_files && base->file_count > inherited);

	/* The size of a V2 checkpoint does not include its sidecars. */
	return !builder->needs_files && replay->checkpoint != NULL &&
		(replay->checkpoint->size > SMALL_CHECKPOINT_BYTES ||
		 properties_get(features, "v2Checkpoint") != NULL);
}

static void
sort_files(TableBuilder *builder)
{
	static const DeltaFile no_files[1];
	DeltaTable *table = builder->table;

	buffer_trim(&builder->files);
	table->file_count = (int) (builder->files.len / sizeof(DeltaFile));
	/* Parallel workers must list the same files in the same order. */
	lake_sort(builder->files.data, (size_t) table->file_count, sizeof(DeltaFile), compare_files);
	if (!builder->omits_files)
		table->files = table->file_count == 0 ? no_files :
			(const DeltaFile *) (void *) builder->files.data;
}

/* Completes the table from the replayed commits and base, which they build on unless it is NULL. */
static void
finish_table(TableBuilder *builder, const DeltaTable *base)
{
	DeltaTable *table = builder->table;
	LogReplay  *replay = &builder->replay;

	if (base != NULL && replay->protocol.data == NULL)
		replay->protocol = base->definition->protocol_json;
	if (base != NULL && replay->metadata.data == NULL)
		replay->metadata = base->definition->metadata_json;
	if (replay->protocol.data == NULL || replay->metadata.data == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "first Delta commit does not define the table");
	set_definition(table, definition_parse(table->base.arena, replay->protocol, replay->metadata));
	builder->omits_files = has_many_files(builder, base);
	if (base != NULL && !builder->omits_files)
		inherit_files(builder, base);
	if (base != NULL && base->row_domain.data != NULL)
		table->row_domain = bytes_pool_copy(&builder->pool, base->row_domain);
	/* Avoid reading a column of the checkpoint in vain. */
	replay->wanted = (builder->omits_files ? 0 : ACTION_BIT(ACTION_ADD)) |
		(definition_tracks_rows(table->definition) ? ACTION_BIT(ACTION_DOMAIN) : 0);
	if (replay->wanted == 0)
		replay->checkpoint = NULL;
	replay_visit(replay, &builder->base);
	sort_files(builder);
	set_snapshot(table, replay->commit_info);
}

LakeTable *
delta_table_apply(LakeArena *arena, const TableFormat *format, const char *table_location,
				  const DeltaTable *base, LakeBytes commit, const char *metadata_location)
{
	TableBuilder builder;

	begin_table(&builder, arena, format, table_location, metadata_location);
	set_ratified(builder.table, delta_ratified_text(builder.scratch, base));
	builder.table->snapshot.id = base == NULL ? 0 : base->snapshot.id + 1;
	builder.table->private_commit = bytes_pool_copy(&builder.pool, commit);
	/* The files of a new table could not be loaded from its log later. */
	builder.needs_files = true;
	begin_replay(&builder, NULL);
	finish_table(&builder, base);
	lake_arena_destroy(builder.scratch);
	return &builder.table->base;
}

const DeltaTable *
delta_table_part(LakeArena *arena, const DeltaTable *version, const DeltaFileSource *sources,
				 size_t count)
{
	TableBuilder builder;

	begin_table(&builder, arena, version->base.format, version->base.location,
				version->base.metadata_location);
	set_definition(builder.table, version->definition);
	bytes_pool_init(&builder.replay.pool, builder.scratch);
	for (size_t i = 0; i < count; i++)
	{
		const DeltaFile *file = sources[i].file;

		lake_check_interrupts();
		if (file != NULL)
			keep_file(&builder, *file, file->partition->json, vector_json(file));
		else
			add_file(&builder, builder.scratch, sources[i].action);
	}
	sort_files(&builder);
	lake_arena_destroy(builder.scratch);
	return builder.table;
}

/* ---- reusing cached versions ---- */

/*
 * Returns the versions that were last loaded with or without their files.  The result
 * is only a hint, so it needs neither a version nor an access check.
 */
static RecentVersions *
recent_versions(LakeArena *holder, ObjectStore *store, const char *table_location, bool with_files)
{
	static const char kind[] = "recent Delta versions";
	RecentVersions *recent = store->cache == NULL ? NULL :
		cache_find(store->cache, holder, kind, table_location, 0);
	LakeArena  *entry;

	if (recent != NULL)
		return &recent[with_files];
	entry = lake_arena_create(holder, kind);
	recent = lake_alloc_array(entry, 2, sizeof *recent);
	for (int i = 0; i < 2; i++)
		memset(recent[i].versions, -1, sizeof recent[i].versions);
	if (store->cache != NULL)
		cache_add(store->cache, holder, kind, table_location, 0, entry, recent);
	return &recent[with_files];
}

static void
remember_version(LakeArena *holder, ObjectStore *store, const DeltaTable *table, bool with_files)
{
	RecentVersions *recent = recent_versions(holder, store, table->base.location, with_files);

	if (table->private_commit.data != NULL)
		return;
	recent->versions[recent->next] = table->snapshot.id;
	recent->next = (recent->next + 1) % RECENT_VERSIONS;
	if (table->snapshot.id > recent->newest)
		recent->newest = table->snapshot.id;
}

static const char *
list_key(LakeArena *arena, const DeltaTable *table)
{
	return lake_printf(arena, "%llu", (unsigned long long) table->serial);
}

/* Returns the version with its files, pinned for holder, or NULL if they are not cached. */
static const DeltaTable *
find_files(LakeArena *holder, ObjectStore *store, const DeltaTable *table)
{
	if (table == NULL || table->files != NULL)
		return table;
	return cache_find(store->cache, holder, list_kind, list_key(holder, table), 0);
}

/* Returns a committed version of the table, pinned for holder, or NULL if it is not cached. */
static const DeltaTable *
find_cached(LakeArena *holder, LakeArena *scratch, ObjectStore *store, const DeltaTable *table,
			int64_t version)
{
	const char *location = log_commit_location(scratch, table->base.location, version);
	const RatifiedCommits *ratified = table->log.ratified;
	const DeltaTable *found;
	LakeFileStatus status;

	if (ratified == NULL)
		return log_recall_commit(scratch, store, location) == NULL &&
			!lake_file_find_status(store, scratch, location, &status) ? NULL :
			delta_table(format_find_cached(table->base.format, holder, store, location));

	/* A catalog never reuses a table's id, or ratifies a version twice. */
	found = delta_table(format_find_inline(table->base.format, holder, store, location));
	return found != NULL && found->log.ratified->storage == ratified->storage &&
		strcmp(found->log.ratified->table_id, ratified->table_id) == 0 ? found : NULL;
}

/* Returns a cached version shortly before or at "version", other than "except", or NULL. */
static const DeltaTable *
find_base(LakeArena *scratch, ObjectStore *store, const DeltaTable *table, int64_t version,
		  int64_t except, bool with_files)
{
	const RecentVersions *recent = recent_versions(scratch, store, table->base.location,
												   with_files);
	int64_t		best = -1;
	const DeltaTable *base;

	for (int i = 0; i < RECENT_VERSIONS; i++)
	{
		if (recent->versions[i] > best && recent->versions[i] <= version &&
			recent->versions[i] != except)
			best = recent->versions[i];
	}
	if (best < 0 || version - best > MAX_NEW_COMMITS)
		return NULL;
	base = find_cached(scratch, scratch, store, table, best);
	return with_files ? find_files(scratch, store, base) : base;
}

/* Replays the log, and returns the cached version that the commits build on, or NULL. */
static const DeltaTable *
replay_log(TableBuilder *builder, ObjectStore *store)
{
	int64_t		version = delta_committed_version(builder->table);
	const DeltaTable *base = find_base(builder->scratch, store, builder->table, version,
									   builder->table->snapshot.id, builder->needs_files);

	begin_replay(builder, store);
	if (base != NULL)
	{
		/* Statistics are packed for one schema, so new metadata means a full load. */
		if (replay_add_commits(&builder->replay, base->snapshot.id + 1, version) < 0 &&
			builder->replay.metadata.data == NULL && builder->replay.protocol.data == NULL)
			return base;
		begin_replay(builder, store);
	}
	if (version >= 0)
		replay_load(&builder->replay, version);
	return NULL;
}

/* Returns the version in the name of a private file, or -1 for other names. */
static int64_t
private_version(const char *name)
{
	size_t		length = strlen("00000000000000000000.json" DELTA_PRIVATE_SUFFIX);

	return name[0] == '.' && strlen(name) > length ?
		log_name_version(name + strlen(name) - length) : -1;
}

/* A listing can be more precise than a stat, but the time must not depend on its source. */
static int64_t
modification_time(LakeArena *arena, ObjectStore *store, const char *location)
{
	const LakeListEntry *listed = log_recall_commit(arena, store, location);
	LakeFileStatus status;

	if (listed != NULL)
		return listed->modified_ms / 1000 * 1000;
	lake_file_stat(store, arena, location, "Delta log file", &status);
	return status.modified_ms;
}

static void
read_private_file(TableBuilder *builder, ObjectStore *store)
{
	DeltaTable *table = builder->table;
	InputFile  *file = lake_file_open(store, builder->scratch, table->base.metadata_location,
									  "Delta log file");
	LakeBytes	text = lake_file_read_all(file, table->base.arena, DELTA_MAX_COMMIT_BYTES);
	const uint8_t *end = text.len == 0 || text.data[0] != DELTA_RATIFIED_MARK ? NULL :
		memchr(text.data, '\n', text.len);
	size_t		skipped = end == NULL ? 0 : (size_t) (end - text.data) + 1;

	if (end != NULL)
		set_ratified(table, lake_strndup(builder->scratch, (const char *) text.data + 1,
										 skipped - 2));
	table->private_commit = (LakeBytes) {text.data + skipped, text.len - skipped};
}

/* Sets the version and its file time.  A catalog-managed version may have no file of that name. */
static void
identify_version(TableBuilder *builder, ObjectStore *store, const TableHandle *handle)
{
	DeltaTable *table = builder->table;
	LakeArena  *arena = table->base.arena;
	const char *name = location_name(handle->location);

	table->snapshot.id = log_name_version(name);
	if (table->snapshot.id >= 0 && handle->metadata != NULL)
	{
		set_ratified(table, handle->metadata);
		table->base.inline_metadata = lake_strdup(arena, handle->metadata);
		table->base.source_file = log_commit_file(arena, &table->log, table->log.ratified->latest);
	}
	else
		table->snapshot.timestamp_ms = modification_time(builder->scratch, store, handle->location);
	if (table->snapshot.id < 0 && (table->snapshot.id = private_version(name)) >= 0)
		read_private_file(builder, store);
	if (table->snapshot.id < 0)
		lake_throw(LAKE_ERROR_INVALID, "\"%s\" is not a Delta commit", handle->location);
}

/*
 * The log of a catalog-managed table can lack the latest commits, and a commit to that log
 * would corrupt the table.  Conversely, other writers ignore the catalog unless the protocol
 * has the feature.  Earlier versions can precede it.
 */
static void
check_catalog(const DeltaTable *table)
{
	const RatifiedCommits *ratified = table->log.ratified;
	bool		is_managed = definition_is_catalog_managed(table->definition);

	if (is_managed && ratified == NULL)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Create a server for its Unity Catalog, and use IMPORT FOREIGN SCHEMA.",
						"Delta table with feature \"catalogManaged\" can be accessed only through its catalog");
	if (ratified != NULL && table->snapshot.id >= ratified->latest &&
		(!is_managed || !definition_has_commit_times(table->definition)))
		lake_throw(LAKE_ERROR_CORRUPT, "catalog-managed Delta table lacks feature \"%s\"",
				   is_managed ? "inCommitTimestamp" : "catalogManaged");
}

LakeTable *
delta_open(LakeArena *arena, ObjectStore *store, const TableHandle *handle)
{
	const char *location = location_parent(arena, location_parent(arena, handle->location));
	TableBuilder builder;
	DeltaTable *table;
	LakeErrorContext context;

	begin_table(&builder, arena, handle->format, location, handle->location);
	table = builder.table;
	lake_context_push(&context, "reading Delta table", location);
	identify_version(&builder, store, handle);
	builder.needs_files = store->cache == NULL;
	builder.is_past =
		table->snapshot.id < recent_versions(builder.scratch, store, location, false)->newest;
	finish_table(&builder, replay_log(&builder, store));
	check_catalog(table);
	/* A version from before the table became catalog-managed can have only a file time. */
	if (table->base.inline_metadata != NULL && !definition_has_commit_times(table->definition))
		table->snapshot.timestamp_ms = modification_time(builder.scratch, store, handle->location);
	remember_version(builder.scratch, store, table, false);
	if (table->files != NULL)
		remember_version(builder.scratch, store, table, true);
	lake_arena_destroy(builder.scratch);
	lake_context_pop(&context);
	return &table->base;
}

/* Reads a version again, with its files, into arena. */
static DeltaTable *
load_files(LakeArena *arena, const DeltaTable *table, ObjectStore *store)
{
	TableBuilder builder;
	DeltaTable *loaded;
	LakeErrorContext context;

	begin_table(&builder, arena, table->base.format, table->base.location,
				table->base.metadata_location);
	builder.needs_files = true;
	loaded = builder.table;
	set_ratified(loaded, delta_ratified_text(builder.scratch, table));
	loaded->snapshot.id = table->snapshot.id;
	loaded->snapshot.timestamp_ms = table->snapshot.timestamp_ms;
	if (table->private_commit.data != NULL)
		loaded->private_commit = bytes_pool_copy(&builder.pool, table->private_commit);
	lake_context_push(&context, "reading Delta table", table->base.location);
	finish_table(&builder, replay_log(&builder, store));
	lake_context_pop(&context);

	/* The files' partition values and statistics must fit the version's definition. */
	if (strcmp(loaded->base.uuid, table->base.uuid) != 0 ||
		strcmp(loaded->definition->schema_string, table->definition->schema_string) != 0 ||
		!partition_specs_equal(&loaded->definition->spec, &table->definition->spec))
		lake_throw(LAKE_ERROR_IO, "Delta table \"%s\" was replaced while it was being read",
				   table->base.location);
	remember_version(builder.scratch, store, loaded, true);
	lake_arena_destroy(builder.scratch);
	return loaded;
}

const DeltaTable *
delta_with_files(LakeArena *arena, const DeltaTable *table, ObjectStore *store)
{
	LakeArena  *holder;
	const DeltaTable *cached;
	DeltaTable *loaded;

	if (table->files != NULL)
		return table;

	/* A list that exceeds the cache must not be read again for each rescan. */
	holder = cache_holder_for(store->cache, table);
	if (holder == NULL)
		holder = table->base.arena;
	if ((cached = find_files(holder, store, table)) != NULL)
		return cached;
	loaded = load_files(lake_arena_create(arena, "lake table"), table, store);
	cache_add(store->cache, holder, list_kind, list_key(arena, table), 0,
			  loaded->base.arena, loaded);
	cache_label_part(store->cache, loaded, snapshot_cache_label(table->base.current_snapshot));
	return loaded;
}

/* ---- earlier versions ---- */

/* Returns the file that identifies a version, or NULL if it cannot be reconstructed. */
static const char *
locate_version(LakeArena *arena, ObjectStore *store, const DeltaTable *table, int64_t version)
{
	const DeltaLog *log = &table->log;
	const char *commit = log_commit_location(arena, log->location, version);
	const DeltaTable *base;
	LakeFileStatus status;
	LogListing	listing;

	/* A local listing is not kept, so avoid it for the successor of a cached version. */
	if (log->ratified == NULL && !lake_store_is_remote(store, arena, log->location) &&
		(base = find_base(arena, store, table, version, version, false)) != NULL &&
		base->snapshot.id == version - 1 && lake_file_find_status(store, arena, commit, &status))
		return commit;
	listing = log_list_for(arena, store, log, version);

	/* Log cleanup can leave commits that precede the oldest checkpoint. */
	if (!log_has_start(&listing, version))
		return NULL;
	return log_version_location(arena, &listing, log->location, version);
}

const DeltaTable *
delta_find_version(LakeArena *holder, const DeltaTable *table, ObjectStore *store, int64_t version)
{
	TableHandle handle = {.format = table->base.format};
	const DeltaTable *found;
	LakeArena  *scratch;

	if (version == table->snapshot.id)
		return table;
	if (version < 0 || version > table->snapshot.id)
		return NULL;
	scratch = lake_arena_create(holder, "Delta log listing");
	found = find_cached(holder, scratch, store, table, version);
	if (found == NULL &&
		(handle.location = locate_version(scratch, store, table, version)) != NULL)
	{
		log_declare_file(scratch, store, handle.location);
		handle.metadata = delta_ratified_text(scratch, table);
		found = delta_table(format_open_cached(holder, store, &handle));
	}
	lake_arena_destroy(scratch);
	return found;
}

const DeltaTable *
delta_get_version(LakeArena *holder, const DeltaTable *table, ObjectStore *store, int64_t version)
{
	const DeltaTable *found = delta_find_version(holder, table, store, version);

	if (found == NULL)
		lake_throw(LAKE_ERROR_MISSING,
			"version %lld has been removed from the log of Delta table \"%s\"",
				   (long long) version, table->base.location);
	return found;
}

bool
delta_read_commit(LakeArena *arena, const DeltaTable *table, ObjectStore *store, int64_t version,
				  ActionVisitor *visitor)
{
	if (version <= delta_committed_version(table))
		return actions_read(arena, store, log_commit_file(arena, &table->log, version), visitor);
	actions_parse(arena, table->private_commit, visitor);
	return true;
}
