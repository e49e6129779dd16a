/*
 * Listing plain Parquet files, without those that a commit log excludes.
 *
 * Some writers leave the output of failed tasks and overwritten jobs in place, and
 * rely on the reader to skip it.  Their logs show in the listing that finds the files,
 * so an ordinary directory costs no further request.
 *
 * Spark's streaming file sink writes "_spark_metadata/N" for batch N, or "N.compact"
 * for all batches up to N.  After the line "v1", each line is a JSON object with the
 * path of a file.  That path need not be ours, but file names contain a UUID.
 *
 * Databricks writes "_started_ID" in each directory that a job writes to, and then
 * "_committed_ID" with the arrays "added" and "removed".  The job's files have
 * "-tid-ID-" in their names.  Both markers are eventually deleted.
 */
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/json.h"
#include "base/text.h"
#include "io/file.h"
#include "io/location.h"
#include "plain_files/committed_files.h"
#include "runtime/array.h"

#define STARTED			"_started_"
#define COMMITTED		"_committed_"
#define JOB_ID			"-tid-"
#define MAX_LOG_SIZE	((size_t) 1 << 29)

/* What the logs and markers of one directory say */
typedef struct DirectoryLog
{
	const char *directory;
	const char *format;			/* of the table in this directory, or NULL */
	bool		has_metadata;	/* a subdirectory that may be Iceberg's */
	bool		is_sink;
	bool		is_loaded;		/* have the logs been read? */
	LAKE_ARRAY(const char *) commits;	/* names of the commit markers */
	BytesMap	jobs;			/* IDs that have a marker */
	BytesMap	added;			/* file names */
	BytesMap	removed;
} DirectoryLog;

typedef struct LogSearch
{
	LakeArena  *arena;
	ObjectStore *store;
	bool		has_listed;
	BytesMap	logs;			/* DirectoryLogs by directory */
} LogSearch;

/* Returns the rest of a name that has the prefix, or else NULL. */
static const char *
after_prefix(const char *name, const char *prefix)
{
	return strncmp(name, prefix, strlen(prefix)) == 0 ? name + strlen(prefix) : NULL;
}

static void
add_name(LakeArena *arena, BytesMap *set, LakeBytes name)
{
	if (bytes_map_find(set, name) != NULL)
		return;
	name = bytes_copy(arena, name);
	bytes_map_add(set, name, set);
}

/* ---- finding the logs ---- */

static DirectoryLog *
get_log(LogSearch *search, const char *directory)
{
	DirectoryLog *log = bytes_map_find(&search->logs, text_as_bytes(directory));

	if (log != NULL)
		return log;
	log = lake_alloc(search->arena, sizeof *log);
	log->directory = lake_strdup(search->arena, directory);
	lake_array_init(&log->commits, search->arena);
	bytes_map_init(&log->jobs, search->arena);
	bytes_map_init(&log->added, search->arena);
	bytes_map_init(&log->removed, search->arena);
	bytes_map_add(&search->logs, text_as_bytes(log->directory), log);
	return log;
}

/* EntryObserver */
static void
observe_entry(void *arg, const char *directory, const LakeListEntry *entry)
{
	LogSearch  *search = arg;
	const char *name = entry->name;
	const char *job;

	search->has_listed = true;
	if (entry->is_directory)
	{
		if (strcmp(name, SINK_LOG) == 0)
			get_log(search, directory)->is_sink = true;
		if (strcmp(name, "metadata") == 0)
			get_log(search, directory)->has_metadata = true;
		for (int i = 0; i < OTHER_FORMATS; i++)
		{
			if (strcmp(name, other_formats[i].mark) == 0)
				get_log(search, directory)->format = other_formats[i].name;
		}
	}
	else if (after_prefix(name, ".hoodie_partition_metadata") != NULL)
		get_log(search, directory)->format = "Hudi";
	else if ((job = after_prefix(name, STARTED)) != NULL ||
			 (job = after_prefix(name, COMMITTED)) != NULL)
	{
		DirectoryLog *log = get_log(search, directory);

		add_name(search->arena, &log->jobs, text_as_bytes(job));

		/* An empty marker is still being written. */
		if (after_prefix(name, COMMITTED) != NULL && entry->size > 0)
		{
			name = lake_strdup(search->arena, name);
			lake_array_append(&log->commits, name);
		}
	}
}

typedef struct OuterListing
{
	LogSearch  *search;
	const char *directory;
	const char *prefix;
} OuterListing;

static void
list_outer_directory(LakeArena *arena, void *arg)
{
	const OuterListing *listing = arg;
	LakeListEntry *entries;
	size_t		count;

	if (!lake_store_list_matching(listing->search->store, arena, listing->directory,
								  listing->prefix, NULL,
								  &entries, &count))
		return;
	for (size_t i = 0; i < count; i++)
		observe_entry(listing->search, listing->directory, &entries[i]);
}

/* Looks for logs above the pattern's root, unless access is limited to that. */
static void
observe_outer_directory(LogSearch *search, const char *directory, const char *prefix)
{
	OuterListing listing = {search, directory, prefix};
	LakeCaughtError error;

	if (directory[0] == '\0' || lake_run_guarded(list_outer_directory, &listing, &error))
		return;
	lake_check_interrupts();
	if (error.code != LAKE_ERROR_DENIED && error.code != LAKE_ERROR_FORBIDDEN)
		lake_throw(error.code, "%s", error.message);
}

/* The root may be a partition, or the data directory of an Iceberg table. */
static void
search_above(LogSearch *search, const char *root)
{
	const char *directory = root;

	while (strchr(location_name(directory), '=') != NULL)
		directory = location_parent(search->arena, directory);
	if (directory != root)
		observe_outer_directory(search, directory, "_");
	if (strcmp(location_name(directory), "data") == 0 &&
		strlen(location_path(search->arena, directory)) > 1)
		observe_outer_directory(search, location_parent(search->arena, directory), "metadata");
}

/* ---- reading them ---- */

typedef void (*LogParser) (LakeArena *arena, LakeArena *scratch, DirectoryLog *log, LakeBytes text);

static void
parse_batch(LakeArena *arena, LakeArena *scratch, DirectoryLog *log, LakeBytes text)
{
	const uint8_t *end = text.data + text.len;

	if (text.len < 2 || memcmp(text.data, "v1", 2) != 0 || (text.len > 2 && text.data[2] != '\n'))
		lake_throw(LAKE_ERROR_UNSUPPORTED, "log of Spark's file sink does not have version 1");
	for (const uint8_t *line = text.data + 2; end - line > 1;)
	{
		const uint8_t *next = memchr(line + 1, '\n', (size_t) (end - line - 1));
		LakeJson   *entry;
		const char *name;

		next = next == NULL ? end : next;
		lake_check_interrupts();
		lake_arena_reset(scratch);
		entry = json_parse(scratch, (LakeBytes) {line, (size_t) (next - line)}, "log entry");
		name = text_percent_decode(scratch, location_name(json_get_string(entry, "path")));
		add_name(arena, strcmp(json_get_string(entry, "action"), "delete") == 0 ? &log->removed :
				 &log->added,
				 text_as_bytes(name));
		line = next;
	}
}

static void
add_names(LakeArena *arena, BytesMap *set, LakeJson *array)
{
	size_t		count = array == NULL ? 0 : json_array_count(array, "list of files");

	for (size_t i = 0; i < count; i++)
	{
		lake_check_interrupts();
		add_name(arena, set, json_string(json_array_at(array, i), "file name"));
	}
}

static void
parse_commit(LakeArena *arena, LakeArena *scratch, DirectoryLog *log, LakeBytes text)
{
	LakeJson   *commit = json_parse(scratch, text, "commit marker");

	add_names(arena, &log->added, json_find(commit, "added"));
	add_names(arena, &log->removed, json_find(commit, "removed"));
}

static void
read_log_file(LogSearch *search, DirectoryLog *log, const char *name, LogParser parse)
{
	LakeArena  *arena = lake_arena_create(search->arena, "lake commit log");
	const char *location = location_join(arena, log->directory, name);
	LakeErrorContext context;

	lake_context_push(&context, "reading commit log", location);
	parse(search->arena, lake_arena_create(arena, "lake log entry"), log,
		  lake_file_read_all(lake_file_open(search->store, arena, location, "commit log"), arena,
							 MAX_LOG_SIZE));
	lake_context_pop(&context);
	lake_arena_destroy(arena);
}

/* Returns the number of the batch with this file name, or -1. */
static long long
batch_number(const char *name, bool *is_compact)
{
	size_t		digits = strspn(name, "0123456789");

	*is_compact = strcmp(name + digits, ".compact") == 0;
	return digits > 0 && digits < 19 && (*is_compact || name[digits] == '\0') ? atoll(name) : -1;
}

/* Reads the last compact file and the batches after it, of which none may be missing. */
static void
read_sink_log(LogSearch *search, DirectoryLog *log)
{
	LakeArena  *arena = search->arena;
	long long	compact = -1;
	long long	last = -1;
	LakeListEntry *entries;
	size_t		count;

	if (!lake_store_list(search->store, arena, location_join(arena, log->directory, SINK_LOG),
						 &entries, &count))
		count = 0;
	for (size_t i = 0; i < count; i++)
	{
		bool		is_compact;
		long long	batch = batch_number(entries[i].name, &is_compact);

		last = batch > last ? batch : last;
		compact = is_compact && batch > compact ? batch : compact;
	}
	for (long long batch = compact < 0 ? 0 : compact; batch <= last; batch++)
		read_log_file(search, log, lake_printf(arena, SINK_LOG "/%lld%s",
											   batch, batch == compact ? ".compact" : ""),
					  parse_batch);
}

static void
load_log(LogSearch *search, DirectoryLog *log)
{
	const char *const *commits = log->commits.items;

	log->is_loaded = true;
	if (log->is_sink)
		read_sink_log(search, log);
	for (size_t i = 0; i < log->commits.count; i++)
		read_log_file(search, log, commits[i], parse_commit);
	if (log->has_metadata && log->format == NULL)
	{
		const TableRoot *root = table_root_at(search->arena, search->store,
											  lake_store_canonical(search->store, search->arena,
																   log->directory), NULL, NULL);

		log->format = root == NULL ? NULL : root->format;
	}
}

/* ---- applying them ---- */

/* Does a log exclude the file with this name in its directory, or else below it? */
static bool
excludes(const DirectoryLog *log, const char *name, bool is_below)
{
	const char *job = strstr(name, JOB_ID);
	bool		is_logged = log->is_sink;

	if (is_below && !log->is_sink)
		return false;
	if (job != NULL)
	{
		job += strlen(JOB_ID);
		is_logged |= bytes_map_find(&log->jobs,
									(LakeBytes) {(const uint8_t *) job, strcspn(job, "-")}) != NULL;
	}
	return bytes_map_find(&log->removed, text_as_bytes(name)) != NULL ||
		(is_logged && bytes_map_find(&log->added, text_as_bytes(name)) == NULL);
}

/* Consults the logs of all directories above a file.  Sets *table if one is a table's. */
static bool
is_committed(LogSearch *search, const char *location, TableRoot *table)
{
	const char *name = location_name(location);

	for (const char *slash = strchr(location, '/'); slash != NULL; slash = strchr(slash + 1, '/'))
	{
		DirectoryLog *log = bytes_map_find(&search->logs,
										   (LakeBytes) {(const uint8_t *) location,
														(size_t) (slash - location)});

		if (log == NULL)
			continue;
		if (!log->is_loaded)
			load_log(search, log);
		if (log->format != NULL)
		{
			/* A converted table no longer maintains the other logs. */
			*table = (TableRoot) {log->directory, log->format};
			return true;
		}
		if (excludes(log, name, slash + 1 != name))
			return false;
	}
	return true;
}

FileList
committed_files_list(LakeArena *arena, ObjectStore *store, const char *pattern, bool keeps_empty,
					 TableRoot *table)
{
	LogSearch	search = {.arena = arena, .store = store};
	TableRoot	found = {0};
	FileList	list;
	int			kept = 0;

	bytes_map_init(&search.logs, arena);
	list = file_pattern_list(arena, store, pattern, keeps_empty, observe_entry, &search);
	if (search.has_listed && list.count > 0)
		search_above(&search, file_pattern_root(arena, pattern));
	for (int i = 0; i < list.count; i++)
	{
		lake_check_interrupts();
		if (search.logs.count == 0 || is_committed(&search, list.files[i].location, &found))
			list.files[kept++] = list.files[i];
	}
	list.count = kept;
	if (table != NULL)
		*table = found;
	return list;
}
