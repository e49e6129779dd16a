/*
 * Finding, replaying and caching the archived timeline of a Hudi table.
 *
 * Before table version 8, the archive consists of log files named
 * .commits_.archive.number_token.  From then on, it is an LSM tree of files named
 * first_last_level.parquet, of which the newest manifest_number lists the complete
 * ones.  An upgrade copies the old archive into the new one, but the copy may be
 * unreadable, so we read both.  Hudi technical specification, "LSM Timeline History".
 */
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/cache.h"
#include "base/json_scan.h"
#include "base/json_token.h"
#include "base/sort.h"
#include "base/text.h"
#include "data/read/delete_scan.h"
#include "hudi/hudi_archive.h"
#include "hudi/hudi_log.h"
#include "io/file.h"
#include "io/file_window.h"
#include "parquet/read/footer.h"

#define LOG_PREFIX			".commits_.archive."
#define MANIFEST_PREFIX		"manifest_"
#define MAX_MANIFEST_BYTES	((size_t) 64 << 20)

/* Hudi deletes archive files after merging them, so a listing may have to be repeated. */
#define MAX_ATTEMPTS 3

static const char cache_kind[] = "Hudi archive";

typedef struct ArchiveFile
{
	const char *location;
	bool		is_log;
	int64_t		first;			/* range of instants, or number of a log file */
	int64_t		last;
	int64_t		size;			/* in bytes; -1 if it is missing */
	int64_t		modified_ms;
	size_t		action_count;	/* of an LSM file, once it has been read */
} ArchiveFile;

/* Log files come first, and each kind is in the order of archival. */
typedef struct ArchiveFiles
{
	size_t		count;
	ArchiveFile *items;
} ArchiveFiles;

/* This is cached, and never changes afterwards. */
typedef struct Archive
{
	ArchiveFiles files;
	HudiReplay *replay;
} Archive;

/* ---- the two file formats ---- */

/*
 * Before table version 8, they are log files with an Avro record for each state of
 * an action.  From then on, they are Parquet files with a row for each completed
 * action.  Hudi technical specification, "LSM Timeline History".
 */

/* Set the first two members, and zero the others. */
typedef struct HudiArchiveReader
{
	LakeArena  *arena;			/* owns the schema */
	HudiReplay *replay;
	LakeArena  *action_arena;

	/* The schema of the last log block, which the next usually repeats */
	LakeArena  *schema_arena;
	const char *schema_text;
	const struct AvroNode *schema;
} HudiArchiveReader;

static bool
is_commit(LakeBytes kind)
{
	return token_is(kind, "commit") || token_is(kind, "deltacommit") ||
		token_is(kind, "replacecommit") || token_is(kind, "clustering");
}

/* ---- log files ---- */

static void
add_entry(void *arg, LakeBytes record)
{
	HudiArchiveReader *reader = arg;
	HudiArchiveEntry entry = hudi_archive_entry_decode(reader->action_arena, reader->schema,
													   record);

	if (entry.kind != NULL && entry.instant != HUDI_NO_INSTANT &&
		is_commit(text_as_bytes(entry.kind)))
		hudi_replay_add(reader->replay, entry.instant, entry.commit);
	lake_arena_reset(reader->action_arena);
}

static void
set_schema(HudiArchiveReader *reader, LakeBytes text)
{
	if (reader->schema != NULL && token_is(text, reader->schema_text))
		return;
	if (reader->schema_arena != NULL)
		lake_arena_destroy(reader->schema_arena);
	reader->schema_arena = lake_arena_create(reader->arena, "Hudi archive schema");
	reader->schema_text = lake_strndup(reader->schema_arena, (const char *) text.data, text.len);
	reader->schema = hudi_archive_entry_schema(reader->schema_arena,
											   text_as_bytes(reader->schema_text));
}

/* Replays a log file.  A block that is damaged, or still being written, is skipped. */
static void
hudi_archive_read_log(HudiArchiveReader *reader, LakeArena *arena, InputFile *file)
{
	LakeArena  *scratch = lake_arena_create(arena, "Hudi archive block");
	HudiBlock	block;

	reader->action_arena = lake_arena_create(arena, "Hudi archived action");
	for (uint64_t next = 0; hudi_log_next(scratch, file, &next, &block); lake_arena_reset(scratch))
	{
		lake_check_interrupts();
		if (block.type != HUDI_BLOCK_AVRO || block.schema.data == NULL)
			continue;
		set_schema(reader, block.schema);
		hudi_log_read_records(scratch, file, &block, add_entry, reader);
	}
}

/* ---- Parquet files ---- */

/* The metadata of one commit can take megabytes. */
#define METADATA_BATCH_ROWS 4

enum
{
	COLUMN_INSTANT,
	COLUMN_COMPLETION,
	COLUMN_ACTION,
	COLUMN_METADATA,
	COLUMN_COUNT
};

typedef struct HistoryReader
{
	HudiReplay *replay;
	LakeArena  *row_arena;
	bool		reads_metadata;
	bool		has_new_actions;
	size_t		action_count;
} HistoryReader;

static LakeBytes
bytes_at(const LakeVector *vector, uint32_t row)
{
	return vector_is_null(vector, row) ? text_as_bytes("") :
		*(const LakeBytes *) vector_value(vector, row);
}

static int64_t
instant_at(const LakeVector *vector, uint32_t row)
{
	LakeBytes	text = bytes_at(vector, row);

	return hudi_instant_parse((const char *) text.data, text.len);
}

static void
add_rows(void *arg, const LakeVector *const *columns, uint32_t count)
{
	HistoryReader *reader = arg;

	for (uint32_t i = 0; i < count; i++)
	{
		int64_t		instant = instant_at(columns[COLUMN_INSTANT], i);
		LakeBytes	kind = bytes_at(columns[COLUMN_ACTION], i);

		lake_check_interrupts();
		if (instant == HUDI_NO_INSTANT || !is_commit(kind))
			continue;
		reader->action_count += !reader->reads_metadata;
		if (!hudi_replay_complete(reader->replay, instant,
								  instant_at(columns[COLUMN_COMPLETION], i)))
			continue;
		reader->has_new_actions = true;
		if (!reader->reads_metadata)
			continue;
		hudi_replay_add(reader->replay, instant,
						hudi_commit_read_archived(reader->row_arena,
												  bytes_at(columns[COLUMN_METADATA], i)));
		lake_arena_reset(reader->row_arena);
	}
}

/*
 * Replays a Parquet file of the LSM archive, and returns the number of its commits.  A file
 * that merges earlier ones has no new commits, so its metadata is not read.
 */
static size_t
hudi_archive_read_parquet(HudiArchiveReader *archive, LakeArena *arena, InputFile *file)
{
	static const LakeType string_type = {.kind = LAKE_STRING};
	static const LakeType binary_type = {.kind = LAKE_BINARY};
	static const LakeField fields[COLUMN_COUNT] = {
		{.id = 1, .name = "instantTime", .type = &string_type},
		{.id = 2, .name = "completionTime", .type = &string_type},
		{.id = 3, .name = "action", .type = &string_type},
		{.id = 4, .name = "metadata", .type = &binary_type}
	};
	const LakeField *const columns[COLUMN_COUNT] = {&fields[0], &fields[1], &fields[2], &fields[3]};
	HistoryReader reader = {.replay = archive->replay,
	.row_arena = lake_arena_create(arena, "Hudi archived action")};
	FileSchema *schema = lake_alloc(arena, sizeof *schema);
	DeleteScan	scan = {.arena = arena, .schema = schema};

	*schema = (FileSchema) {.what = "Hudi archive file", .file = file,
							.parquet = parquet_file_open(arena, file)};
	file_schema_init(schema, arena, name_mapping_create(arena, fields, COLUMN_COUNT));
	delete_scan_begin(&scan, columns, COLUMN_METADATA);
	delete_scan_all(&scan, add_rows, &reader);
	if (!reader.has_new_actions)
		return reader.action_count;
	reader.reads_metadata = true;
	scan = (DeleteScan) {.arena = arena, .schema = schema, .batch_rows = METADATA_BATCH_ROWS};
	delete_scan_begin(&scan, columns, COLUMN_COUNT);
	delete_scan_all(&scan, add_rows, &reader);
	return reader.action_count;
}

/* ---- listing ---- */

/* Returns the number after prefix, or -1.  *rest is the text after it. */
static int64_t
parse_number(const char *name, const char *prefix, const char **rest)
{
	size_t		len;

	*rest = "";
	if (strncmp(name, prefix, strlen(prefix)) != 0)
		return -1;
	name += strlen(prefix);
	len = strspn(name, "0123456789");
	*rest = name + len;
	return hudi_instant_parse(name, len);
}

static void
list_logs(LakeBuffer *files, ObjectStore *store, const char *directory)
{
	LakeListEntry *entries;
	size_t		count;

	if (!lake_store_list(store, files->arena, directory, &entries, &count))
		return;
	for (size_t i = 0; i < count; i++)
	{
		ArchiveFile file = {.is_log = true, .size = (int64_t) (entries[i].size & INT64_MAX)};
		const char *token;

		file.first = file.last = parse_number(entries[i].name, LOG_PREFIX, &token);
		if (file.first < 0 || entries[i].is_directory ||
			token[strspn(token, "_-0123456789")] != '\0')
			continue;
		file.modified_ms = entries[i].modified_ms;
		file.location = lake_printf(files->arena, "%s/%s", directory, entries[i].name);
		buffer_append(files, &file, sizeof file);
	}
}

/* Appends the files that a manifest lists.  sizes maps names to the directory's entries. */
static void
parse_manifest(LakeBuffer *files, LakeBytes text, const char *directory, const BytesMap *sizes)
{
	LakeBytes	value;
	JsonScan	scan;

	if (!json_scan_member(text, "files", &value) || json_scan_is_null(value))
		return;
	for (json_scan_begin(&scan, value); json_scan_next(&scan, &value);)
	{
		ArchiveFile file = {0};
		const LakeListEntry *entry;
		const char *name = "";
		const char *rest;

		if (json_scan_member(value, "fileName", &value) && value.len > 2)
			name = lake_strndup(files->arena, (const char *) value.data + 1, value.len - 2);
		file.first = parse_number(name, "", &rest);
		file.last = parse_number(rest, "_", &rest);
		if (file.first < 0 || file.last < 0)
			lake_throw(LAKE_ERROR_CORRUPT, "Hudi archive manifest has an invalid file name");
		entry = bytes_map_find(sizes, text_as_bytes(name));
		file.size = entry == NULL ? -1 : (int64_t) (entry->size & INT64_MAX);
		file.location = lake_printf(files->arena, "%s/%s", directory, name);
		buffer_append(files, &file, sizeof file);
	}
}

/* Returns false if the manifest was deleted after listing it. */
static bool
list_history(LakeBuffer *files, ObjectStore *store, const char *directory)
{
	LakeArena  *arena = files->arena;
	const char *manifest = NULL;
	int64_t		newest = -1;
	LakeErrorContext context;
	LakeListEntry *entries;
	InputFile  *file;
	BytesMap	sizes;
	size_t		count;

	if (!lake_store_list(store, arena, directory, &entries, &count))
		return true;
	bytes_map_init(&sizes, arena);
	for (size_t i = 0; i < count; i++)
	{
		const char *rest;
		int64_t		number = parse_number(entries[i].name, MANIFEST_PREFIX, &rest);

		if (entries[i].is_directory || entries[i].size == 0)
			continue;
		bytes_map_add(&sizes, text_as_bytes(entries[i].name), &entries[i]);
		if (number > newest && rest[0] == '\0')
		{
			newest = number;
			manifest = entries[i].name;
		}
	}
	if (manifest == NULL)
		return true;
	file = lake_file_find(store, arena, lake_printf(arena, "%s/%s", directory, manifest));
	if (file == NULL)
		return false;
	lake_context_push(&context, "reading Hudi archive manifest", file->location);
	parse_manifest(files, lake_file_read_all(file, arena, MAX_MANIFEST_BYTES), directory, &sizes);
	lake_context_pop(&context);
	return true;
}

/* A savepoint can delay the archival of a file's first instant, but not of its last. */
static int
compare_files(const void *left, const void *right)
{
	const ArchiveFile *a = left;
	const ArchiveFile *b = right;

	if (a->is_log != b->is_log)
		return a->is_log ? -1 : 1;
	if (a->last != b->last)
		return a->last < b->last ? -1 : 1;
	return strcmp(a->location, b->location);
}

/* Lists the files of both archives in order.  Returns false if the listing must be repeated. */
static bool
list_files(LakeArena *arena, ObjectStore *store, const char *location, const HudiConfig *config,
		   ArchiveFiles *files)
{
	bool		is_complete = true;
	LakeBuffer	items;

	buffer_init(&items, arena);
	list_logs(&items, store, lake_printf(arena, "%s/%s", location, config->archive_path));
	if (config->history_path != NULL)
		is_complete = list_history(&items, store,
								   lake_printf(arena, "%s/%s", location, config->history_path));
	*files = (ArchiveFiles) {items.len / sizeof(ArchiveFile), (ArchiveFile *) (void *) items.data};
	lake_sort(files->items, files->count, sizeof(ArchiveFile), compare_files);
	return is_complete;
}

/* ---- comparing with an earlier listing ---- */

static const ArchiveFile *
find_file(const ArchiveFiles *files, const ArchiveFile *file)
{
	return files->count == 0 ? NULL :
		bsearch(file, files->items, files->count, sizeof *file, compare_files);
}

static bool
is_same_file(const ArchiveFile *a, const ArchiveFile *b)
{
	return compare_files(a, b) == 0 && a->size == b->size && a->modified_ms == b->modified_ms;
}

/* Might the archive still have all that was replayed?  LSM files may have been merged. */
static bool
is_continued(const ArchiveFiles *before, const ArchiveFiles *now)
{
	for (size_t i = 0; i < before->count; i++)
	{
		const ArchiveFile *old = &before->items[i];
		const ArchiveFile *file = find_file(now, old);

		if (file == NULL ? old->is_log || old->size < 0 : !is_same_file(file, old))
			return false;
	}
	return true;
}

static bool
is_unchanged(const ArchiveFiles *before, const ArchiveFiles *now)
{
	for (size_t i = 0; i < now->count && i < before->count; i++)
	{
		if (!is_same_file(&before->items[i], &now->items[i]))
			return false;
	}
	return before->count == now->count;
}

/* Were LSM files deleted, or replaced by those of another table, rather than merged? */
static bool
has_stale_actions(const Archive *archive)
{
	size_t		count = 0;

	for (size_t i = 0; i < archive->files.count; i++)
		count += archive->files.items[i].action_count;
	return hudi_replay_count_history(archive->replay) > count;
}

/* ---- replaying ---- */

/* Returns false if the file is missing. */
static bool
read_file(HudiArchiveReader *reader, ObjectStore *store, ArchiveFile *file)
{
	LakeArena  *arena = lake_arena_create(reader->arena, "Hudi archive file");
	InputFile  *input = file->size < 0 ? NULL : lake_file_find(store, arena, file->location);
	LakeErrorContext context;

	lake_context_push(&context, "reading Hudi archive file", file->location);
	if (input != NULL && file->is_log)
		hudi_archive_read_log(reader, arena, input);
	else if (input != NULL)
		file->action_count = hudi_archive_read_parquet(reader, arena, input);
	lake_context_pop(&context);
	lake_arena_destroy(arena);
	return input != NULL;
}

/* Replays the files that the earlier listing did not have.  Returns false if one is missing. */
static bool
read_new_files(LakeArena *arena, ObjectStore *store, Archive *archive, const ArchiveFiles *before)
{
	HudiArchiveReader reader = {.arena = lake_arena_create(arena, "Hudi archive reader"),
	.replay = archive->replay};
	const ArchiveFiles *files = &archive->files;
	FileWindow *window = files->count == 0 ? NULL :
		file_window_create(reader.arena, store, files->items[0].location);
	bool		is_complete = true;

	for (size_t i = 0; i < files->count; i++)
	{
		if (files->items[i].size >= 0 && find_file(before, &files->items[i]) == NULL)
			file_window_add(window, files->items[i].location, LAKE_SIZE_UNKNOWN);
	}
	for (size_t i = 0; i < files->count; i++)
	{
		ArchiveFile *file = &files->items[i];
		const ArchiveFile *old = find_file(before, file);

		if (old != NULL)
		{
			file->action_count = old->action_count;
			continue;
		}
		file_window_advance(window, file->location);
		if (!read_file(&reader, store, file))
		{
			file->size = -1;
			is_complete = false;
		}
	}
	lake_arena_destroy(reader.arena);
	return is_complete;
}

/* Returns an archive in arena with a copy of files, and the commits of previous, if any. */
static Archive *
create_archive(LakeArena *arena, const ArchiveFiles *files, const Archive *previous)
{
	Archive    *archive = lake_alloc(arena, sizeof *archive);

	archive->replay = hudi_replay_create(arena, previous == NULL ? NULL : previous->replay);
	archive->files = (ArchiveFiles) {files->count, lake_alloc_array(arena, files->count + 1,
																	sizeof(ArchiveFile))};
	for (size_t i = 0; i < files->count; i++)
	{
		archive->files.items[i] = files->items[i];
		archive->files.items[i].location = lake_strdup(arena, files->items[i].location);
	}
	return archive;
}

const HudiReplay *
hudi_archive_read(LakeArena *holder, ObjectStore *store, const char *location,
				  const HudiConfig *config)
{
	static const ArchiveFiles no_files = {0};
	LakeFileStatus key = {.path = location,
	.version = lake_store_identify(store, holder, location)};
	const Archive *archive = NULL;
	bool		is_complete = false;

	key.version += (uint64_t) config->version;
	if (store->cache != NULL)
		archive = cache_find(store->cache, holder, cache_kind, key.path, key.version);
	for (int attempt = 0; attempt < MAX_ATTEMPTS && !is_complete; attempt++)
	{
		ArchiveFiles files;
		LakeArena  *entry;
		Archive    *next;

		is_complete = list_files(holder, store, location, config, &files);
		if (!is_complete)
			continue;
		if (archive != NULL && is_unchanged(&archive->files, &files))
			break;
		if (files.count == 0)
			return hudi_replay_create(holder, NULL);
		if (archive != NULL && !is_continued(&archive->files, &files))
			archive = NULL;
		entry = lake_arena_create(holder, "Hudi archive");
		next = create_archive(entry, &files, archive);
		is_complete = read_new_files(holder, store, next,
									 archive == NULL ? &no_files : &archive->files);
		if (archive != NULL && has_stale_actions(next))
		{
			lake_arena_reset(entry);
			next = create_archive(entry, &files, NULL);
			is_complete = read_new_files(holder, store, next, &no_files);
		}
		lake_file_cache_insert(store, holder, cache_kind, &key, entry, next);
		archive = next;
	}
	if (!is_complete)
		lake_throw_hint(LAKE_ERROR_MISSING, "Retry the query.",
						"archived timeline of Hudi table \"%s\" changed repeatedly while it was read",
						location);
	return archive->replay;
}
