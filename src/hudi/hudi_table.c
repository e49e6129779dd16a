/*
 * A version of a Hudi table.
 *
 * No file describes a version, so the listing of the timeline takes its place.
 * It is the handle's inline metadata, and so is pinned, cached and passed to
 * parallel workers.  The text has a line with the query type and a hash of the
 * storage, a line "size name" for each action, an empty line, and the table's
 * properties.  The handle's location is the table's, followed by "#" and a hash.
 *
 * Opening a version lists the data files, possibly much later.  Files of newer
 * commits are ignored, but the cleaner may also have deleted some.  The timeline
 * is therefore listed again afterwards, since the newer commits tell which file
 * slices must have existed; see hudi_slice.c.
 */
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/text.h"
#include "hudi/hudi_archive.h"
#include "hudi/hudi_table.h"
#include "hudi/hudi_time.h"
#include "io/file.h"
#include "io/file_window.h"
#include "io/object_version.h"
#include "runtime/array.h"
#include "runtime/interrupts.h"

#define MAX_PROPERTIES_BYTES ((size_t) 16 << 20)

static const LakeType string_type = {.kind = LAKE_STRING};
static const char commit_kind[] = "Hudi commit";

/* ---- locating ---- */

/* A writer that changes the properties deletes the file, after making a backup. */
static const char *
read_properties(LakeArena *arena, ObjectStore *store, const char *location)
{
	static const char *const suffixes[] = {"", ".backup", ""};
	const char *text = NULL;

	for (size_t i = 0; i < sizeof suffixes / sizeof suffixes[0]; i++)
	{
		InputFile  *file = lake_file_find(store, arena,
										  lake_printf(arena, "%s/.hoodie/hoodie.properties%s",
													  location, suffixes[i]));
		LakeBytes	bytes;

		if (file == NULL)
			continue;
		bytes = lake_file_read_all(file, arena, MAX_PROPERTIES_BYTES);
		text = lake_strndup(arena, (const char *) bytes.data, bytes.len);
		if (strstr(text, "hoodie.table.checksum") != NULL && text[strlen(text) - 1] == '\n')
			break;
	}
	return text;
}

/*
 * Returns a hash of the version of the newest commit's object.  A table that is copied again can
 * repeat all names and sizes, and must not be found in the metadata cache.
 */
static uint64_t
identify_head(const HudiListing *listing)
{
	const HudiTimeline *timeline = listing->timeline;

	for (size_t i = 0; timeline->commit_count > 0 && i < listing->count; i++)
	{
		const LakeListEntry *entry = &listing->entries[i];

		if (entry->etag != NULL &&
			strcmp(entry->name, timeline->commits[timeline->commit_count - 1]->file_name) == 0)
			return hash_xxh64(entry->etag, strlen(entry->etag), (uint64_t) entry->modified_ms);
	}
	return 0;
}

const HudiListing *
hudi_locate_listing(LakeArena *arena, LakeArena *holder, ObjectStore *store, const char *location,
					bool read_optimized, bool may_reuse, TableHandle *handle)
{
	char	   *root = lake_strdup(holder, location);
	const HudiListing *listing;
	const HudiTimeline *timeline;
	const char *properties;
	uint64_t	identity;
	LakeBuffer	text;

	for (size_t len = strlen(root); len > 1 && root[len - 1] == '/'; len--)
		root[len - 1] = '\0';
	properties = read_properties(holder, store, root);
	if (properties == NULL)
		return NULL;
	identity = lake_store_identify(store, holder, root);
	listing = hudi_listing_get(holder, store, root, hudi_config_parse(holder, properties),
							   may_reuse);
	timeline = listing->timeline;
	identity ^= identify_head(listing);
	buffer_init(&text, arena);
	buffer_printf(&text, "%d %llx\n", read_optimized, (unsigned long long) identity);
	for (int i = 0; i < timeline->action_count; i++)
		buffer_printf(&text, "%lld %s\n", (long long) timeline->actions[i].file_size,
					  timeline->actions[i].file_name);
	buffer_printf(&text, "\n%s", properties);
	handle->metadata = buffer_cstring(&text);
	handle->location = lake_printf(arena, "%s#%llx", root,
								   (unsigned long long) hash_xxh64(text.data, text.len, 0));
	return listing;
}

bool
hudi_locate(LakeArena *arena, ObjectStore *store, const char *location, bool read_optimized,
			TableHandle *handle)
{
	LakeArena  *scratch = lake_arena_create(arena, "Hudi timeline");
	bool		exists = hudi_locate_listing(arena, scratch, store, location, read_optimized,
											 true, handle) != NULL;

	lake_arena_destroy(scratch);
	return exists;
}

static void
parse_handle(LakeArena *arena, HudiTable *table, const char *text)
{
	LAKE_ARRAY(LakeListEntry) entries;
	char	   *next;

	lake_array_init(&entries, arena);
	for (next = strchr(text, '\n'); next[1] != '\n'; next = strchr(next, '\n'))
	{
		LakeListEntry entry = {.size = strtoull(next, &next, 10)};

		entry.name = lake_strndup(arena, next + 1, strcspn(next + 1, "\n"));
		lake_array_append(&entries, entry);
	}
	table->timeline = hudi_timeline_create(arena, entries.items,
										   entries.count);
	table->config = hudi_config_parse(arena, next + 2);
	table->reads_logs = table->config->is_merge_on_read && text[0] == '0';
}

/* ---- commits ---- */

typedef struct Loader
{
	HudiTable  *table;
	ObjectStore *store;
	LakeArena  *scratch;
	const HudiDigest *digest;	/* or NULL */
	HudiSchemas schemas;
} Loader;

static const char *
action_location(LakeArena *arena, const HudiTable *table, const HudiAction *action)
{
	return lake_printf(arena, "%s/%s/%s", table->base.location, table->config->timeline_path,
					   action->file_name);
}

/* Translates to the operations of SnapshotInfo. */
static const char *
snapshot_operation(const HudiSnapshot *snapshot, const HudiCommit *commit)
{
	const char *name = commit->operation == NULL ? "" : commit->operation;

	if (strcmp(name, "COMPACT") == 0 || strcmp(name, "LOG_COMPACT") == 0 ||
		strcmp(name, "CLUSTER") == 0)
		return "replace";
	if (strncmp(name, "DELETE", strlen("DELETE")) == 0)
		return "delete";
	return commit->replacement_count > 0 || snapshot->written.updates > 0 ||
		snapshot->written.deletes > 0 ?
		"overwrite" : "append";
}

static void
add_count(int64_t *sum, int64_t count)
{
	if (ckd_add(sum, *sum, count))
		*sum = INT64_MAX;
}

static void
describe_snapshot(Loader *loader, HudiSnapshot *snapshot, const HudiCommit *commit)
{
	for (size_t i = 0; i < commit->write_count; i++)
	{
		add_count(&snapshot->written.size, commit->writes[i].size);
		add_count(&snapshot->written.inserts, commit->writes[i].inserts);
		add_count(&snapshot->written.updates, commit->writes[i].updates);
		add_count(&snapshot->written.deletes, commit->writes[i].deletes);
	}
	snapshot->written_files = (int64_t) commit->write_count;
	snapshot->has_metadata = true;
	snapshot->has_schema_on_read = commit->has_schema_on_read;
	snapshot->base.operation = snapshot_operation(snapshot, commit);
	if (commit->operation != NULL && text_is_valid(text_as_bytes(commit->operation)))
		snapshot->operation = lake_strdup(loader->table->base.arena, commit->operation);
	if (commit->schema != NULL)
		snapshot->schema = hudi_schemas_add(&loader->schemas, commit->schema);
}

/* A file of the timeline, and what it contains */
typedef struct CommitFile
{
	const char *location;
	uint64_t	version;		/* in the cache */
	const HudiCommit *commit;	/* NULL until it is read, or if the file is
								 * empty */
	bool		is_digested;	/* is it from the digest?  The location is
								 * then NULL. */
} CommitFile;

/* Reads a commit into the cache, pinned for holder.  Returns false if the file is gone. */
static bool
read_commit(ObjectStore *store, LakeArena *holder, CommitFile *file)
{
	InputFile  *input = lake_file_find(store, holder, file->location);
	LakeArena  *entry;

	if (input == NULL)
		return false;
	entry = lake_arena_create(holder, "lake Hudi commit");
	file->commit = hudi_commit_read(entry, holder, input, store->cache);
	if (file->commit != NULL && store->cache != NULL)
		cache_add(store->cache, holder, commit_kind, file->location, file->version, entry,
				  (void *) file->commit);
	return true;
}

/* Describes a commit's file, and looks for it in the cache.  storage identifies the table's. */
static CommitFile
find_commit_file(LakeArena *holder, ObjectStore *store, const HudiTable *table, uint64_t storage,
				 const HudiAction *action, uint64_t file_version)
{
	CommitFile	file = {
		.location = action_location(holder, table, action), .version = storage ^ file_version
	};

	if (store->cache != NULL)
		file.commit = cache_find(store->cache, holder, commit_kind, file.location, file.version);
	return file;
}

const HudiCommit *
hudi_snapshot_commit(LakeArena *holder, ObjectStore *store, const HudiTable *table,
					 const HudiSnapshot *snapshot)
{
	CommitFile	file = find_commit_file(holder, store, table,
										lake_store_identify(store, holder, table->base.location),
										snapshot->commit, snapshot->file_version);

	if (file.commit == NULL)
		(void) read_commit(store, holder, &file);
	return file.commit;
}

/* Returns false if the file is gone.  pinned is NULL for a newer commit. */
static bool
load_commit(Loader *loader, CommitFile file, const HudiAction *pinned)
{
	HudiTable  *table = loader->table;
	LakeArena  *arena = lake_arena_create(loader->scratch, "Hudi commit");
	bool		exists = file.commit != NULL || read_commit(loader->store, arena, &file);
	const HudiCommit *commit = file.commit;

	/* Without its list of file groups, their rows would be read twice. */
	if (exists && commit == NULL && pinned != NULL &&
		strcmp(pinned->kind, "replacecommit") == 0)
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi replace commit \"%s\" is empty", file.location);
	if (commit != NULL)
		hudi_files_add_commit(&table->files, commit,
							  pinned == NULL ? table->timeline->commit_count : pinned->order);
	if (commit != NULL && pinned != NULL)
	{
		describe_snapshot(loader, &table->snapshots[pinned->order], commit);
		table->undigested_commits += !file.is_digested;
	}
	lake_arena_destroy(arena);
	return exists;
}

[[noreturn]] static void
throw_gone(const HudiTable *table, const HudiAction *commit)
{
	lake_throw_hint(LAKE_ERROR_MISSING,
					"Retry the transaction to read the table's current version.",
					"commit %lld of Hudi table \"%s\" has been rolled back or archived",
					(long long) commit->instant, table->base.location);
}

/*
 * Describes the commits of a fresh listing, and finds those that the digest has, or that earlier
 * versions have left in the cache.  A name can be used again, after a restore or in other storage,
 * so an entry counts only if the listing shows the same object.
 */
static CommitFile *
find_commit_files(const Loader *loader, const HudiTimeline *listed)
{
	LakeArena  *arena = loader->scratch;
	CommitFile *files = lake_alloc_array(arena, (size_t) listed->commit_count, sizeof *files);
	uint64_t	storage = lake_store_identify(loader->store, arena, loader->table->base.location);

	for (int i = 0; i < listed->commit_count; i++)
	{
		const HudiAction *action = listed->commits[i];

		files[i].commit = hudi_digest_find(loader->digest, action->file_name, action->file_version);
		files[i].is_digested = files[i].commit != NULL;
		if (!files[i].is_digested)
			files[i] = find_commit_file(arena, loader->store, loader->table, storage, action,
										action->file_version);
	}
	return files;
}

/* Reads the commits that are active now.  The pinned ones before them are skipped. */
static void
load_commits(Loader *loader)
{
	HudiTable  *table = loader->table;
	const HudiTimeline *pinned = table->timeline;
	const HudiTimeline *now = hudi_listing_get(loader->scratch, loader->store,
											   table->base.location, table->config, true)->timeline;
	const CommitFile *files = find_commit_files(loader, now);
	bool	   *is_loaded = lake_alloc_array(loader->scratch, (size_t) pinned->commit_count,
											 sizeof *is_loaded);
	FileWindow *window = file_window_create(loader->scratch, loader->store, table->base.location);

	for (int i = 0; i < now->commit_count; i++)
	{
		if (files[i].commit == NULL)
			file_window_add(window, files[i].location, LAKE_SIZE_UNKNOWN);
	}
	for (int i = 0; i < now->commit_count; i++)
	{
		const HudiAction *commit = hudi_timeline_find(pinned, now->commits[i]->instant);

		if (files[i].commit == NULL)
			file_window_advance(window, files[i].location);
		if (!load_commit(loader, files[i], commit) || commit == NULL)
			continue;
		is_loaded[commit->order] = true;
		table->snapshots[commit->order].file_version = now->commits[i]->file_version;
		table->snapshots[commit->order].base.timestamp_ms = hudi_commit_time(table->config, now, i);
	}
	for (int i = 0; i < pinned->commit_count; i++)
	{
		const HudiAction *commit = pinned->commits[i];

		if (is_loaded[i])
			continue;
		if (i == pinned->commit_count - 1 ||
			(commit->instant >= now->first_active &&
			 hudi_timeline_find(now, commit->instant) == NULL))
			throw_gone(table, commit);
		table->first_snapshot = i + 1;
	}
}

/* Appends the paths that completed cleans have deleted, unless those have been archived since. */
static void
read_cleans(Loader *loader, LakeBuffer *paths)
{
	const HudiTimeline *timeline = loader->table->timeline;
	const char **locations = lake_alloc_array(loader->scratch, (size_t) timeline->action_count,
											  sizeof *locations);
	FileWindow *window = file_window_create(loader->scratch, loader->store,
											loader->table->base.location);
	int			count = 0;

	for (int i = 0; i < timeline->action_count; i++)
	{
		if (timeline->actions[i].kind == NULL || strcmp(timeline->actions[i].kind, "clean") != 0)
			continue;
		locations[count] = action_location(loader->scratch, loader->table, &timeline->actions[i]);
		file_window_add(window, locations[count++], LAKE_SIZE_UNKNOWN);
	}
	for (int i = 0; i < count; i++)
	{
		LakeArena  *arena = lake_arena_create(loader->scratch, "Hudi action");
		InputFile  *file;

		file_window_advance(window, locations[i]);
		file = lake_file_find(loader->store, arena, locations[i]);
		if (file != NULL)
			hudi_clean_read(arena, file, paths);
		lake_arena_destroy(arena);
	}
}

static void
load_cleans(Loader *loader)
{
	LakeBuffer	paths;
	BytesMap	cleaned;

	buffer_init(&paths, loader->scratch);
	bytes_map_init(&cleaned, loader->scratch);
	read_cleans(loader, &paths);
	for (size_t i = 0; i < paths.len / sizeof(char *); i++)
	{
		char	   *path = ((char **) (void *) paths.data)[i];

		if (bytes_map_find(&cleaned, text_as_bytes(path)) == NULL)
			bytes_map_add(&cleaned, text_as_bytes(path), path);
	}
	hudi_files_apply_cleans(&loader->table->files, loader->scratch, &cleaned);
}

/* ---- opening ---- */

/*
 * Compaction and clustering record the schema that they started with, which may be
 * outdated.  A commit that only removes files can record one without fields.
 */
static bool
sets_schema(const HudiSnapshot *snapshot)
{
	return snapshot->schema != NULL && snapshot->schema->declared->child_count > 0 &&
		strcmp(snapshot->base.operation, "replace") != 0;
}

/* Returns the schema for the snapshots before the first that records one. */
static const HudiSchema *
initial_schema(Loader *loader)
{
	const HudiTable *table = loader->table;
	const char *created = properties_get(table->config->properties, "hoodie.table.create.schema");

	for (int i = 0; i < table->timeline->commit_count; i++)
	{
		if (table->snapshots[i].schema != NULL &&
			table->snapshots[i].schema->declared->child_count > 0)
			return table->snapshots[i].schema;
	}
	if (created == NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Hudi table \"%s\" has no schema in its properties or active commits",
				   table->base.location);
	return hudi_schemas_add(&loader->schemas, created);
}

static void
link_snapshots(Loader *loader)
{
	HudiTable  *table = loader->table;
	const HudiSchema *schema = initial_schema(loader);
	const LakeSchema **schemas = lake_alloc_array(table->base.arena, loader->schemas.by_text.count,
												  sizeof *schemas);

	schemas[schema->schema.id] = &schema->schema;
	for (int i = 0; i < table->timeline->commit_count; i++)
	{
		HudiSnapshot *snapshot = &table->snapshots[i];
		LakeSnapshot *base = &snapshot->base;

		if (snapshot->schema != NULL)
			schemas[snapshot->schema->schema.id] = &snapshot->schema->schema;
		schema = snapshot->schema = sets_schema(snapshot) ? snapshot->schema : schema;
		snapshot->has_schema_on_read |= i > 0 && snapshot[-1].has_schema_on_read;
		snapshot->commit = table->timeline->commits[i];
		base->id = strtoll(snapshot->commit->file_name, NULL, 10);
		base->parent_id = i > 0 ? snapshot[-1].base.id : -1;
		base->sequence_number = snapshot->commit->completed;
		base->is_unsettled = snapshot->commit->instant > table->timeline->overtaken;
		base->schema_id = schema->schema.id;
		base->total_records = base->total_data_files = base->total_size = -1;
		base->total_position_deletes = base->total_equality_deletes = -1;
		table->base.current_snapshot = base;
	}
	table->base.schema = &schema->schema;
	table->base.name_mapping = schema->mapping;
	table->base.schemas = schemas;
	table->base.schema_count = (int) loader->schemas.by_text.count;
}

static void
add_changed_group(HudiTable *table, int order, size_t position)
{
	HudiSnapshot *snapshot;
	HudiChangedGroup *changed;

	if (order <= 0 || order >= table->timeline->commit_count)
		return;
	snapshot = &table->snapshots[order];
	if (snapshot->changed_groups != NULL && snapshot->changed_groups->position == position)
		return;
	changed = lake_alloc(table->base.arena, sizeof *changed);
	changed->next = snapshot->changed_groups;
	changed->position = position;
	snapshot->changed_groups = changed;
}

/*
 * Gives each snapshot the groups that its commit has written or replaced.  A log file also
 * belongs to the commit in its name, even if that does not list it.
 */
static void
link_changed_groups(HudiTable *table)
{
	for (size_t i = 0; i < table->files.count; i++)
	{
		const HudiGroup *group = table->files.groups[i];

		lake_check_interrupts();
		add_changed_group(table, group->replaced_at, i);
		for (const HudiSuccessor *next = group->successors; next != NULL; next = next->next)
			add_changed_group(table, next->order, i);
		for (const HudiFile *file = group->files; file != NULL; file = file->next)
		{
			const HudiAction *commit = file->is_log ?
				hudi_timeline_find(table->timeline, file->instant) : NULL;

			if (commit != NULL)
				add_changed_group(table, commit->order, i);
		}
	}
}

/*
 * Gives older fields the unit of their newest type, which is recorded by field id.
 * The commits that wrote mislabeled files can have the same wrong label.
 */
static void
correct_fields(const LakeField *fields, int count, const LakeType **newest)
{
	for (int i = 0; i < count; i++)
	{
		LakeType   *type = (LakeType *) fields[i].type;

		lake_poll_interrupts();
		if (newest[fields[i].id] == NULL)
			newest[fields[i].id] = type;
		if (type->kind == LAKE_TIMESTAMPTZ && newest[fields[i].id]->kind == LAKE_TIMESTAMPTZ)
			type->is_in_millis |= newest[fields[i].id]->is_in_millis;
		correct_fields(type->fields, type->field_count, newest);
	}
}

/* Makes time travel read timestamps like the current version; see conversion_relabel(). */
static void
correct_units(const Loader *loader)
{
	const HudiTable *table = loader->table;
	const LakeType **newest = lake_alloc_array(loader->scratch, loader->schemas.field_ids.count + 1,
											   sizeof *newest);
	const HudiSchema *later = NULL;

	for (int i = table->timeline->commit_count - 1; i >= 0; i--)
	{
		const HudiSchema *schema = table->snapshots[i].schema;

		if (schema != later)
			correct_fields(schema->schema.fields, schema->schema.field_count, newest);
		later = schema;
	}
}

/* The fields correspond to the levels of directories, so it is all or none. */
static void
create_spec(HudiTable *table)
{
	const HudiNames *names = &table->config->partition_fields;
	LakeArena  *arena = table->base.arena;
	PartitionField *fields = lake_alloc_array(arena, (size_t) names->count, sizeof *fields);

	table->base.specs = &table->spec;
	table->base.spec_count = 1;
	for (int i = 0; i < names->count; i++)
	{
		const LakeField *source = lake_schema_find_name(table->base.schema, names->names[i]);

		if (source == NULL || lake_type_is_nested(source->type))
			return;
		fields[i] = (PartitionField)
		{
			.source_id = source->id, .field_id = source->id, .name = source->name,
				.transform = transform_parse(arena, "identity"),
				.source_type = source->type, .result_type = &string_type, .is_text = true
		};
	}
	table->spec.fields = fields;
	table->spec.field_count = names->count;
}

static bool
is_partition_field(const HudiConfig *config, const char *name)
{
	for (int i = 0; i < config->partition_fields.count; i++)
	{
		if (strcmp(config->partition_fields.names[i], name) == 0)
			return true;
	}
	return false;
}

/*
 * Chooses the fields of the record key whose bounds mean the same in every snapshot.  That excludes
 * timestamps, whose unit can be corrected, and fields whose value can come from a directory.
 */
static void
choose_bounded_keys(HudiTable *table)
{
	const HudiNames *names = &table->config->key_fields;
	HudiBoundedKeys *keys = &table->bounded_keys;

	keys->fields = lake_alloc_array(table->base.arena, (size_t) names->count, sizeof *keys->fields);
	for (int i = 0; i < names->count; i++)
	{
		const LakeField *field = lake_schema_find_name(table->base.schema, names->names[i]);
		LakeTypeKind kind;

		if (field == NULL || is_partition_field(table->config, field->name))
			continue;
		kind = field->type->kind;
		if (kind == LAKE_INT || kind == LAKE_LONG || kind == LAKE_DECIMAL || kind == LAKE_DATE ||
			kind == LAKE_STRING)
			keys->fields[keys->count++] = field;
	}
}

LakeTable *
hudi_open(LakeArena *arena, ObjectStore *store, const TableHandle *handle)
{
	HudiTable  *table = lake_alloc(arena, sizeof *table);
	LakeTable  *base = &table->base;
	Loader		loader = {.table = table, .store = store,
	.scratch = lake_arena_create(arena, "Hudi commits")};

	format_require(handle->format, handle->metadata != NULL, "metadata files");
	base->format = handle->format;
	base->arena = arena;
	base->metadata_location = lake_strdup(arena, handle->location);
	base->inline_metadata = lake_strdup(arena, handle->metadata);
	base->location = lake_strndup(arena, handle->location,
								  (size_t) (strrchr(handle->location, '#') - handle->location));
	parse_handle(arena, table, handle->metadata);
	base->source_file = location_join(arena, base->location, ".hoodie/hoodie.properties");
	base->format_version = table->config->version;
	base->record_key_count = table->config->key_fields.count;
	base->record_key = table->config->key_fields.names;
	table->snapshots = lake_alloc_array(arena, (size_t) table->timeline->commit_count,
										sizeof *table->snapshots);
	hudi_schemas_init(&loader.schemas, arena, table->config);

	if (table->timeline->commit_count >= HUDI_LONG_TIMELINE)
		loader.digest = hudi_digest_read(loader.scratch, store, base->location);
	hudi_files_list(&table->files, arena, store, base->location);
	load_commits(&loader);

	/* The archive comes second, since commits can move there meanwhile. */
	hudi_replay_apply(hudi_archive_read(loader.scratch, store, base->location, table->config),
					  &table->files, table->timeline);
	if (table->files.overlooked != NULL)
		load_cleans(&loader);
	hudi_files_sort(&table->files);
	base->objects = hudi_files_versions(&table->files, base->location, &base->object_count);
	object_versions_declare(store, base->objects, base->object_count);
	link_snapshots(&loader);
	link_changed_groups(table);
	correct_units(&loader);
	create_spec(table);
	choose_bounded_keys(table);
	if (loader.digest != NULL)
		hudi_digest_set_bounds(loader.digest, &table->bounded_keys, &table->files);
	lake_arena_destroy(loader.scratch);
	return base;
}
