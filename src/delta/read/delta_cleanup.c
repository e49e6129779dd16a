/*
 * The files that belong to a Delta table.
 *
 * We never delete them; that is left to VACUUM in other engines.  They are reported
 * so that the cleanup of other tables spares them, which matters for a shallow
 * clone or a converted table, whose files are in another table's directory.
 */
#include "base/text.h"
#include "delta/log/checkpoint_reader.h"
#include "delta/read/delta_cleanup.h"
#include "delta/read/delta_table.h"
#include "io/backend.h"
#include "io/location.h"

typedef struct FileReporter
{
	ActionVisitor base;
	const char *location;
	BytesPool	pool;
	BytesMap	reported;
	FileVisitor visitor;
	void	   *arg;
} FileReporter;

static void
report_once(FileReporter *reporter, TableFileKind kind, const char *location)
{
	if (bytes_map_find(&reporter->reported, text_as_bytes(location)) != NULL)
		return;
	bytes_map_add(&reporter->reported, bytes_pool_copy(&reporter->pool, text_as_bytes(location)),
				  reporter);
	reporter->visitor(reporter->arg, kind, location, -1);
}

static void
report_action(ActionVisitor *visitor, LakeArena *scratch, const DeltaAction *action)
{
	FileReporter *reporter = (FileReporter *) visitor;
	const DeleteFile *vector = action->vector.data == NULL ? NULL :
		vector_descriptor_parse(scratch, reporter->location, action->vector);

	report_once(reporter, TABLE_FILE_DATA,
				action_location(scratch, reporter->location, action->uri));
	if (vector != NULL && vector->inline_blob == NULL)
		report_once(reporter, TABLE_FILE_DELETES, vector->path);
}

/* Does a checkpoint have files that no retained commit or earlier checkpoint adds? */
static bool
starts_history(const LogListing *listing, size_t index)
{
	int64_t		first = index == 0 ? 0 : listing->checkpoints[index - 1].version + 1;
	int64_t		last = listing->checkpoints[index].version;
	const LogCommit *from = log_find_commit(listing, first);
	const LogCommit *to = log_find_commit(listing, last);

	return from == NULL || to == NULL || to - from != last - first;
}

static size_t
visit_files(LakeArena *parent, ObjectStore *store, const LakeTable *table, VisitScope scope,
			FileVisitor visitor, void *arg)
{
	LakeArena  *arena = lake_arena_create(parent, "files of a Delta table");
	LogListing	listing = log_list_all(arena, store, table->location);
	FileReporter reporter = {
		.base = {scope == VISIT_ALL ? FILE_ACTIONS : ACTION_BIT(ACTION_ADD), report_action},
		.location = table->location, .visitor = visitor, .arg = arg
	};
	size_t		missing = 0;

	bytes_pool_init(&reporter.pool, arena);
	bytes_map_init(&reporter.reported, arena);
	for (size_t i = 0; i < listing.checkpoint_count; i++)
	{
		for (int j = 0; j < listing.checkpoints[i].part_count; j++)
			visitor(arg, TABLE_FILE_MANIFEST, listing.checkpoints[i].parts[j], -1);
		if (scope != VISIT_METADATA && starts_history(&listing, i))
			checkpoint_read(arena, store, table->location, &listing.checkpoints[i], &reporter.base);
	}
	for (size_t i = 0; i < listing.commit_count; i++)
	{
		const char *location = log_commit_location(arena, table->location,
												   listing.commits[i].version);

		visitor(arg, TABLE_FILE_METADATA, location, -1);
		missing += scope != VISIT_METADATA && !actions_read(arena, store, location, &reporter.base);
	}
	lake_arena_destroy(arena);
	return missing;
}

static const TableDirectories *
list_directories(LakeArena *arena, const LakeTable *table)
{
	TableDirectories *directories = lake_alloc(arena, sizeof *directories);

	directories->metadata = location_join(arena, table->location, DELTA_LOG_DIRECTORY);
	directories_add(arena, directories, table->location);
	return directories;
}

static bool
allows_deletion(const LakeTable *table)
{
	(void) table;
	return false;
}

/* The log does not tell which removed files VACUUM has deleted, so history_bytes is unknown. */
static StorageUsage
storage_usage(LakeArena *arena, ObjectStore *store, const LakeTable *table,
			  const LakeSnapshot *snapshot)
{
	StorageUsage usage = {.history_bytes = UINT64_MAX};
	LakeListEntry *entries;
	size_t		count;

	(void) snapshot;
	if (!lake_store_list_after(store, arena, list_directories(arena, table)->metadata, NULL,
							   &entries, &count))
		return usage;
	for (size_t i = 0; i < count; i++)
		usage.metadata_bytes += entries[i].is_directory ? 0 : entries[i].size;
	return usage;
}

const CleanupOps delta_cleanup_ops = {
	.metadata_subdirectory = DELTA_LOG_DIRECTORY,
	.directories = list_directories,
	.allows_deletion = allows_deletion,
	.visit_files = visit_files,
	.storage_usage = storage_usage
};
