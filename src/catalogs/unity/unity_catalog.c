/*
 * The Catalog implementation for Unity Catalog, which has both Iceberg and Delta tables.
 *
 * It extends the REST catalog.  A name is looked up in the Iceberg API first, so a Delta table
 * with Iceberg metadata (UniForm) is an Iceberg table.  The other operations go by the format of
 * the version that they are given.
 */
#include "base/text.h"
#include "catalogs/metadata_file.h"
#include "catalogs/rest/rest_catalog.h"
#include "catalogs/rest/rest_route.h"
#include "catalogs/unity/unity_access.h"
#include "catalogs/unity/unity_catalog.h"
#include "catalogs/unity/unity_commit.h"
#include "delta/delta_format.h"
#include "delta/log/log_listing.h"

typedef struct UnityCatalog
{
	RestCatalog rest;
	CatalogOps	ops;
	const CatalogOps *iceberg;	/* the REST catalog's operations */
	RestAccess *access;
	TableIdent	attached;		/* the Delta table last attached */
	const char *missing_hint;	/* for the latest lookup, or NULL */
} UnityCatalog;

/* ---- reading ---- */

/* Throws unless the refusals of the two APIs mean that there is no table that we could use. */
static void
check_missing(UnityCatalog *unity, LakeArena *arena, TableIdent ident, const HttpResponse *iceberg,
			  const HttpResponse *delta)
{
	RestClient *client = unity->access->client;
	const char *name = rest_table_name(arena, ident);
	StoreError	error;

	if (!rest_is_missing_table(arena, iceberg))
		rest_check(client, arena, delta->status == 403 ? delta : iceberg, "load table", name);
	if (strings_equal(rest_parse_error(arena, delta->body).type, "UnsupportedTableFormatException"))
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"To read its files, create a foreign table with the options format and location.",
						"Unity Catalog serves \"%s\" as neither an Iceberg table nor a Delta table",
						name);
	if (rest_is_missing(arena, delta))
		return;

	/*
	 * An old server has no Delta API, which must not prevent creating Iceberg
	 * tables.
	 */
	rest_describe_error(client, arena, delta, "load Delta table", name, &error);
	unity->missing_hint =
		lake_printf(unity->access->store->arena,
					"If it is an external Delta table, map it by its location.  The catalog's Delta API failed: %s.",
					error.message);
}

static bool
find_table(UnityCatalog *unity, LakeArena *arena, TableIdent ident, TableHandle *handle)
{
	RestAccess *access = unity->access;
	UnityTable	table;

	unity->missing_hint = NULL;
	if (!unity_is_known(access, arena, ident) ||
		unity_describe(access, arena, ident, &table) != NULL || table.is_uniform)
	{
		const HttpResponse *iceberg;
		const HttpResponse *delta;

		unity_forget(access, arena, ident);
		if ((iceberg = rest_access_try_load(access, arena, ident, handle)) == NULL)
			return true;
		if ((delta = unity_describe(access, arena, ident, &table)) != NULL)
		{
			check_missing(unity, arena, ident, iceberg, delta);
			return false;
		}
	}
	*handle = unity_locate(access, arena, ident, &table);
	return true;
}

static bool
load_table(Catalog *catalog, LakeArena *arena, TableIdent ident, void *snapshot,
		   TableHandle *handle)
{
	LakeArena  *scratch = lake_arena_create(arena, "REST request");
	TableHandle loaded;
	bool		found = find_table((UnityCatalog *) catalog, scratch, ident, &loaded);

	(void) snapshot;
	if (found)
		*handle = handle_copy(arena, &loaded);
	lake_arena_destroy(scratch);
	return found;
}

static void
attach(Catalog *catalog, TableIdent ident, const TableHandle *handle)
{
	UnityCatalog *unity = (UnityCatalog *) catalog;
	LakeArena  *arena = catalog->store->arena;
	LakeArena  *scratch = lake_arena_create(arena, "Delta log listing");
	TableHandle own;

	if (!rest_access_adopt(unity->access, ident, handle) &&
		!find_table(unity, scratch, ident, &own))
		lake_throw(LAKE_ERROR_NO_TABLE, "lake table \"%s\" does not exist",
				   rest_table_name(scratch, ident));
	if (handle->format == &delta_format)
	{
		unity->attached.name_space = lake_strdup(arena, ident.name_space);
		unity->attached.name = lake_strdup(arena, ident.name);
		if (handle->metadata == NULL)
			(void) log_recall_commit(scratch, catalog->store, handle->location);
	}
	lake_arena_destroy(scratch);
}

static const char *
missing_hint(Catalog *catalog, LakeArena *arena, TableIdent ident)
{
	(void) arena, (void) ident;
	return ((UnityCatalog *) catalog)->missing_hint;
}

/* ---- committing ---- */

static void
check_writable(Catalog *catalog, LakeArena *arena, const LakeTable *table)
{
	UnityCatalog *unity = (UnityCatalog *) catalog;

	if (table->format != &delta_format || !unity->access->is_read_only)
		return;

	/* Let the next attempt notice a new privilege. */
	unity_forget(unity->access, arena, unity->attached);
	lake_throw_hint(LAKE_ERROR_FORBIDDEN,
					"The identity in the user mapping needs the privilege MODIFY, and the table must be external or have the feature catalogManaged.",
					"Unity Catalog does not allow writing to Delta table \"%s\"",
					rest_table_name(arena, unity->attached));
}

static void
check_commit(Catalog *catalog, LakeArena *arena, const PlannedCommit *plan)
{
	if (plan->base->format == &delta_format)
		unity_check_commit(arena, plan);
	else
		((UnityCatalog *) catalog)->iceberg->check_commit(catalog, arena, plan);
}

/* The hidden file is the transaction's own view of the new version. */
static void
prepare(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	if (commit->base.format == &delta_format)
		commit->metadata_file = metadata_file_write_hidden(arena, catalog->store, &delta_format,
														   commit->base_table, commit->updates);
}

static CommitResult
commit_table(Catalog *catalog, LakeArena *arena, TableCommit *commit)
{
	UnityCatalog *unity = (UnityCatalog *) catalog;

	return commit->base.format == &delta_format ? unity_commit(unity->access, arena, commit) :
		unity->iceberg->commit(catalog, arena, commit);
}

/* ---- dropping and renaming ---- */

/* The Iceberg API would report that the table does not exist. */
static void
reject_delta(UnityCatalog *unity, LakeArena *arena, TableIdent ident, const char *action)
{
	TableHandle handle;
	UnityTable	table;

	if (unity_describe(unity->access, arena, ident, &table) == NULL &&
		rest_access_try_load(unity->access, arena, ident, &handle) != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "%s a Delta table in Unity Catalog is not supported",
				   action);
}

static CommitResult
drop_table(Catalog *catalog, LakeArena *arena, TableIdent ident, const LakeTable *expected,
		   bool purge, TableHandle *last)
{
	UnityCatalog *unity = (UnityCatalog *) catalog;

	reject_delta(unity, arena, ident, "dropping");
	return unity->iceberg->drop_table(catalog, arena, ident, expected, purge, last);
}

static CommitResult
rename_table(Catalog *catalog, LakeArena *arena, TableIdent from, TableIdent to)
{
	UnityCatalog *unity = (UnityCatalog *) catalog;

	reject_delta(unity, arena, from, "renaming");
	return unity->iceberg->rename_table(catalog, arena, from, to);
}

bool
unity_serves(const Catalog *rest)
{
	RemoteOptions *options = ((const RestCatalog *) rest)->options;

	return rest->store != NULL &&
		rest_client_unity(rest_access_get(rest->store, options)->client) != NULL;
}

Catalog *
unity_catalog_create(LakeArena *arena, const Catalog *rest)
{
	RestAccess *access = rest_access_get(rest->store, ((const RestCatalog *) rest)->options);
	UnityCatalog *unity = lake_alloc(arena, sizeof *unity);

	unity->rest = *(const RestCatalog *) rest;
	unity->rest.base.ops = &unity->ops;
	unity->iceberg = rest->ops;
	unity->access = access;
	access->renew_delta = unity_renew;

	unity->ops = *rest->ops;
	unity->ops.load_table = load_table;
	unity->ops.attach = attach;
	unity->ops.missing_hint = missing_hint;
	unity->ops.check_writable = check_writable;
	unity->ops.check_commit = check_commit;
	unity->ops.prepare = prepare;
	unity->ops.commit = commit_table;
	unity->ops.can_commit_tables = NULL;
	unity->ops.drop_table = drop_table;
	unity->ops.rename_table = rename_table;
	return &unity->rest.base;
}
