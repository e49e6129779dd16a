/*
 * Keeps a database that was made from a schema-only dump from writing to the original's tables.
 *
 * Such a dump has no row that would show the database to be a copy (catalog_identity.c).  Nor may
 * the database as a whole be read-only, since that is how test databases are made.  But its servers
 * and paths lead to the lake tables of the original.
 *
 * So a restore records the "places" that each server and foreign table names.  Until the claim, a
 * lake table in such a place is writable only if this database has created it.  What counts is
 * where the table itself is, and not how the options lead there.  Records therefore stay when their
 * foreign table or server is dropped.
 *
 * Any role can pose as a restore.  So a record affects only the foreign table that it was made for,
 * unless the role owns the server or the database.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_foreign_server.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/text.h"
#include "io/location.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/catalog/restored_place.h"
#include "pg/config/connection_option.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

#define PLACES "restored_places"
#define CREATED "created_tables"

/* The columns of PLACES, counting from 0.  The first two say which tables a record affects. */
enum
{
	PLACES_SERVER,				/* ANY_SERVER for those of all servers */
	PLACES_RELID,				/* InvalidOid for all of the server */
	PLACES_PLACE,
	PLACES_COLUMNS
};

#define ANY_SERVER ""

/*
 * A place is one of these prefixes and a value.  Directories are canonical, and do not include the
 * endpoint of their bucket, since one service can have many names.
 */
#define PLACE_DIRECTORY "directory "	/* a warehouse, or the location of a
										 * table */
#define PLACE_ALLOWED "allowed "	/* one of allowed_locations */
#define PLACE_SERVICE "service "	/* the host and port of a REST catalog */
#define PLACE_UUID "uuid "		/* a table of a remote catalog */

/* Is recorded for options that are invalid at the time, and matches any table */
#define UNKNOWN_PLACE ""

/* ---- places ---- */

/* Does a table belong to a catalog that is neither in this database nor in the warehouse? */
static bool
has_remote_catalog(const LakeServerOptions *server, const LakeTableOptions *options)
{
	return options_path(options) == NULL && strcmp(server->catalog, DEFAULT_CATALOG) != 0 &&
		strcmp(server->catalog, "file") != 0;
}

/*
 * Returns the host and port of a server's REST catalog, or NULL.  The path, the warehouse and the
 * headers do not count, since a service can ignore them.
 */
static const char *
service_of(const LakeServerOptions *server)
{
	const char *uri = connection_catalog_uri(server->all);
	const char *host = uri == NULL ? NULL : strstr(uri, "://");
	const char *port;

	if (host == NULL)
		return NULL;
	host += strlen("://");
	host = pnstrdup(host, strcspn(host, "/?#"));
	port = strrchr(host, ':');
	if (strings_equal(port, ":80") || strings_equal(port, ":443"))
		return pnstrdup(host, (size_t) (port - host));
	return host;
}

static List *
add_place(List *places, const char *kind, const char *value)
{
	return value == NULL ? places : lappend(places, psprintf("%s%s", kind, name_from_lake(value)));
}

static List *
add_directory(List *places, const char *kind, ObjectStore *store, const char *location)
{
	if (location == NULL)
		return places;
	return add_place(places, kind, lake_store_canonical(store, lake_current_arena(), location));
}

/* ---- recording ---- */

/* The places are in the database's encoding. */
typedef struct PlaceRequest
{
	Oid			server;
	Oid			relid;
	List	   *of_catalog;		/* where the tables of the server's catalog
								 * are */
	List	   *of_table;		/* where only the foreign table's lake table
								 * is */
} PlaceRequest;

/* lake_try callback: sets the places of a PlaceRequest. */
static void
find_places(void *arg)
{
	PlaceRequest *request = arg;
	LakeServerOptions server;
	LakeTableOptions table = {0};
	LakePathRules rules = {0};
	ObjectStore *store;
	List	   *places;

	options_get_server(request->server, &server);
	if (OidIsValid(request->relid))
		options_get_table(request->relid, &table);
	store = lake_store_create(&server, &table);
	if (table.location != NULL)
	{
		request->of_table = add_directory(NIL, PLACE_DIRECTORY, store, table.location);
		return;
	}
	if (has_remote_catalog(&server, &table))
		request->of_table = add_place(NIL, PLACE_UUID, table.table_uuid);
	places = add_directory(NIL, PLACE_DIRECTORY, store, server.warehouse);
	options_allow_list(lake_current_arena(), &rules, server.allowed_locations);
	for (int i = 0; i < rules.allowed_count; i++)
		places = add_directory(places, PLACE_ALLOWED, store, rules.allowed[i]);
	request->of_catalog = add_place(places, PLACE_SERVICE, service_of(&server));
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

static void
insert_places(const char *server, Oid relid, const List *places)
{
	for (int i = 0; i < list_length(places); i++)
	{
		Datum		values[PLACES_COLUMNS] = {
			[PLACES_SERVER] = DirectFunctionCall1(namein, CStringGetDatum(server)),
			[PLACES_RELID] = ObjectIdGetDatum(relid),
			[PLACES_PLACE] = CStringGetTextDatum(list_nth(places, i))
		};

		insert_row(PLACES, values);
	}
}

typedef struct PlaceRecord
{
	const char *server;
	Oid			relid;
	const char *place;			/* in UTF-8 */
} PlaceRecord;

/* Returns all PlaceRecords. */
static List *
read_records(void)
{
	Relation	rel = private_table_open(PLACES, AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, SnapshotSelf, 0, NULL);
	List	   *records = NIL;
	HeapTuple	row;

	while ((row = systable_getnext(scan)) != NULL)
	{
		PlaceRecord *record = palloc(sizeof *record);
		Datum		values[PLACES_COLUMNS];
		bool		nulls[PLACES_COLUMNS];

		heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
		record->server = pstrdup(NameStr(*DatumGetName(values[PLACES_SERVER])));
		record->relid = DatumGetObjectId(values[PLACES_RELID]);
		record->place = name_to_lake(TextDatumGetCString(values[PLACES_PLACE]));
		records = lappend(records, record);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return records;
}

static bool
has_records(void)
{
	Relation	rel = private_table_open(PLACES, AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, SnapshotSelf, 0, NULL);
	bool		result = systable_getnext(scan) != NULL;

	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return result;
}

static bool
is_restored_server(const List *records, const char *name)
{
	foreach_ptr(const PlaceRecord, record, records)
	{
		if (!OidIsValid(record->relid) && strcmp(record->server, name) == 0)
			return true;
	}
	return false;
}

/*
 * Do all servers of a wrapper come from dumps?  If not, the database was in use before, and the
 * tables of the other servers can be its own even if they are in a restored server's warehouse.
 */
static bool
has_only_restored_servers(Oid wrapper)
{
	List	   *records = read_records();
	Relation	rel = table_open(ForeignServerRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	bool		result = true;
	HeapTuple	row;

	while (result && (row = systable_getnext(scan)) != NULL)
	{
		Form_pg_foreign_server server = (Form_pg_foreign_server) GETSTRUCT(row);

		result = server->srvfdw != wrapper || is_restored_server(records, NameStr(server->srvname));
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return result;
}

void
restored_place_record(Oid server_oid, Oid relid)
{
	const ForeignServer *server = GetForeignServer(server_oid);
	PlaceRequest request = {.server = server_oid, .relid = relid};
	bool		owns_database = compat_owns_database(GetUserId());

	/* An error must not disturb the restore. */
	if (lake_try(find_places, &request) != NULL)
	{
		insert_places(server->servername, relid, list_make1(pstrdup(UNKNOWN_PLACE)));
		return;
	}
	insert_places(server->servername, relid, request.of_catalog);
	insert_places(server->servername, relid, request.of_table);
	if (owns_database && !OidIsValid(relid) && has_only_restored_servers(server->fdwid))
		insert_places(ANY_SERVER, InvalidOid, request.of_catalog);
	if (owns_database)
		insert_places(ANY_SERVER, InvalidOid, request.of_table);
	else if (has_privs_of_role(GetUserId(), server->owner))
		insert_places(server->servername, InvalidOid, request.of_table);
}

void
restored_place_note_creation(const char *uuid)
{
	Datum		value;

	if (uuid == NULL || !has_records())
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

/* What the places are compared with */
typedef struct TableSite
{
	List	   *paths;			/* of the table's directory and current
								 * metadata */
	List	   *stray_paths;	/* those of them for which PLACE_ALLOWED
								 * counts */
	const char *service;		/* NULL unless its catalog is a REST one */
	const char *uuid;			/* NULL unless its catalog is remote */
} TableSite;

/*
 * Describes where a lake table is.  A copy of its directory has the same UUID, so that counts only
 * for a remote catalog.  There, the paths also count as they were before the path_map, which does
 * not redirect the commit.
 *
 * allowed_locations can be wide enough to include a test warehouse, or the copy that a restored
 * table has been pointed to.  So it does not count for the paths in those.
 */
static TableSite
site_of(const LakeServerOptions *server, const LakeTableOptions *options, const LakeTable *table,
		bool is_restored)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = lake_store_create(server, options);
	const char *const locations[] = {table->location, table->metadata_location, options->location};
	bool		is_remote = has_remote_catalog(server, options);
	bool		is_repointable = options->location != NULL && is_restored;
	const char *warehouse = is_remote || server->warehouse == NULL ? NULL :
		lake_store_canonical(store, arena, server->warehouse);
	TableSite	site = {
		.service = is_remote ? service_of(server) : NULL,
		.uuid = is_remote ? table->uuid : NULL
	};

	for (size_t i = 0; i < lengthof(locations); i++)
	{
		if (locations[i] == NULL)
			continue;
		site.paths = lappend(site.paths, lake_store_canonical(store, arena, locations[i]));
		if (is_remote)
			site.paths = lappend(site.paths, location_normalize(arena, locations[i]));
	}
	foreach_ptr(char, path, is_repointable ? NIL : site.paths)
	{
		if (warehouse == NULL || !path_is_below(path, warehouse))
			site.stray_paths = lappend(site.stray_paths, path);
	}
	return site;
}

static bool
is_named(const char *place, const char *kind, const char *value)
{
	return value != NULL && text_has_prefix(place, kind) &&
		text_equal_ignore_case(place + strlen(kind), value);
}

static bool
is_below(const char *place, const char *kind, const List *paths)
{
	for (int i = 0; text_has_prefix(place, kind) && i < list_length(paths); i++)
	{
		if (path_is_below(list_nth(paths, i), place + strlen(kind)))
			return true;
	}
	return false;
}

static bool
is_in_place(const TableSite *site, const char *place)
{
	return strcmp(place, UNKNOWN_PLACE) == 0 ||
		is_below(place, PLACE_DIRECTORY, site->paths) ||
		is_below(place, PLACE_ALLOWED, site->stray_paths) ||
		is_named(place, PLACE_SERVICE, site->service) || is_named(place, PLACE_UUID, site->uuid);
}

/* Returns the recorded place that a lake table is in, or NULL. */
static const char *
restored_place_of(const LakeServerOptions *server, const LakeTableOptions *options,
				  const LakeTable *table)
{
	const char *name = GetForeignServer(server->oid)->servername;
	List	   *places = NIL;
	bool		is_restored = false;
	TableSite	site;

	foreach_ptr(const PlaceRecord, record, read_records())
	{
		bool		is_own = OidIsValid(record->relid) && record->relid == options->relid;

		if (strcmp(record->server, ANY_SERVER) == 0 ||
			(strcmp(record->server, name) == 0 && (is_own || !OidIsValid(record->relid))))
		{
			places = lappend(places, unconstify(char *, record->place));
			is_restored |= is_own;
		}
	}
	site = site_of(server, options, table, is_restored);
	foreach_ptr(const char, place, places)
	{
		if (is_in_place(&site, place))
			return place;
	}
	return NULL;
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

/* Returns the place that makes a lake table one of the original's, or NULL. */
static const char *
shared_place(const LakeServerOptions *server, const LakeTableOptions *options,
			 const LakeTable *table)
{
	if (!has_records() || was_created_here(table))
		return NULL;
	return restored_place_of(server, options, table);
}

bool
restored_place_is_shared(const LakeServerOptions *server, const LakeTableOptions *options,
						 const LakeTable *table)
{
	return shared_place(server, options, table) != NULL;
}

void
restored_place_check_write(const LakeServerOptions *server, const LakeTableOptions *options,
						   const LakeTable *table)
{
	const char *place = shared_place(server, options, table);

	if (place == NULL)
		return;
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot change lake table \"%s\" because this database might be a copy",
				   name_from_lake(options_table_name(options))),
			strcmp(place, UNKNOWN_PLACE) == 0 ?
			errdetail("A dump has defined its location, and this database has not created the table.") :
			errdetail("A dump has named \"%s\", and this database has not created the table.",
					  name_from_lake(strchr(place, ' ') + 1)),
			options->location != NULL ?
			errhint("If the original database is no longer in use, call lake.claim_catalog().  In a test database, map a copy of the table from outside that directory, or create a table in a new directory.") :
			errhint("If the original database is no longer in use, call lake.claim_catalog().  In a test database, point the server to another catalog with its own files, or create a new table."));
}

void
restored_place_check_entry(const LakeServerOptions *server, Catalog *catalog, TableIdent ident)
{
	const LakeTableOptions entry = {.name_space = ident.name_space, .table = ident.name};
	TableHandle handle;

	if (catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
		return;
	catalog_identity_check_write();
	if (has_records() &&
		catalog->ops->load_table(catalog, lake_current_arena(), ident, NULL, &handle))
		restored_place_check_write(server, &entry,
								   metadata_cache_open(catalog->store, &handle,
													   CurrentMemoryContext));
}
