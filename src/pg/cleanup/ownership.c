/*
 * Checks that a table is the only owner of its directories.
 *
 * A lake does not record which tables use a file.  If a table is registered in a
 * second catalog, published in another format, or recreated in the same directory,
 * the files that we no longer need can be the live files of that other owner.
 *
 * 1. The tables of this database are found through their recorded directories.
 * 2. Any other owner is found only by what it leaves in the table's own
 *    directories.  We never look elsewhere, so the cost does not depend on the
 *    number of other tables, and their trouble does not concern us.
 * 3. Nothing here modifies the store.
 */
#include "postgres.h"

#include "catalog/pg_extension.h"
#include "commands/extension.h"
#include "storage/lmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/commit_intent.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/cleanup/forks.h"
#include "pg/cleanup/ownership.h"
#include "pg/util/runtime_pg.h"
#include "table/table_root.h"

#define RETIRE_HINT "Drop or shut down the other database, then call lake.claim_catalog()."
#define DELETE_HINT "If that table was dropped, delete its metadata files."

void
ownership_lock(OwnershipLock purpose)
{
	static const LOCKMODE modes[] = {
		[OWNERSHIP_PLACE] = ExclusiveLock,
		[OWNERSHIP_ADOPT] = RowExclusiveLock,
		[OWNERSHIP_DELETE] = ShareLock
	};

	LockDatabaseObject(ExtensionRelationId, get_extension_oid("lakefdw", false),
					   purpose == OWNERSHIP_PLACE ? 1 : 2, modes[purpose]);
}

const char *
error_text(const ErrorData *error)
{
	return error->detail == NULL ? error->message : psprintf("%s: %s", error->message, error->detail);
}

/* Raises an error unless evidence is NULL.  hint may be NULL. */
static void
reject(const CleanupTable *table, const char *evidence, const char *hint)
{
	if (evidence != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot delete files of %s because they may have another owner",
					   table->description),
				errdetail_internal("%s", evidence),
				hint == NULL ? 0 : errhint("%s", hint));
}

/* ---- metadata files ---- */

static MetadataListing
list_metadata(const CleanupTable *table, const char *directory)
{
	MetadataListing listing;

	listing.files = format_list_metadata(table->catalog->format, lake_current_arena(),
										 table->catalog->store, directory, &listing.count);
	return listing;
}

const char *
ownership_find_other_uuid(const char *uuid, const MetadataFile *file)
{
	if (uuid == NULL || file->table_uuid == NULL || pg_strcasecmp(uuid, file->table_uuid) == 0)
		return NULL;
	return psprintf("Metadata file \"%s\" belongs to another table, with UUID %s.",
					name_from_lake(file->location), name_from_lake(file->table_uuid));
}

/*
 * Checks whether another database wrote a metadata file.  Files from before
 * the catalog was claimed are ignored, unless their database still exists in
 * this cluster and its history has diverged from ours.
 */
static const char *
find_other_database(const CleanupTable *table, const MetadataFile *file, int64 claimed_ms)
{
	const char *database;

	/* Any number of databases can share a remote catalog. */
	if (table->catalog->ops->remote || file->writer_id == 0 ||
		file->writer_id == table->catalog->store->writer_id)
		return NULL;
	database = catalog_identity_find_database(file->writer_id);
	if (file->updated_ms <= claimed_ms &&
		(database == NULL || table->version == NULL || file->is_ancestor))
		return NULL;
	return psprintf("Metadata file \"%s\" was written by %s.", name_from_lake(file->location),
					database == NULL ? "another database" : psprintf("database \"%s\"", database));
}

/* File catalogs and all others name their metadata files differently. */
static const char *
find_other_catalog(const CleanupTable *table, const MetadataFile *file)
{
	bool		is_other = !catalog_is_path_based(table->catalog) ? file->is_file_catalog :
		file->is_numbered && table->version != NULL && !file->is_ancestor &&
		metadata_open_if_valid(table->catalog->store, file->location) != NULL;

	return !is_other ? NULL :
		psprintf("Metadata file \"%s\" belongs to %s.", name_from_lake(file->location),
				 file->is_file_catalog ? "a file catalog" : "another catalog");
}

/* Returns the latest committed version, or table->version if the entry is gone. */
static const LakeTable *
open_head(const CleanupTable *table)
{
	Catalog    *catalog = table->catalog;
	const LakeTable *head = table->version;
	TableHandle latest;

	if (catalog->ops->load_table(catalog, lake_current_arena(), options_ident(table->options),
								 NULL, &latest))
		head = metadata_cache_open(catalog->store, &latest, CurrentMemoryContext);
	return format_is_same_table(head, table->version) ? head : table->version;
}

/* The head is read after the listing, so that its log has any concurrent commits. */
static MetadataListing
check_metadata_files(const CleanupTable *table)
{
	MetadataListing listing = list_metadata(table, table->metadata_directory);
	int64		claimed_ms = catalog_identity_takeover_ms();
	const MetadataFile *fork = table->version == NULL ? NULL :
		forks_find(table, open_head(table), listing.files, listing.count, claimed_ms);

	for (const MetadataFile *file = listing.files; file < listing.files + listing.count; file++)
	{
		reject(table, ownership_find_other_uuid(table->uuid, file), DELETE_HINT);
		reject(table, find_other_database(table, file, claimed_ms), RETIRE_HINT);
		reject(table, find_other_catalog(table, file),
			   "If the table has left that catalog, commit to it here, then delete that catalog's metadata files.");
	}
	if (fork != NULL)
		reject(table,
			   psprintf("Metadata file \"%s\" and its predecessor are not in the table's history.",
						name_from_lake(fork->location)),
			   fork->writer_id == table->catalog->store->writer_id ? RETIRE_HINT :
			   "If no other catalog has the table, delete the metadata files that are not in its metadata log.");
	return listing;
}

/* ---- directories ---- */

const char *
ownership_describe_root(const TableRoot *root)
{
	return root == NULL ? NULL :
		psprintf("Directory \"%s\" holds another table, in %s format.",
				 name_from_lake(root->path), root->format);
}

void
ownership_check_subdirectory(const CleanupTable *table, const char *directory)
{
	const char *metadata = cleanup_table_path(table, table->metadata_directory);

	reject(table, ownership_describe_root(table_root_at(lake_current_arena(), table->catalog->store,
														directory, NULL, metadata)), NULL);
}

/* After write.metadata.path has changed, the table's old versions are not in its metadata directory. */
static void
check_directory(const CleanupTable *table, const char *directory)
{
	LakeArena  *arena = lake_current_arena();
	const char *subdirectory = location_join(arena, directory,
											 table->catalog->format->cleanup->metadata_subdirectory);
	MetadataListing listing = {0};

	reject(table, ownership_describe_root(table_root_at(arena, table->catalog->store, directory, directory, NULL)),
		   NULL);
	for (int i = 0; i < OTHER_FORMATS; i++)
	{
		if (strcmp(location_name(directory), other_formats[i].mark) == 0)
			reject(table, psprintf("Directories named \"%s\" belong to %s tables.",
								   other_formats[i].mark, other_formats[i].name), NULL);
	}
	if (strcmp(cleanup_table_path(table, subdirectory),
			   cleanup_table_path(table, table->metadata_directory)) != 0)
		listing = list_metadata(table, subdirectory);
	for (size_t i = 0; i < listing.count; i++)
		reject(table, ownership_find_other_uuid(table->uuid, &listing.files[i]), DELETE_HINT);
}

MetadataListing
ownership_check(const CleanupTable *table, OverlapScope scope)
{
	ListCell   *cell;

	reject(table, other_tables_find(table, scope), NULL);
	foreach(cell, table->directories)
		check_directory(table, lfirst(cell));
	return check_metadata_files(table);
}

void
ownership_check_commits(const CleanupTable *table)
{
	if (commit_intent_is_pending(table->uuid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("%s has an unresolved commit", table->description),
				errdetail("Call lake.resolve_commits()."));
}
