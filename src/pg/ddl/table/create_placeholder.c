/*
 * Defining placeholders for the tables that a dump restores; see catalog/placeholder.c.
 */
#include "postgres.h"

#include "access/table.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "utils/rel.h"

#include "io/location.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/hosted_commit.h"
#include "pg/catalog/placeholder.h"
#include "pg/catalog/registry.h"
#include "pg/catalog/restored_place.h"
#include "pg/catalog/table_settings.h"
#include "pg/config/option.h"
#include "pg/ddl/table/create_metadata.h"
#include "pg/ddl/table/create_placeholder.h"
#include "pg/relation/relation.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/catalog.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/handle.h"
#include "types/type.h"

/*
 * A restore cannot check a location, since the table's owner and the other tables arrive later.
 * So the location must not depend on the table's names: by renaming it, a role could add files to
 * a directory that another role's table reads.  The catalog appends a random suffix.
 */
static const TableIdent placeholder_directory = {"lakefdw_restored", "table"};

/* The new UUID makes the foreign table match its columns by name, as its ids are the original's. */
static Placeholder
make_placeholder(Oid relid, Catalog *catalog, const LakeTableOptions *options)
{
	LakeArena  *arena = lake_current_arena();
	const TableFormat *format = catalog->format;
	Relation	rel = table_open(relid, AccessShareLock);
	const char *settings = options_find(GetForeignTable(relid)->options, OPTION_TABLE_SETTINGS);
	TableCreation creation = {
		.location = creation_default_location(catalog, placeholder_directory),
		.schema = creation_make_schema(arena, rel, format, table_settings_version(settings), true),
		.uuid = options->table_uuid == NULL ? NULL : placeholder_uuid(options->table_uuid)
	};
	Placeholder result = {relid};
	EncodedMetadata file;

	for (int i = 0; i < creation.schema->field_count; i++)
	{
		LakeField  *field = &creation.schema->fields[i];

		/* Until a refresh, a mirror's renamed column keeps its lake name. */
		while (lake_schema_find_name(creation.schema, field->name) != field)
			field->name = psprintf("%s_", field->name);
	}
	table_settings_apply(&creation, settings);
	if (options->primary_key != NULL)
		creation_add_identifiers(creation.schema, rel, options->primary_key);
	creation_add_recorded_types(&creation, RelationGetDescr(rel));
	table_close(rel, NoLock);
	file = format->encode(arena, NULL, format->create(arena, &creation), false);
	restored_place_note_creation(file.table->uuid);
	result.location = psprintf("%s/00000-%s%s", file.directory, file.table->uuid, file.suffix);
	result.metadata = pnstrdup((const char *) file.contents.data, file.contents.len);
	return result;
}

typedef struct PlaceholderRequest
{
	Oid			relid;
	PlaceholderCause cause;
} PlaceholderRequest;

/* lake_try callback.  Of several foreign tables, one that shares the schema defines it. */
static void
set_placeholder(void *arg)
{
	const PlaceholderRequest *request = arg;
	LakeServerOptions server;
	LakeTableOptions options;
	Catalog    *catalog;
	Placeholder old;
	Placeholder new;
	TableHandle handle;
	bool		exists;
	bool		is_wanted;

	options_get_server(GetForeignServerIdByRelId(request->relid), &server);
	options_get_table(request->relid, &options);
	if (options_path(&options) != NULL || !placeholder_is_supported(&server))
		return;
	catalog = registry_catalog(&server, NULL, NULL);
	if (!catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
		return;
	server_check_may_map(GetForeignServer(server.oid), &server, GetUserId());
	exists = placeholder_lock(&server, options_ident(&options), &old);
	if (request->cause != PLACEHOLDER_RESTORED)
		is_wanted = exists && old.relid == request->relid;
	else if (exists)
		is_wanted = options.shares_schema && OidIsValid(old.relid);
	else
		is_wanted = !catalog_identity_has_dump() &&
			!catalog->ops->load_table(catalog, lake_current_arena(), options_ident(&options), NULL,
									  &handle);
	if (!is_wanted || (request->cause == PLACEHOLDER_SERVER_CHANGED &&
					   (server.warehouse == NULL || path_is_below(old.location, server.warehouse))))
		return;
	new = make_placeholder(request->relid, catalog, &options);
	if (exists)
		placeholder_delete(&old);
	placeholder_insert(&server, options_ident(&options), &new);
}

/* An error must not disturb a full restore. */
void
create_placeholder(Oid relid, PlaceholderCause cause)
{
	if (cause != PLACEHOLDER_RESTORED || session_restores_dump())
		(void) lake_try(set_placeholder, &(PlaceholderRequest) {relid, cause});
}

bool
has_own_catalog(Oid relid)
{
	LakeServerOptions server;
	LakeTableOptions options;

	options_get_server(GetForeignServerIdByRelId(relid), &server);
	options_parse_identity(GetForeignTable(relid)->options, &options);
	return placeholder_is_possible(&server, &options);
}

typedef struct EntryLookup
{
	Oid			relid;
	bool		is_found;
} EntryLookup;

/* lake_try callback */
static void
find_entry(void *arg)
{
	EntryLookup *lookup = arg;
	LakeServerOptions server;
	LakeTableOptions options;
	CatalogEntry entry;

	options_get_server(GetForeignServerIdByRelId(lookup->relid), &server);
	options_get_table(lookup->relid, &options);
	lookup->is_found = has_own_catalog(lookup->relid) &&
		hosted_catalog_latest(&server, options_ident(&options), &entry);
}

bool
has_hosted_entry(Oid relid)
{
	EntryLookup lookup = {relid};

	return lake_try(find_entry, &lookup) == NULL && lookup.is_found;
}
