/*
 * Keeps a database that was made from a schema-only dump from writing to the original's tables.
 *
 * Such a dump has no row that would show the database to be a copy (catalog_identity.c).  Nor may
 * the database as a whole be read-only, since that is how test databases are made.  But its servers
 * and paths lead to the lake tables of the original.
 *
 * So a restore records the "place" of each server and foreign table, which is the catalog or the
 * directory that its options name.  Until the claim, a table in such a place is writable only if
 * this database has created it.  Pointing the options elsewhere changes the place, and so makes
 * the tables there writable.
 *
 * Any role can pose as a restore.  A record therefore affects only its own server or foreign table.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "foreign/foreign.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "io/location.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/catalog/restored_place.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

#define PLACES "restored_places"
#define CREATED "created_tables"

/* The columns of PLACES, counting from 0.  The first two are indexed. */
enum
{
	PLACES_SERVER,
	PLACES_RELID,				/* InvalidOid in the row of the server itself */
	PLACES_PLACE,
	PLACES_COLUMNS
};

/* Is recorded for options that are invalid at the time, and matches any place */
#define UNKNOWN_PLACE ""

/* ---- places ---- */

/* Returns the canonical form of a location, with the options that choose a remote one's service. */
static const char *
directory_place(const LakeServerOptions *server, const LakeTableOptions *table,
				const char *location)
{
	static const char *const names[] = {
		"endpoint", "azure_account", "azure_endpoint", "gcs_endpoint"
	};
	ObjectStore *store = lake_store_create(server, table);
	const char *place = lake_store_canonical(store, lake_current_arena(), location);

	if (location_has_scheme(place, "file"))
		return place;
	for (size_t i = 0; i < lengthof(names); i++)
	{
		const char *value = options_find(server->all, names[i]);

		if (value != NULL)
			place = psprintf("%s\n%s", place, name_to_lake(value));
	}
	return place;
}

/* Returns the place of a server's catalog.  Only a remote one is independent of the warehouse. */
static const char *
server_place(const LakeServerOptions *server)
{
	const Catalog *catalog = registry_catalog(server, NULL, NULL);

	if (server->warehouse != NULL &&
		catalog_has(catalog, CATALOG_JOINS_TRANSACTION | CATALOG_DICTATES_LOCATION))
		return directory_place(server, NULL, server->warehouse);
	return registry_catalog_key(server);
}

static const char *
table_place(const LakeServerOptions *server, const LakeTableOptions *table)
{
	if (table->location != NULL)
		return directory_place(server, table, table->location);
	return server_place(server);
}

/* ---- recording ---- */

typedef struct PlaceRequest
{
	Oid			server;
	Oid			relid;
	const char *place;			/* the result, in the database's encoding */
} PlaceRequest;

/* lake_try callback: sets the place of a PlaceRequest. */
static void
find_place(void *arg)
{
	PlaceRequest *request = arg;
	LakeServerOptions server;
	LakeTableOptions table = {0};

	options_get_server(request->server, &server);
	if (OidIsValid(request->relid))
		options_get_table(request->relid, &table);
	request->place = name_from_lake(table_place(&server, &table));
}

static Datum
server_name(Oid server_oid)
{
	return DirectFunctionCall1(namein, CStringGetDatum(GetForeignServer(server_oid)->servername));
}

static void
insert_row(const char *table, Datum *values)
{
	Relation	rel = private_table_open(table, RowExclusiveLock);
	bool		nulls[PLACES_COLUMNS] = {false};

	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

void
restored_place_record(Oid server_oid, Oid relid)
{
	PlaceRequest request = {.server = server_oid, .relid = relid, .place = UNKNOWN_PLACE};
	Datum		values[PLACES_COLUMNS];

	/* An error must not disturb the restore. */
	(void) lake_try(find_place, &request);
	values[PLACES_SERVER] = server_name(server_oid);
	values[PLACES_RELID] = ObjectIdGetDatum(relid);
	values[PLACES_PLACE] = CStringGetTextDatum(request.place);
	insert_row(PLACES, values);
}

/* Returns the place in the first row that matches the keys, or NULL. */
static const char *
find_record(ScanKey keys, int count)
{
	Relation	rel = private_table_open(PLACES, AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, linitial_oid(RelationGetIndexList(rel)), count > 0,
										  SnapshotSelf, count, keys);
	HeapTuple	row = systable_getnext(scan);
	const char *place = NULL;
	bool		is_null;

	if (row != NULL)
	{
		Datum		value = heap_getattr(row, PLACES_PLACE + 1, RelationGetDescr(rel), &is_null);

		place = name_to_lake(TextDatumGetCString(value));
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return place;
}

void
restored_place_note_creation(const char *uuid)
{
	Datum		value;

	if (uuid == NULL || find_record(NULL, 0) == NULL)
		return;
	value = CStringGetTextDatum(name_from_lake(uuid));
	insert_row(CREATED, &value);
}

static void
delete_rows(const char *table)
{
	Relation	rel = private_table_open(table, RowExclusiveLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	HeapTuple	row;

	while ((row = systable_getnext(scan)) != NULL)
		extension_table_delete(rel, &row->t_self);
	systable_endscan(scan);
	table_close(rel, NoLock);
}

void
restored_place_forget_all(void)
{
	delete_rows(PLACES);
	delete_rows(CREATED);
	CommandCounterIncrement();
}

/* ---- checking ---- */

/* Returns the recorded place of a foreign table, or of the server for InvalidOid, or NULL. */
static const char *
recorded_place(Oid server_oid, Oid relid)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], PLACES_SERVER + 1, BTEqualStrategyNumber, F_NAMEEQ,
				server_name(server_oid));
	ScanKeyInit(&keys[1], PLACES_RELID + 1, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(relid));
	return find_record(keys, lengthof(keys));
}

static bool
is_same_place(const char *recorded, const char *place)
{
	return strcmp(recorded, UNKNOWN_PLACE) == 0 || strcmp(recorded, place) == 0;
}

/*
 * Do the options still lead to where the dump's did?  A restored table with a path of its own does
 * not follow its server.  Any other table does, also one that has been mapped since the restore.
 */
static bool
is_restored_place(const LakeServerOptions *server, const LakeTableOptions *options)
{
	const char *recorded = NULL;

	if (OidIsValid(options->relid))
		recorded = recorded_place(server->oid, options->relid);
	if (recorded != NULL && is_same_place(recorded, table_place(server, options)))
		return true;
	if (recorded != NULL && options->location != NULL)
		return false;
	recorded = recorded_place(server->oid, InvalidOid);
	return recorded != NULL && is_same_place(recorded, server_place(server));
}

static bool
was_created_here(const LakeTable *table)
{
	Relation	rel;
	bool		is_found;

	if (table->uuid == NULL)
		return false;
	rel = private_table_open(CREATED, AccessShareLock);
	is_found = extension_table_find(rel, "created_tables_uuid", name_from_lake(table->uuid)) != NIL;
	table_close(rel, AccessShareLock);
	return is_found;
}

bool
restored_place_is_shared(const LakeServerOptions *server, const LakeTableOptions *options,
						 const LakeTable *table)
{
	return is_restored_place(server, options) && !was_created_here(table);
}

void
restored_place_check_write(const LakeServerOptions *server, const LakeTableOptions *options,
						   const LakeTable *table)
{
	if (restored_place_is_shared(server, options, table))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot change lake table \"%s\" because this database might be a copy",
					   name_from_lake(options_table_name(options))),
				errdetail("A dump has defined its location, and this database has not created the table."),
				options->location != NULL ?
				errhint("If the original database is no longer in use, call lake.claim_catalog().  In a test database, drop the table and create it again.") :
				errhint("If the original database is no longer in use, call lake.claim_catalog().  In a test database, point the server to another location."));
}

void
restored_place_check_entry(const LakeServerOptions *server, Catalog *catalog, TableIdent ident)
{
	const LakeTableOptions entry = {.name_space = ident.name_space, .table = ident.name};
	TableHandle handle;

	if (catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
		return;
	catalog_identity_check_write();
	if (is_restored_place(server, &entry) &&
		catalog->ops->load_table(catalog, lake_current_arena(), ident, NULL, &handle))
		restored_place_check_write(server, &entry,
								   metadata_cache_open(catalog->store, &handle,
													   CurrentMemoryContext));
}
