/*
 * The Catalog implementation for a warehouse directory (Iceberg specification,
 * "File System Tables").
 *
 * A table that is dropped and recreated reuses the names of its metadata
 * files, so the base of a commit carries the file's identity as its token.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogs/file_catalog.h"
#include "catalogs/file_catalog_ops.h"
#include "catalogs/file_commit.h"
#include "catalogs/metadata_file.h"
#include "iceberg/iceberg_format.h"
#include "io/location.h"
#include "table/format.h"
#include "table/handle.h"

typedef struct FileCatalog
{
	Catalog		base;
	const char *warehouse;
} FileCatalog;

static const char *
warehouse_of(const Catalog *catalog)
{
	return ((const FileCatalog *) catalog)->warehouse;
}

static const char *
table_directory(LakeArena *arena, const char *metadata_location)
{
	return location_parent(arena, location_parent(arena, metadata_location));
}

static TableHandle
handle_of_version(LakeArena *arena, const FileVersion *version)
{
	TableHandle handle = {.format = &iceberg_format, .location = version->location};

	handle.token = lake_printf(arena, "%llx", (unsigned long long) version->file);
	return handle;
}

/* ---- reading ---- */

static bool
file_load_table(Catalog *catalog, LakeArena *arena, TableIdent ident,
				void *snapshot, TableHandle *handle)
{
	(void) snapshot;
	*handle = (TableHandle) {.format = &iceberg_format};
	handle->location = file_catalog_find(arena, catalog->store,
										 warehouse_of(catalog),
										 ident.name_space, ident.name);
	return handle->location != NULL;
}

static bool
file_load_directory(Catalog *catalog, LakeArena *arena, const char *directory,
					TableHandle *handle)
{
	FileVersion newest;

	if (!file_catalog_newest(arena, catalog->store, directory, &newest))
		return false;
	*handle = handle_of_version(arena, &newest);
	return true;
}

/* Unlike a lookup by name, this needs no listing if the hint is usable. */
static bool
file_refresh(Catalog *catalog, LakeArena *arena, TableHandle *handle)
{
	return file_load_directory(catalog, arena,
							   table_directory(arena, handle->location), handle);
}

/* The argument of locate_entry() */
typedef struct EntryLookup
{
	Catalog    *catalog;
	LakeArena  *arena;
	CatalogEntry *entry;
} EntryLookup;

static void
locate_entry(void *arg)
{
	EntryLookup *lookup = arg;
	TableHandle handle;

	if (file_load_table(lookup->catalog, lookup->arena, lookup->entry->ident, NULL, &handle))
		lookup->entry->location = handle.location;
}

static bool
file_list_tables(Catalog *catalog, LakeArena *arena, const char *name_space,
				 bool with_locations, CatalogEntry **entries, size_t *count)
{
	if (!file_catalog_list(arena, catalog->store, warehouse_of(catalog), name_space,
						   catalog->access_guard, catalog->lists_sample, entries, count))
		return false;
	for (size_t i = 0; with_locations && i < *count; i++)
	{
		CatalogEntry *entry = &(*entries)[i];
		EntryLookup lookup = {catalog, lake_arena_create(arena, "table lookup"), entry};

		lake_check_interrupts();
		if (entry->denial == NULL && strcmp(entry->type, "TABLE") == 0)
			entry->denial = access_guard_call(catalog->access_guard, locate_entry, &lookup);
		if (entry->location != NULL)
			entry->location = lake_strdup(arena, entry->location);
		lake_arena_destroy(lookup.arena);
	}
	return true;
}

/* ---- committing ---- */

static void
file_check_writable(Catalog *catalog, LakeArena *arena, const LakeTable *table)
{
	file_catalog_check_commit(arena, catalog->store, table);
}

static void
file_prepare(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	commit->metadata_file =
		metadata_file_write_hidden(arena, catalog->store, catalog->format,
								   commit->base_table, commit->updates);
}

static CommitResult
file_commit(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	const FileVersion expected = {
		.location = commit->base.location,
		.file = strtoull(commit->base.token, NULL, 16)
	};
	FileVersion current;
	CommitResult result =
		file_catalog_commit(arena, catalog->store,
						table_directory(arena, expected.location), &expected,
						commit, &current);

	if (result == CATALOG_GONE || current.location == NULL)
		return CATALOG_GONE;
	commit->current = handle_of_version(arena, &current);
	return result;
}

/* ---- creating ---- */

static const char *
file_default_location(Catalog *catalog, LakeArena *arena, TableIdent ident)
{
	return file_catalog_location(arena, catalog->store, warehouse_of(catalog),
								 ident.name_space, ident.name);
}

static bool
file_create_table(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	static const FileVersion none;
	FileVersion version;
	CommitResult result = file_catalog_commit(arena, catalog->store,
											  table_directory(arena, commit->metadata_file),
											  &none, commit, &version);

	if (!metadata_file_is_created(commit, result))
		return false;

	/* Resolve the path now, because undo_create must not throw. */
	commit->state = (void *) lake_store_path(catalog->store, arena, version.location);
	return true;
}

static bool
file_undo_create(Catalog *catalog, const TableCommit *commit)
{
	(void) lake_store_try_remove(catalog->store, commit->state);
	return true;
}

static const CatalogOps file_ops = {
	.name = "file",
	.capabilities = CATALOG_CAN_COMMIT | CATALOG_DICTATES_LOCATION,
	.forbidden_property = "write.metadata.path",
	.load_table = file_load_table,
	.refresh = file_refresh,
	.list_tables = file_list_tables,
	.check_writable = file_check_writable,
	.prepare = file_prepare,
	.commit = file_commit,
	.default_location = file_default_location,
	.create_table = file_create_table,
	.undo_create = file_undo_create
};

Catalog *
file_catalog_create(LakeArena *arena, ObjectStore *store, const char *warehouse)
{
	FileCatalog *catalog = lake_alloc(arena, sizeof *catalog);

	catalog->base.ops = &file_ops;
	catalog->base.store = store;
	catalog->base.format = &iceberg_format;
	catalog->base.description = lake_printf(arena, "warehouse \"%s\"", warehouse);
	catalog->warehouse = warehouse;
	return &catalog->base;
}
