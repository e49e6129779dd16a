/*
 * Recording the directories of a foreign table or server that has been created or altered.
 *
 * From then on, the cleanup of other tables leaves those directories alone.
 */
#include "postgres.h"

#include "foreign/fdwapi.h"

#include "io/file_pattern.h"
#include "io/location.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/recorded_directories.h"
#include "pg/ddl/ddl_directories.h"
#include "pg/relation/access.h"
#include "pg/relation/managed_record.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* How long CREATE SERVER waits for the network */
#define RECORDING_WAIT_MS 5000

typedef struct Mapping
{
	Oid			relid;
	const LakeTable *version;
	bool		has_version;	/* can it be loaded?  Not during a restore. */
	LakeServerOptions server;
	LakeTableOptions options;
	Catalog    *catalog;
} Mapping;

/*
 * Records the path in the options, without reading it.  An Iceberg table that is addressed by its
 * location follows the newest version, so it needs no file that the directory's owner would delete.
 */
static void
record_read_path(const Mapping *mapping)
{
	const LakeServerOptions *server = &mapping->server;
	const LakeTableOptions *options = &mapping->options;
	ObjectStore *store = mapping->catalog->store;
	const char *path = NULL;

	/*
	 * Taken for a pattern, a table named "a*" would stop the cleanup of its
	 * whole schema.
	 */
	if (catalog_has(mapping->catalog, CATALOG_IS_TABLE_LOG))
		path = location_normalize(lake_current_arena(), options->location);
	else if (options_path(options) != NULL &&
			 (options->format == NULL || strcmp(options->format, lake_format()->name) != 0))
		path = file_pattern_root(lake_current_arena(), options_path(options));
	if (path != NULL)
		directories_add_path(cleanup_table_make(server, options, mapping->catalog, NULL),
							 lake_store_canonical(store, lake_current_arena(), path),
							 DIRECTORY_READ);
}

/* lake_try callback: checks the options, and records what they tell. */
static void
record_options(void *arg)
{
	Mapping    *mapping = arg;
	LakeServerOptions *server = &mapping->server;
	LakeTableOptions *options = &mapping->options;
	ObjectStore *store;

	options_get_server(GetForeignServerIdByRelId(mapping->relid), server);
	if (options->location == NULL || !managed_is_bound(options))
		(void) lake_server_store(server->oid, relation_owner(mapping->relid));
	access_check_location(server, options, relation_owner(mapping->relid));
	access_check_table(server, options, relation_owner(mapping->relid));
	store = lake_store_create(server, options);
	access_check_store(server, store);
	mapping->catalog = registry_catalog(server, options, store);
	record_read_path(mapping);
	if (options->location != NULL && mapping->has_version && managed_is_recorded(options))
		confine_path_table(cleanup_table_make(server, options, mapping->catalog, NULL));
}

/*
 * lake_try callback: records the directories that only the lake table can
 * tell.  A table that is its own catalog has none, but managing it again
 * undoes DROP TABLE, as registering does for others.
 */
static void
record_version(void *arg)
{
	Mapping    *mapping = arg;
	Catalog    *catalog = mapping->catalog;
	const LakeTable *version = mapping->version;
	TableHandle handle;
	CleanupTable *table;

	if (version == NULL)
	{
		if (!catalog->ops->load_table(catalog, lake_current_arena(),
									  options_ident(&mapping->options), NULL, &handle))
			return;
		version = metadata_cache_open(catalog->store, &handle, CurrentMemoryContext);
	}
	table = cleanup_table_make(&mapping->server, &mapping->options, catalog, version);
	if (mapping->options.location == NULL)
		directories_map(table);
	else
		deletion_queue_recover(table);
}

void
directories_record_mapping(Oid relid, const LakeTable *version, bool may_load)
{
	bool		has_version = version != NULL || may_load;
	Mapping		mapping = {relid, version, has_version};
	ErrorData  *error = NULL;

	options_get_table(relid, &mapping.options);
	if (has_version || options_path(&mapping.options) != NULL)
		error = lake_try(record_options, &mapping);
	if (error == NULL && has_version &&
		(mapping.options.location == NULL || managed_is_recorded(&mapping.options)))
		(void) lake_try(record_version, &mapping);
}

/* lake_try callback */
static void
record_imported(void *arg)
{
	Mapping    *mapping = arg;
	const LakeServerOptions *server = &mapping->server;
	const LakeTableOptions *options = &mapping->options;

	mapping->catalog = registry_catalog(server, options, lake_store_create(server, options));
	if (options_path(options) != NULL)
		record_read_path(mapping);
	else
		record_version(mapping);
}

void
directories_record_import(Oid server, const LakeTableOptions *options, const LakeTable *version)
{
	Mapping		mapping = {.version = version, .options = *options};

	options_get_server(server, &mapping.server);
	(void) lake_try(record_imported, &mapping);
}

/* Has any existing server recorded a directory for this entry? */
static bool
is_recorded(const LakeServerOptions *server, TableIdent ident, const char *directory)
{
	LakeServerOptions other;

	foreach_ptr(const DirectoryRow, row, directory_rows_overlapping(directory))
	{
		if (row->is_visible && strcmp(row->ident.name_space, ident.name_space) == 0 &&
			strcmp(row->ident.name, ident.name) == 0 && directory_server(row, &other) &&
			servers_share_catalog(server, &other))
			return true;
	}
	return false;
}

/* lake_try callback */
static void
record_entries(void *arg)
{
	const LakeServerOptions *server = arg;
	Catalog    *catalog = registry_catalog(server, NULL,
										   lake_server_store(server->oid, server->owner));
	CatalogEntry *entries;
	size_t		count = 0;

	if (catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
		(void) catalog->ops->list_tables(catalog, lake_current_arena(), NULL, true, &entries,
										 &count);
	for (size_t i = 0; i < count; i++)
	{
		LakeTableOptions options = {entries[i].ident.name_space, entries[i].ident.name};
		CleanupTable *table = cleanup_table_make(server, &options, catalog, NULL);
		const char *directory;

		if (entries[i].location == NULL)
			continue;
		directory = cleanup_table_path(table,
									   location_parent(lake_current_arena(), entries[i].location));
		if (!is_recorded(server, entries[i].ident, directory))
			directories_add_path(table, directory, DIRECTORY_BORROWED);
	}
}

void
directories_record_entries(Oid server_oid)
{
	LakeServerOptions server;

	options_get_server(server_oid, &server);
	server.user = server.owner;
	(void) lake_try_briefly(record_entries, &server, RECORDING_WAIT_MS);
}
