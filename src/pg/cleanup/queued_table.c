/*
 * Finding the table that a queued file belongs to.
 *
 * Its name can come from three places.  The recorded directories follow our own renames.  Only the
 * queue knows the name of a purged table, which may have been registered again.  And only the
 * catalog knows a name that another engine has given.
 */
#include "postgres.h"

#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/other_tables.h"
#include "pg/cleanup/queued_table.h"
#include "pg/relation/access.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/* A catalog entry that may be the queued table */
typedef struct Candidate
{
	Catalog    *catalog;
	LakeTableOptions *options;	/* has its name */
	const LakeTable *version;	/* NULL unless it is the queued table */
} Candidate;

/* Loads the current version of a candidate, and returns whether it is the queued table. */
static bool
load_version(const CleanupTable *queued, Candidate *candidate)
{
	Catalog    *catalog = candidate->catalog;
	const char *queued_uuid = queued->uuid == NULL ? "" : queued->uuid;
	const LakeTable *version;
	TableHandle handle;

	/*
	 * Opening a table confines the store.  Lift any limit of an earlier
	 * candidate now, and that of this one below if it is another table.
	 */
	catalog->store->limit = NULL;
	candidate->version = NULL;
	if (!catalog->ops->load_table(catalog, lake_current_arena(), options_ident(candidate->options),
								  NULL, &handle))
		return false;
	version = metadata_cache_open(catalog->store, &handle, CurrentMemoryContext);
	if (pg_strcasecmp(version->uuid == NULL ? "" : version->uuid, queued_uuid) == 0)
		candidate->version = version;
	else
		catalog->store->limit = NULL;
	return candidate->version != NULL;
}

/* Is this directory the one that the queue has for the table's metadata? */
static bool
is_queued_directory(const CleanupTable *queued, const char *directory)
{
	return strcmp(cleanup_table_path(queued, directory),
				  cleanup_table_path(queued, queued->metadata_directory)) == 0;
}

/* Loads a hosted entry.  If it is the queued table, makes it the candidate and returns true. */
static bool
try_entry(const CleanupTable *queued, const HostedEntry *entry, Candidate *candidate)
{
	LakeServerOptions *server = palloc(sizeof *server);
	Candidate	other = {.options = palloc(sizeof *other.options)};

	*server = *queued->server;
	server->catalog_name = entry->catalog_name;
	other.catalog = registry_catalog(server, NULL, candidate->catalog->store);
	*other.options = *candidate->options;
	other.options->name_space = entry->ident.name_space;
	other.options->table = entry->ident.name;
	if (load_version(queued, &other))
		*candidate = other;
	return other.version != NULL;
}

/*
 * Looks for a hosted table under any name and in any catalog, given the candidate with its last
 * known name.  Copies have the same UUID, so an entry in the queued metadata directory comes first,
 * and those that are merely below the table's directories come last.
 */
static void
search_hosted(const CleanupTable *queued, HostedEntries *entries, Candidate *candidate)
{
	List	   *found;
	bool		is_found = false;

	if (candidate->version != NULL &&
		is_queued_directory(queued, location_parent(lake_current_arena(),
													candidate->version->metadata_location)))
		return;
	found = hosted_entries_find(entries, queued);
	foreach_ptr(const HostedEntry, entry, found)
	{
		if (!is_queued_directory(queued, entry->directory))
			continue;

		/* Of two entries, each could need files that the other does not. */
		if (is_found || !try_entry(queued, entry, candidate))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_IN_USE),
					errmsg("the directory is in use by lake table \"%s.%s\"",
						   name_from_lake(entry->ident.name_space),
						   name_from_lake(entry->ident.name)));
		is_found = true;
	}
	for (int i = 0; candidate->version == NULL && i < list_length(found); i++)
		(void) try_entry(queued, list_nth(found, i), candidate);
}

/*
 * Describes a file's table from the queue's row alone, so without a name or a version.  The row's
 * directory is the first of the result's directories.
 */
static CleanupTable *
describe_row(const QueuedFile *file, const LakeServerOptions *server, ObjectStore *store)
{
	LakeArena  *arena = lake_current_arena();
	Catalog    *catalog = registry_open_server(server->oid, store);
	CleanupTable *queued = cleanup_table_make(server, NULL, catalog, NULL);
	char	   *metadata_directory = lake_store_real_path(store, arena, file->metadata_directory);

	queued->uuid = file->uuid[0] == '\0' ? NULL : file->uuid;
	queued->metadata_directory = cleanup_table_location(queued, file->metadata_directory);
	queued->directories = list_make1(lake_store_real_path(store, arena, file->directory));
	if (cleanup_table_find(queued, metadata_directory) == NULL)
		queued->directories = lappend(queued->directories, metadata_directory);
	return queued;
}

CleanupTable *
queued_table_find(const QueuedFile *file, const LakeServerOptions *server, ObjectStore *store,
				  HostedEntries *entries)
{
	CleanupTable *queued = describe_row(file, server, store);
	LakeTableOptions *options = other_tables_identify(queued, file->ident);
	Candidate	candidate = {.catalog = queued->catalog, .options = options};
	CleanupTable *table;

	if (options->table[0] == '\0')
		return queued;
	queued->options = options;

	/*
	 * Another role's path_map must not divert the caller's own credentials.
	 */
	if (options->path_map != NULL &&
		access_diverting_option(server, options, server->owner) == NULL)
		candidate.catalog = registry_catalog(server, NULL, lake_store_create(server, options));
	(void) load_version(queued, &candidate);
	if (catalog_has(candidate.catalog, CATALOG_JOINS_TRANSACTION))
		search_hosted(queued, entries, &candidate);
	if (candidate.version == NULL)
		return queued;
	table = cleanup_table_make(server, candidate.options, candidate.catalog, candidate.version);

	/* A table that has moved can still use the files in its former directory. */
	if (cleanup_table_find(table, linitial(queued->directories)) == NULL)
	{
		table->directories = queued->directories;
		table->metadata_directory = queued->metadata_directory;
	}
	return table;
}
