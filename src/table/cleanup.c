/*
 * Sets of table directories, and wrappers for the cleanup operations.
 */
#include <string.h>

#include "io/location.h"
#include "table/cleanup.h"

void
directories_add(LakeArena *arena, TableDirectories *directories,
				const char *location)
{
	const char *path;
	size_t		len;

	if (location == NULL)
		return;
	path = location_path(arena, location);
	len = strlen(path);
	while (len > 0 && path[len - 1] == '/')
		len--;
	/* No table can own the root directory. */
	if (len == 0)
		return;
	if (directories->count == TABLE_MAX_DIRECTORIES)
		lake_throw(LAKE_ERROR_LIMIT, "table has more than %d directories",
				   TABLE_MAX_DIRECTORIES);
	directories->locations[directories->count++] = location;
}

const TableDirectories *
table_directories(LakeArena *arena, const LakeTable *table)
{
	return table->format->cleanup->directories(arena, table);
}

size_t
table_visit_files(LakeArena *arena, ObjectStore *store, const LakeTable *table,
				  VisitScope scope, FileVisitor visitor, void *arg)
{
	const CleanupOps *cleanup = table->format->cleanup;

	format_require(table->format, cleanup->visit_files != NULL,
				   "listing all files of a table");
	return cleanup->visit_files(arena, store, table, scope, visitor, arg);
}

MetadataListing
format_list_metadata(const TableFormat *format, LakeArena *arena, ObjectStore *store,
					 const char *directory)
{
	MetadataListing listing = {0};

	if (format->cleanup->list_metadata != NULL)
		listing.files = format->cleanup->list_metadata(arena, store, directory, &listing.count);
	return listing;
}

static const TableDirectories *
no_directories(LakeArena *arena, const LakeTable *table)
{
	(void) table;
	return lake_alloc(arena, sizeof(TableDirectories));
}

static bool
never_allows_deletion(const LakeTable *table)
{
	(void) table;
	return false;
}

const CleanupOps cleanup_read_only = {
	.metadata_subdirectory = "",
	.directories = no_directories,
	.allows_deletion = never_allows_deletion
};
