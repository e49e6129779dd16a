/*
 * The catalog operations of Glue and DynamoDB.
 *
 * Every change reads the table's record, checks it, and writes on the condition
 * that its version is unchanged.  Versions are not kept in table handles,
 * because Glue restarts them when a table is recreated.
 *
 * We never repeat a write that may have been executed, but a proxy might.  We then
 * see only the error for the second copy, so an error alone does not allow us to
 * delete a commit's files.
 */
#include <stdlib.h>

#include "base/json_writer.h"
#include "base/random.h"
#include "base/sort.h"
#include "catalogs/aws/aws_catalog.h"
#include "catalogs/file_catalog.h"
#include "catalogs/metadata_file.h"
#include "iceberg/iceberg_format.h"
#include "io/http/http.h"
#include "io/uncommitted_files.h"
#include "table/commit_outcome.h"

#define MAX_WRITE_ATTEMPTS	5
#define RELOAD_TIMEOUT_MS	10000

/* ---- reading ---- */

/* Reads a record, making sure that we never touch another kind of table. */
static bool
get_table(AwsCatalog *catalog, LakeArena *arena, TableIdent ident, AwsTable *table)
{
	if (!catalog->dialect->get_table(catalog, arena, ident, table))
		return false;
	if (!table->is_iceberg)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "\"%s.%s\" in %s is not an Iceberg table",
				   ident.name_space, ident.name, catalog->base.description);
	table->ident = ident;
	return true;
}

static bool
points_to(const AwsTable *table, const char *location)
{
	return table->location != NULL && strcmp(table->location, location) == 0;
}

static TableHandle
make_handle(const char *location)
{
	return (TableHandle) {.format = &iceberg_format, .location = location};
}

static bool
load_table(Catalog *base, LakeArena *arena, TableIdent ident, void *snapshot,
		   TableHandle *handle)
{
	LakeArena  *scratch = lake_arena_create(arena, "lake catalog request");
	AwsTable	table;
	bool		exists = get_table((AwsCatalog *) base, scratch, ident, &table);

	(void) snapshot;
	if (exists && table.location == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "table \"%s.%s\" in %s has no metadata location",
				   ident.name_space, ident.name, base->description);
	if (exists)
		*handle = make_handle(lake_strdup(arena, table.location));
	lake_arena_destroy(scratch);
	return exists;
}

static bool
has_namespace(AwsCatalog *catalog, LakeArena *arena, const char *name_space)
{
	const char *directory;

	return catalog->dialect->get_namespace(catalog, arena, name_space, &directory);
}

/* ---- listing ---- */

static int
compare_entries(const void *left, const void *right)
{
	const CatalogEntry *a = left;
	const CatalogEntry *b = right;
	int			order = strcmp(a->ident.name_space, b->ident.name_space);

	return order != 0 ? order : strcmp(a->ident.name, b->ident.name);
}

static bool
list_tables(Catalog *base, LakeArena *arena, const char *name_space,
			bool with_locations, CatalogEntry **entries, size_t *count)
{
	AwsCatalog *catalog = (AwsCatalog *) base;
	AwsListing	listing = {.catalog = catalog};
	bool		exists = name_space == NULL || has_namespace(catalog, arena, name_space);

	(void) with_locations;
	lake_array_init(&listing.entries, arena);
	if (exists)
		catalog->dialect->list(&listing, arena, name_space);
	*entries = listing.entries.items;
	*count = listing.entries.count;
	lake_sort(*entries, *count, sizeof **entries, compare_entries);
	return exists;
}

/* ---- writing ---- */

/*
 * Reloads the table to learn the outcome of a write that has failed.  A table that
 * is gone may have been renamed after the commit, and would then still need the
 * commit's files, so that throws UNKNOWN_OUTCOME.
 */
static CommitOutcome
find_outcome(AwsCatalog *catalog, LakeArena *arena, const TableCommit *commit)
{
	ObjectStore *store = catalog->base.store;
	const TableFormat *format = catalog->base.format;
	AwsTable	table;
	bool		exists = catalog->dialect->get_table(catalog, arena, commit->ident, &table) &&
		table.location != NULL;

	if (exists &&
		metadata_file_is_committed(arena, store, format, commit, commit->metadata_file,
								   table.location))
		return OUTCOME_COMMITTED;
	if (commit->base_table == NULL)
		return exists ? OUTCOME_FAILED : OUTCOME_PENDING;
	if (!exists ||
		!format_is_same_table(commit->base_table,
							  format_open_file(format, arena, store, table.location)))
		lake_throw(LAKE_ERROR_UNKNOWN_OUTCOME,
				   "table \"%s.%s\" was dropped, renamed or replaced during the commit",
				   commit->ident.name_space, commit->ident.name);
	return points_to(&table, commit->base.location) ? OUTCOME_PENDING : OUTCOME_FAILED;
}

/*
 * Sends a write.  If it publishes the metadata file of a commit, keep the store's
 * uncommitted files unless it has certainly failed.  Otherwise commit is NULL.
 */
static AwsJsonResponse
send_write(AwsCatalog *catalog, LakeArena *arena, AwsJsonRequest request,
		   const TableCommit *commit)
{
	UncommittedFiles *files = catalog->base.store->uncommitted;
	AwsJsonResponse response;
	CommitOutcome outcome;

	request.at_most_once = true;
	if (commit != NULL)
		uncommitted_keep(files);
	response = aws_catalog_send(catalog, arena, request);
	if (commit == NULL || response.result != NULL || response.is_ambiguous)
		return response;
	outcome = response.http->was_sent ? find_outcome(catalog, arena, commit) : OUTCOME_FAILED;
	if (outcome == OUTCOME_COMMITTED)
		return (AwsJsonResponse) {.result = json_new_object(arena)};
	if (outcome == OUTCOME_PENDING &&
		(aws_json_error_is(&response, catalog->dialect->conflict_errors) ||
		 response.http->had_transient_error))
		uncommitted_retain(files);
	uncommitted_release(files);
	return response;
}

/* Returns true after success and false after a conflict, or else throw. */
static bool
check_write(const AwsCatalog *catalog, const AwsJsonResponse *response)
{
	if (response->is_ambiguous)
	{
		StoreError	error = {0};

		http_error_set(&error, response->http, response->detail, "%s was not confirmed",
					   response->operation);
		lake_throw(LAKE_ERROR_UNKNOWN_OUTCOME, "%s", error.message);
	}
	return !aws_json_error_is(response, catalog->dialect->conflict_errors) &&
		aws_json_result(response) != NULL;
}

static bool
try_write(AwsCatalog *catalog, LakeArena *arena, AwsJsonRequest request,
		  const TableCommit *commit)
{
	AwsJsonResponse response = send_write(catalog, arena, request, commit);

	return check_write(catalog, &response);
}

/* Throws unless a conditional write of a record should be attempted (again). */
static void
check_attempt(const AwsCatalog *catalog, const AwsTable *table, int attempt)
{
	if (table->version == NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot change table \"%s.%s\" because %s reports no version for it",
				   table->ident.name_space, table->ident.name, catalog->base.description);
	if (attempt >= MAX_WRITE_ATTEMPTS)
		lake_throw(LAKE_ERROR_CONFLICT,
				   "could not change table \"%s.%s\" in %s due to concurrent updates",
				   table->ident.name_space, table->ident.name, catalog->base.description);
}

/*
 * The version also changes with fields such as the description.  The metadata
 * file is then still valid, so we try again with it.  If the outcome is unknown,
 * we throw while the files are kept, and the host reloads the table.
 */
static CommitResult
commit_table(Catalog *base, LakeArena *arena, TableCommit *commit)
{
	AwsCatalog *catalog = (AwsCatalog *) base;
	AwsTable	table;

	for (int attempt = 0; get_table(catalog, arena, commit->ident, &table); attempt++)
	{
		commit->current = make_handle(table.location);
		if (!points_to(&table, commit->base.location))
			return CATALOG_STALE;
		if (commit->metadata_file == NULL)
			return CATALOG_OK;
		check_attempt(catalog, &table, attempt);
		if (try_write(catalog, arena,
					  catalog->dialect->update_table(catalog, arena, &table, commit),
					  commit))
		{
			commit->current = make_handle(commit->metadata_file);
			return CATALOG_OK;
		}
	}
	return CATALOG_GONE;
}

/* ---- creating and dropping ---- */

/*
 * Uses the directory that Iceberg's Java library would, with a random suffix so
 * that the table never shares it with a dropped or renamed one.
 */
static const char *
default_location(Catalog *base, LakeArena *arena, TableIdent ident)
{
	AwsCatalog *catalog = (AwsCatalog *) base;
	const char *warehouse = properties_get(catalog->properties, "warehouse");
	const char *directory = NULL;
	unsigned long long suffix;

	/* This rejects names that would lead out of the directory. */
	(void) catalog_default_location(arena, "/", ident.name_space, ident.name);
	(void) catalog->dialect->get_namespace(catalog, arena, ident.name_space, &directory);
	if (directory == NULL || directory[0] == '\0')
	{
		if (warehouse == NULL)
			return NULL;
		directory = location_join(arena, warehouse, lake_printf(arena, "%s.db", ident.name_space));
	}
	random_fill(&suffix, sizeof suffix);
	return location_join(arena, directory, lake_printf(arena, "%s-%016llx", ident.name, suffix));
}

/* Looks first, so that using a namespace needs no permission to create it. */
static bool
create_namespace(Catalog *base, LakeArena *arena, const char *name_space, int count,
				 const KeyValue *properties)
{
	AwsCatalog *catalog = (AwsCatalog *) base;

	return !has_namespace(catalog, arena, name_space) &&
		try_write(catalog, arena,
				  catalog->dialect->create_namespace(catalog, arena, name_space, count, properties),
				  NULL);
}

/* A record that we have asked the service to create */
typedef struct Creation
{
	AwsCatalog *catalog;
	TableIdent	ident;
	const char *location;
	bool		is_confirmed;
} Creation;

static void
confirm_creation(LakeArena *arena, void *arg)
{
	Creation   *creation = arg;
	AwsTable	table;

	creation->is_confirmed = get_table(creation->catalog, arena, creation->ident, &table) &&
		points_to(&table, creation->location);
}

static bool
add_table(Catalog *base, LakeArena *arena, TableIdent ident, const char *location,
		  const TableCommit *commit)
{
	AwsCatalog *catalog = (AwsCatalog *) base;
	Creation	creation = {catalog, ident, location, false};
	AwsJsonRequest request = catalog->dialect->create_table(catalog, arena, ident, location);
	AwsJsonResponse response;

	(void) create_namespace(base, arena, ident.name_space, 0, NULL);
	response = send_write(catalog, arena, request, commit);
	if (response.is_ambiguous)
		(void) http_run_guarded(confirm_creation, &creation, RELOAD_TIMEOUT_MS, NULL);
	return creation.is_confirmed || check_write(catalog, &response);
}

static bool
create_table(Catalog *base, LakeArena *arena, TableCommit *commit)
{
	if (!add_table(base, arena, commit->ident, commit->metadata_file, commit))
		return false;
	commit->current = make_handle(commit->metadata_file);
	return true;
}

/*
 * Checks first that the name is free.  If we then get a conflict with a record that has
 * our location, a proxy has repeated our request.
 */
static bool
register_table(Catalog *base, LakeArena *arena, TableIdent ident, const char *location)
{
	AwsCatalog *catalog = (AwsCatalog *) base;
	AwsTable	table;

	if (catalog->dialect->get_table(catalog, arena, ident, &table))
		return false;
	return add_table(base, arena, ident, location, NULL) ||
		(catalog->dialect->get_table(catalog, arena, ident, &table) && points_to(&table, location));
}

/* Ensures that deleting the record loses no commit; false if it has changed. */
static bool
fence_table(AwsCatalog *catalog, LakeArena *arena, const AwsTable *table)
{
	AwsJsonResponse response;
	AwsTable	current;

	if (catalog->dialect->fence_table == NULL)
		return true;
	response = send_write(catalog, arena, catalog->dialect->fence_table(catalog, arena, table),
						  NULL);

	/* The response may have been lost, or the request repeated. */
	if (response.result == NULL && get_table(catalog, arena, table->ident, &current) &&
		current.location == NULL)
		return true;
	return check_write(catalog, &response);
}

/* Once the record is gone, the host may delete the first metadata file. */
static void
drop_if_unchanged(LakeArena *arena, void *arg)
{
	const Creation *creation = arg;
	AwsCatalog *catalog = creation->catalog;
	AwsTable	table;

	if (!get_table(catalog, arena, creation->ident, &table) ||
		!points_to(&table, creation->location))
		return;
	check_attempt(catalog, &table, 0);
	if (fence_table(catalog, arena, &table) &&
		try_write(catalog, arena, catalog->dialect->delete_table(catalog, arena, &table), NULL))
		uncommitted_release(catalog->base.store->uncommitted);
}

static void
undo_create(Catalog *base, const TableCommit *commit)
{
	Creation	creation = {(AwsCatalog *) base, commit->ident, commit->metadata_file, true};

	if (!http_run_cleanup(drop_if_unchanged, &creation, NULL))
		lake_log(LAKE_LOG_WARNING, "could not remove new table \"%s.%s\" from %s",
				 commit->ident.name_space, commit->ident.name, base->description);
}

/* Does a record belong to the same table as the metadata file at location? */
static bool
is_same_table(AwsCatalog *catalog, LakeArena *arena, const AwsTable *table, const char *location)
{
	const TableFormat *format = catalog->base.format;
	ObjectStore *store = catalog->base.store;

	if (table->location == NULL || location == NULL)
		return table->is_iceberg && table->location == location;
	return points_to(table, location) ||
		format_is_same_table(format_open_file(format, arena, store, location),
							 format_open_file(format, arena, store, table->location));
}

/*
 * Reads a record again after a rejection.  Returns CATALOG_GONE if no table has its
 * name, and CATALOG_STALE if another table has it.
 */
static CommitResult
reload_table(AwsCatalog *catalog, LakeArena *arena, AwsTable *table)
{
	AwsTable	current;

	if (!catalog->dialect->get_table(catalog, arena, table->ident, &current))
		return CATALOG_GONE;
	if (!is_same_table(catalog, arena, &current, table->location))
		return CATALOG_STALE;
	current.ident = table->ident;
	*table = current;
	return CATALOG_OK;
}

/*
 * Returns true if a write has succeeded, and throws unless it was rejected.  A rejection
 * may be that of a proxy's second copy, so the caller must then reload the record.
 */
static bool
is_accepted(const AwsCatalog *catalog, const AwsJsonResponse *response)
{
	return (response->result != NULL || response->is_ambiguous || !response->http->was_sent) &&
		check_write(catalog, response);
}

/* A search for a table that may have been renamed */
typedef struct TableSearch
{
	AwsCatalog *catalog;
	const AwsTable *table;
	bool		is_found;
} TableSearch;

static void
search_other_names(LakeArena *arena, void *arg)
{
	TableSearch *search = arg;
	const AwsTable *table = search->table;
	const char *directory = location_parent(arena, table->location);
	size_t		count;
	CatalogEntry *entries;

	(void) list_tables(&search->catalog->base, arena, NULL, true, &entries, &count);

	for (const CatalogEntry *entry = entries; count > 0; entry++, count--)
	{
		if (entry->location != NULL && path_is_below(entry->location, directory) &&
			(strcmp(entry->ident.name_space, table->ident.name_space) != 0 ||
			 strcmp(entry->ident.name, table->ident.name) != 0))
			search->is_found = true;
	}
}

/*
 * Was a table dropped, given that its record is gone although our deletion was rejected?
 * Either a proxy has repeated the request, or another engine has dropped or renamed the
 * table.  After a rename we must not report success, or its files might be purged.
 */
static bool
is_dropped(AwsCatalog *catalog, const AwsTable *table)
{
	TableSearch search = {catalog, table, false};
	StoreError	error;

	if (table->location != NULL && !http_run_guarded(search_other_names, &search, 0, &error))
		lake_throw(LAKE_ERROR_UNKNOWN_OUTCOME,
				   "could not determine whether table \"%s.%s\" was dropped or renamed: %s",
				   table->ident.name_space, table->ident.name, error.message);
	return !search.is_found;
}

static CommitResult
drop_table(Catalog *base, LakeArena *arena, TableIdent ident, const LakeTable *expected,
		   TableHandle *last)
{
	AwsCatalog *catalog = (AwsCatalog *) base;
	AwsTable	table;

	if (!get_table(catalog, arena, ident, &table))
		return CATALOG_GONE;
	if (expected != NULL && !is_same_table(catalog, arena, &table, expected->metadata_location))
		return CATALOG_STALE;
	for (int attempt = 0;; attempt++)
	{
		AwsJsonResponse response;
		CommitResult reloaded;

		check_attempt(catalog, &table, attempt);
		*last = make_handle(table.location);
		response = send_write(catalog, arena,
							  catalog->dialect->delete_table(catalog, arena, &table), NULL);
		if (is_accepted(catalog, &response))
			return CATALOG_OK;
		reloaded = reload_table(catalog, arena, &table);
		if (reloaded != CATALOG_OK)
			return is_dropped(catalog, &table) ? CATALOG_OK : reloaded;
		(void) check_write(catalog, &response);
	}
}

static CommitResult
rename_table(Catalog *base, LakeArena *arena, TableIdent from, TableIdent to)
{
	AwsCatalog *catalog = (AwsCatalog *) base;
	AwsTable	table;
	AwsTable	other;
	bool		is_taken;

	if (!get_table(catalog, arena, from, &table))
		return CATALOG_GONE;
	is_taken = catalog->dialect->get_table(catalog, arena, to, &other);
	for (int attempt = 0; !is_taken; attempt++)
	{
		AwsJsonResponse response;

		check_attempt(catalog, &table, attempt);
		(void) create_namespace(base, arena, to.name_space, 0, NULL);
		response = send_write(catalog, arena,
							  catalog->dialect->rename_table(catalog, arena, &table, to), NULL);
		if (is_accepted(catalog, &response))
			return CATALOG_OK;

		/*
		 * Another copy of our request can take effect at any time.  Read the
		 * new name first: if that copy has taken it, the old one is gone.
		 */
		is_taken = catalog->dialect->get_table(catalog, arena, to, &other);
		if (reload_table(catalog, arena, &table) != CATALOG_OK)
		{
			table.ident = to;
			return reload_table(catalog, arena, &table) == CATALOG_OK ? CATALOG_OK : CATALOG_GONE;
		}
		(void) check_write(catalog, &response);
	}
	return CATALOG_STALE;
}

Catalog *
aws_catalog_create(LakeArena *arena, const AwsCatalogDialect *dialect,
				   ObjectStore *store, const Properties *properties)
{
	AwsCatalog *catalog = lake_alloc(arena, sizeof *catalog);
	const CatalogOps ops = {
		.name = dialect->service.name,
		.remote = true,
		.load_table = load_table,
		.list_tables = list_tables,
		.prepare = metadata_file_prepare,
		.commit = commit_table,
		.default_location = default_location,
		.create_table = create_table,
		.undo_create = undo_create,
		.register_table = register_table,
		.drop_table = drop_table,
		.rename_table = dialect->rename_table != NULL ? rename_table : NULL,
		.create_namespace = create_namespace
	};

	*dialect->ops = ops;
	catalog->base.ops = dialect->ops;
	catalog->base.store = store;
	catalog->base.format = &iceberg_format;
	catalog->base.description = lake_printf(arena, "the %s catalog", dialect->service.title);
	catalog->dialect = dialect;
	catalog->arena = arena;
	catalog->properties = properties;
	return &catalog->base;
}
