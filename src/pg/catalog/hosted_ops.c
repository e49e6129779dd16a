/*
 * The Catalog implementation for tables stored in this database.
 *
 * hosted_catalog.c reads and inserts rows; hosted_commit.c locks, updates and
 * deletes them.  Both allocate in the current memory context, so results are
 * copied to the caller's arena here.  A table without a row can have a placeholder.
 */
#include "postgres.h"

#include "utils/snapmgr.h"

#include "base/name_match.h"
#include "catalogs/file_catalog.h"
#include "catalogs/metadata_file.h"
#include "iceberg/iceberg_format.h"
#include "iceberg/update/metadata_writer.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/confinement.h"
#include "pg/catalog/hosted_catalog.h"
#include "pg/catalog/hosted_commit.h"
#include "pg/catalog/hosted_ops.h"
#include "pg/catalog/hosted_ssi.h"
#include "pg/catalog/placeholder.h"
#include "pg/catalog/restored_table.h"
#include "pg/util/runtime_pg.h"
#include "table/handle.h"

typedef struct HostedCatalog
{
	Catalog		base;
	const LakeServerOptions *server;
} HostedCatalog;

static const LakeServerOptions *
server_of(const Catalog *catalog)
{
	return ((const HostedCatalog *) catalog)->server;
}

static TableHandle
make_handle(LakeArena *arena, const char *location)
{
	TableHandle handle = {.format = &iceberg_format};

	if (location != NULL)
		handle.location = lake_strdup(arena, location);
	return handle;
}

/* ---- reading ---- */

static bool
hosted_load_table(Catalog *catalog, LakeArena *arena, TableIdent ident,
				  void *snapshot, TableHandle *handle)
{
	const LakeServerOptions *server = server_of(catalog);
	CatalogEntry entry;

	if (snapshot != NULL)
		hosted_ssi_read(server, ident, snapshot);
	if (snapshot == NULL ? !hosted_catalog_latest(server, ident, &entry) :
		hosted_catalog_find(server, ident, snapshot, &entry) == NULL)
	{
		Placeholder placeholder;

		if (placeholder_find(server, ident, snapshot, &placeholder))
		{
			*handle = make_handle(arena, placeholder.location);
			handle->metadata = lake_strdup(arena, placeholder.metadata);
			return true;
		}
		/* The first commit may have replaced it just now. */
		if (snapshot != NULL || !hosted_catalog_latest(server, ident, &entry))
			return false;
	}
	hosted_table_check(server, &entry);
	*handle = make_handle(arena, entry.location);
	return true;
}

static bool
hosted_list_tables(Catalog *catalog, LakeArena *arena, const char *name_space,
				   bool with_locations, CatalogEntry **entries, size_t *count)
{
	bool		exists;
	List	   *rows = hosted_catalog_list(server_of(catalog), name_space, catalog->lists_sample,
										   &exists);

	*count = list_length(rows);
	*entries = lake_alloc_array(arena, *count, sizeof **entries);
	for (int i = 0; i < list_length(rows); i++)
	{
		const CatalogEntry *row = list_nth(rows, i);
		CatalogEntry *entry = &(*entries)[i];

		entry->ident.name_space = lake_strdup(arena, row->ident.name_space);
		entry->ident.name = lake_strdup(arena, row->ident.name);
		entry->type = lake_strdup(arena, row->type);
		if (row->location != NULL)
			entry->location = lake_strdup(arena, row->location);
	}
	return exists;
}

/* Suggests a table with a similar name, or else a way to add the table. */
static const char *
hosted_missing_hint(Catalog *catalog, LakeArena *arena, TableIdent ident)
{
	NearestName match = {ident.name, NAME_MAX_EDITS};
	ListCell   *cell;
	bool		exists;

	foreach(cell, hosted_catalog_list(server_of(catalog), ident.name_space, false, &exists))
		nearest_name_consider(&match, ((CatalogEntry *) lfirst(cell))->ident.name);
	if (match.best != NULL)
		return lake_printf(arena, "Perhaps you meant the lake table \"%s\".", match.best);
	if (exists)
		return "Use the option create_if_missing to create it, or lake.register_table() to add an existing table.";
	return lake_printf(arena,
					   "The catalog has no namespace \"%s\". Use the option create_if_missing to create the table and its namespace.",
					   ident.name_space);
}

/* ---- committing ---- */

/* Commits to a table that had no row.  Sets *current like hosted_catalog_commit(). */
static CommitResult
commit_placeholder(const LakeServerOptions *server, const TableCommit *commit, const char **current)
{
	const CatalogEntry entry = {commit->ident, "TABLE", commit->metadata_file};
	Placeholder placeholder;

	if (!placeholder_lock(server, commit->ident, &placeholder))
		return hosted_catalog_commit(server, commit, current);
	if (strcmp(placeholder.location, commit->base.location) != 0)
		return CATALOG_STALE;
	if (commit->metadata_file == NULL)
		return CATALOG_OK;
	/* The row could keep the rest of a dump from restoring the catalog. */
	catalog_identity_check_restore();
	placeholder_delete(&placeholder);
	if (OidIsValid(placeholder.relid))
		restored_table_unmark(placeholder.relid);
	PushActiveSnapshot(GetLatestSnapshot());
	if (hosted_catalog_insert(server, &entry))
		*current = commit->metadata_file;
	PopActiveSnapshot();
	return *current != NULL ? CATALOG_OK : CATALOG_STALE;
}

static CommitResult
hosted_commit(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	const char *current;
	CommitResult result;

	if (commit->metadata_file != NULL)
		confinement_check_move(server_of(catalog), commit->base.location, commit->metadata_file);
	result = hosted_catalog_commit(server_of(catalog), commit, &current);
	if (result == CATALOG_GONE)
		result = commit_placeholder(server_of(catalog), commit, &current);
	commit->current = make_handle(arena, current);
	return result;
}

static bool
hosted_lock(Catalog *catalog, TableIdent ident, bool nowait)
{
	return hosted_catalog_lock(server_of(catalog), ident, nowait);
}

/* ---- creating and dropping ---- */

/*
 * The directory name ends in a random suffix, so that a table never shares it
 * with a dropped or renamed table, a namespace, or a table of another catalog.
 */
static const char *
hosted_default_location(Catalog *catalog, LakeArena *arena, TableIdent ident)
{
	const char *warehouse = server_of(catalog)->warehouse;
	uint64		suffix;

	if (warehouse == NULL)
		return NULL;
	if (!pg_strong_random(&suffix, sizeof suffix))
		elog(ERROR, "could not generate a random number");
	return lake_printf(arena, "%s-%016llx",
					   catalog_default_location(arena, warehouse,
												catalog_safe_name(arena, ident.name_space),
												catalog_safe_name(arena, ident.name)),
					   (unsigned long long) suffix);
}

static bool
hosted_create_table(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	const CatalogEntry entry = {commit->ident, "TABLE", commit->metadata_file};
	Placeholder placeholder;

	/*
	 * The original of a restored table can be registered until that is
	 * written.
	 */
	if (placeholder_lock(server_of(catalog), commit->ident, &placeholder))
		placeholder_delete(&placeholder);
	return hosted_catalog_insert(server_of(catalog), &entry);
}

static CommitResult
hosted_drop_table(Catalog *catalog, LakeArena *arena, TableIdent ident,
				  const LakeTable *expected, bool purge, TableHandle *last)
{
	const char *location = NULL;
	Placeholder placeholder;
	bool		has_placeholder = placeholder_lock(server_of(catalog), ident, &placeholder);

	Assert(expected == NULL && !purge);
	if (has_placeholder)
		placeholder_delete(&placeholder);
	if (!hosted_catalog_delete(server_of(catalog), ident, &location) && !has_placeholder)
		return CATALOG_GONE;
	*last = make_handle(arena, location);
	return CATALOG_OK;
}

/* The lock keeps the location from changing before the old row is deleted. */
static CommitResult
hosted_rename_table(Catalog *catalog, LakeArena *arena, TableIdent from, TableIdent to)
{
	TableHandle handle;
	TableHandle last;
	Placeholder placeholder;

	if (placeholder_find(server_of(catalog), to, NULL, &placeholder))
		return CATALOG_STALE;
	(void) placeholder_lock(server_of(catalog), from, &placeholder);
	(void) hosted_lock(catalog, from, false);
	if (!hosted_load_table(catalog, arena, from, NULL, &handle))
		return CATALOG_GONE;
	if (handle.metadata != NULL)
	{
		if (hosted_load_table(catalog, arena, to, NULL, &last))
			return CATALOG_STALE;
		placeholder_delete(&placeholder);
		placeholder_insert(server_of(catalog), to, &placeholder);
		return CATALOG_OK;
	}
	if (!hosted_catalog_insert(server_of(catalog), &(CatalogEntry) {to, "TABLE", handle.location}))
		return CATALOG_STALE;
	if (hosted_drop_table(catalog, arena, from, NULL, false, &last) != CATALOG_OK ||
		last.location == NULL ||
		strcmp(last.location, handle.location) != 0)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access due to concurrent update"));
	return CATALOG_OK;
}

static bool
hosted_create_namespace(Catalog *catalog, LakeArena *arena,
						const char *name_space, int count,
						const KeyValue *properties)
{
	return hosted_catalog_create_namespace(server_of(catalog), name_space, count,
										   properties);
}

static const CatalogOps hosted_ops = {
	.name = "hosted",
	.capabilities = CATALOG_CAN_COMMIT | CATALOG_CAN_MANAGE | CATALOG_CAN_RENAME |
	CATALOG_JOINS_TRANSACTION,
	.load_table = hosted_load_table,
	.list_tables = hosted_list_tables,
	.missing_hint = hosted_missing_hint,
	.prepare = metadata_file_prepare,
	.commit = hosted_commit,
	.lock = hosted_lock,
	.default_location = hosted_default_location,
	.create_table = hosted_create_table,
	.drop_table = hosted_drop_table,
	.rename_table = hosted_rename_table,
	.create_namespace = hosted_create_namespace
};

Catalog *
hosted_catalog_create(const LakeServerOptions *server, ObjectStore *store)
{
	static const KeyValue table_defaults[] = {HOSTED_PROPERTIES, {NULL}};
	HostedCatalog *catalog = palloc0(sizeof *catalog);

	catalog->base.ops = &hosted_ops;
	catalog->base.store = store;
	catalog->base.format = &iceberg_format;
	catalog->base.table_defaults = table_defaults;
	catalog->base.description = psprintf("catalog \"%s\" of schema \"%s\"",
										 server->catalog_name,
										 server->catalog_schema);
	catalog->server = server;
	return &catalog->base;
}
