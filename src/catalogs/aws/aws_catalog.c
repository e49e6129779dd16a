/*
 * The catalog operations of Glue and DynamoDB.
 *
 * Every change reads the table's record, checks it, and writes on the condition
 * that its version is unchanged.  Versions are not kept in table handles,
 * because Glue restarts them when a table is recreated.
 * We never repeat a write that may have been executed.
 */
#include <stdlib.h>

#include "base/random.h"
#include "base/sort.h"
#include "catalogs/aws/aws_catalog.h"
#include "catalogs/file_catalog.h"
#include "catalogs/metadata_file.h"
#include "iceberg/iceberg_format.h"
#include "io/http/http.h"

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
	if (exists && (table.location == NULL || table.location[0] == '\0'))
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

/* Namespaces are not nested in these services, even if their names have dots. */
static const char **
list_namespaces(Catalog *base, LakeArena *arena, const char *parent, size_t *count)
{
	AwsListing	listing = {.catalog = (AwsCatalog *) base, .wants_namespaces = true};

	lake_array_init(&listing.entries, arena);
	lake_array_init(&listing.namespaces, arena);
	if (parent == NULL)
		listing.catalog->dialect->list(&listing, arena, NULL);
	*count = listing.namespaces.count;
	return listing.namespaces.items;
}

/* ---- writing ---- */

static AwsJsonResponse
send_write(AwsCatalog *catalog, LakeArena *arena, AwsJsonRequest request)
{
	request.at_most_once = true;
	return aws_catalog_send(catalog, arena, request);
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
try_write(AwsCatalog *catalog, LakeArena *arena, AwsJsonRequest request)
{
	AwsJsonResponse response = send_write(catalog, arena, request);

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
 * The version also changes with fields such as the description.  That is a conflict too,
 * after which the host finds the base unchanged and sends the same metadata file again.
 */
static CommitResult
commit_table(Catalog *base, LakeArena *arena, TableCommit *commit)
{
	AwsCatalog *catalog = (AwsCatalog *) base;
	CommitReport *report = &commit->report;
	AwsTable	table;
	AwsJsonRequest request;
	AwsJsonResponse response;

	if (!get_table(catalog, arena, commit->ident, &table))
		return CATALOG_GONE;
	commit->current = make_handle(table.location);
	if (!points_to(&table, commit->base.location))
		return CATALOG_STALE;
	if (commit->metadata_file == NULL)
		return CATALOG_OK;
	check_attempt(catalog, &table, 0);
	request = catalog->dialect->update_table(catalog, arena, &table, commit);
	report->metadata_file = commit->metadata_file;
	report->may_be_applied = true;
	response = send_write(catalog, arena, request);
	if (response.result != NULL)
	{
		commit->current = make_handle(commit->metadata_file);
		return CATALOG_OK;
	}
	report->may_be_applied = response.http->was_sent;
	aws_json_describe(&response, &report->error);
	if (!response.http->was_sent)
		store_error_throw(&report->error);
	report->is_conflict = aws_json_error_is(&response, catalog->dialect->conflict_errors);
	report->had_transient_error = response.http->had_transient_error;
	return response.is_ambiguous ? CATALOG_UNKNOWN : CATALOG_REJECTED;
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
		directory = location_join(arena, warehouse,
								  lake_printf(arena, "%s.db",
											  catalog_safe_name(arena, ident.name_space)));
	}
	random_fill(&suffix, sizeof suffix);
	return location_join(arena, directory,
						 lake_printf(arena, "%s-%016llx", catalog_safe_name(arena, ident.name),
									 suffix));
}

/* Looks first, so that using a namespace needs no permission to create it. */
static bool
create_namespace(Catalog *base, LakeArena *arena, const char *name_space, int count,
				 const KeyValue *properties)
{
	AwsCatalog *catalog = (AwsCatalog *) base;

	return !has_namespace(catalog, arena, name_space) &&
		try_write(catalog, arena,
				  catalog->dialect->create_namespace(catalog, arena, name_space, count,
													 properties));
}

/* A record that we have asked the service to create */
typedef struct Creation
{
	AwsCatalog *catalog;
	TableIdent	ident;
	const char *location;
	bool		exists;			/* is it known to exist? */
} Creation;

static void
confirm_creation(LakeArena *arena, void *arg)
{
	Creation   *creation = arg;
	AwsTable	table;

	creation->exists = get_table(creation->catalog, arena, creation->ident, &table) &&
		points_to(&table, creation->location);
}

static bool
create_table(Catalog *base, LakeArena *arena, TableCommit *commit)
{
	AwsCatalog *catalog = (AwsCatalog *) base;
	Creation	creation = {catalog, commit->ident, commit->metadata_file, false};
	AwsJsonRequest request = catalog->dialect->create_table(catalog, arena, commit->ident,
															commit->metadata_file);
	AwsJsonResponse response;

	(void) create_namespace(base, arena, commit->ident.name_space, 0, NULL);
	commit->report.may_be_applied = true;
	response = send_write(catalog, arena, request);
	commit->report.may_be_applied = response.result != NULL || response.is_ambiguous;
	if (response.is_ambiguous)
		(void) http_run_guarded(confirm_creation, &creation, RELOAD_TIMEOUT_MS, NULL);
	if (!creation.exists && !check_write(catalog, &response))
		return false;
	commit->current = make_handle(commit->metadata_file);
	return true;
}

static void
drop_if_unchanged(LakeArena *arena, void *arg)
{
	Creation   *creation = arg;
	AwsCatalog *catalog = creation->catalog;
	AwsTable	table;

	if (!get_table(catalog, arena, creation->ident, &table) ||
		!points_to(&table, creation->location))
		return;
	check_attempt(catalog, &table, 0);
	creation->exists =
		!try_write(catalog, arena, catalog->dialect->delete_table(catalog, arena, &table));
}

static bool
undo_create(Catalog *base, const TableCommit *commit)
{
	Creation	creation = {(AwsCatalog *) base, commit->ident, commit->metadata_file, true};

	if (!http_run_cleanup(drop_if_unchanged, &creation, NULL))
		lake_log(LAKE_LOG_WARNING, "could not remove new table \"%s.%s\" from %s",
				 commit->ident.name_space, commit->ident.name, base->description);
	return !creation.exists;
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
 * Reads a record again after a conflict.  Returns CATALOG_GONE if no table has its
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

static CommitResult
drop_table(Catalog *base, LakeArena *arena, TableIdent ident, const LakeTable *expected,
		   bool purge, TableHandle *last)
{
	AwsCatalog *catalog = (AwsCatalog *) base;
	CommitResult result = CATALOG_OK;
	AwsTable	table;

	(void) purge;
	if (!get_table(catalog, arena, ident, &table))
		return CATALOG_GONE;
	if (expected != NULL && !is_same_table(catalog, arena, &table, expected->metadata_location))
		return CATALOG_STALE;
	for (int attempt = 0; result == CATALOG_OK; attempt++)
	{
		check_attempt(catalog, &table, attempt);
		*last = make_handle(table.location);
		if (try_write(catalog, arena, catalog->dialect->delete_table(catalog, arena, &table)))
			break;
		result = reload_table(catalog, arena, &table);
	}
	return result;
}

/* Reads and commits follow a link, but a drop removes only the link. */
static void
check_purge(Catalog *base, LakeArena *arena, TableIdent ident)
{
	AwsTable	table;

	if (get_table((AwsCatalog *) base, arena, ident, &table) && table.is_link)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Drop it without purge, or purge the table in the catalog that owns it.",
						"cannot purge \"%s.%s\" in %s because it is only a link to another table",
						ident.name_space, ident.name, base->description);
}

static CommitResult
rename_table(Catalog *base, LakeArena *arena, TableIdent from, TableIdent to)
{
	AwsCatalog *catalog = (AwsCatalog *) base;
	AwsTable	table;
	AwsTable	other;

	if (!get_table(catalog, arena, from, &table))
		return CATALOG_GONE;
	for (int attempt = 0; !catalog->dialect->get_table(catalog, arena, to, &other); attempt++)
	{
		check_attempt(catalog, &table, attempt);
		(void) create_namespace(base, arena, to.name_space, 0, NULL);
		if (try_write(catalog, arena, catalog->dialect->rename_table(catalog, arena, &table, to)))
			return CATALOG_OK;
		if (reload_table(catalog, arena, &table) != CATALOG_OK)
			return CATALOG_GONE;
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
		.capabilities = CATALOG_CAN_COMMIT | CATALOG_CAN_MANAGE | CATALOG_NEEDS_NETWORK |
		(dialect->rename_table != NULL ? CATALOG_CAN_RENAME : 0),
		.load_table = load_table,
		.list_tables = list_tables,
		.list_namespaces = list_namespaces,
		.prepare = metadata_file_prepare,
		.commit = commit_table,
		.default_location = default_location,
		.create_table = create_table,
		.undo_create = undo_create,
		.drop_table = drop_table,
		.check_purge = check_purge,
		.rename_table = rename_table,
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
