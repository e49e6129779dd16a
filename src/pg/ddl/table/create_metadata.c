/*
 * Writing the first metadata file and the catalog entry of a new lake table.
 *
 * The file is written during the statement, and deleted if the (sub)transaction aborts.
 * A hosted catalog's entry is transactional.  In any other catalog, other sessions see
 * an empty table before the transaction commits.
 */
#include "postgres.h"

#include <ctype.h>

#include "access/table.h"
#include "common/string.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "nodes/parsenodes.h"
#include "utils/acl.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "io/file.h"
#include "io/location.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "pg/catalog/catalog_error.h"
#include "pg/catalog/confinement.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/catalog/restored_place.h"
#include "pg/catalog/upload_batch.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/placement.h"
#include "pg/config/option.h"
#include "pg/ddl/table/alter_server.h"
#include "pg/ddl/table/column_field.h"
#include "pg/ddl/table/create_metadata.h"
#include "pg/ddl/table/create_undo.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/ddl/table/recorded_type.h"
#include "pg/relation/access.h"
#include "pg/relation/layout_check.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/pin.h"
#include "pg/relation/primary_key.h"
#include "pg/relation/relation.h"
#include "pg/relation/replica.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/audit.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "runtime/array.h"
#include "table/catalog.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/history.h"
#include "table/table_root.h"
#include "types/type.h"

static const KeyValue maintained[] = {{PROPERTY_MAINTENANCE, "true"}, {NULL}};

LakeSchema *
creation_make_schema(LakeArena *arena, Relation rel, const TableFormat *format, int version,
					 bool is_restored)
{
	bool		with_defaults = !is_restored && version >= format->field_defaults_since;
	bool		allows_spatial = format_has_spatial_types(format, version);
	TupleDesc	desc = RelationGetDescr(rel);
	LakeSchema *schema = lake_alloc(arena, sizeof *schema);

	schema->fields = lake_alloc_array(arena, desc->natts + 1,
									  sizeof *schema->fields);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);
		const char *name;
		int32		id;

		if (attribute->attisdropped ||
			compat_is_virtual_generated(attribute))
			continue;
		options_get_column(RelationGetRelid(rel), attribute->attnum, &name,
						   &id);
		if (!is_restored && id >= 0 && id != schema->field_count + 1)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("column \"%s\" of a new lake table cannot have field id %d",
						   NameStr(attribute->attname), id),
					errdetail("Field ids are assigned in column order."));
		schema->fields[schema->field_count++] =
			column_lake_field(RelationGetRelid(rel), attribute->attnum,
							  NameStr(attribute->attname), with_defaults);
		column_use_extension_type(&schema->fields[schema->field_count - 1], RelationGetRelid(rel),
								  attribute->attnum, allows_spatial);
	}
	return schema;
}

void
creation_add_identifiers(LakeSchema *schema, Relation rel, const char *primary_key)
{
	ListCell   *cell;

	schema->identifier_ids = palloc_array(int32, RelationGetNumberOfAttributes(rel));
	foreach(cell, primary_key_parse(RelationGetRelid(rel), primary_key))
	{
		bool		is_stored = false;
		int32		id = 0;

		for (int i = 0; i < lfirst_int(cell); i++)
		{
			Form_pg_attribute attribute = TupleDescAttr(RelationGetDescr(rel), i);

			is_stored = !attribute->attisdropped && !compat_is_virtual_generated(attribute);
			id += is_stored;
		}
		primary_key_check_column(RelationGetRelid(rel), lfirst_int(cell),
								 is_stored ? &schema->fields[id - 1] : NULL);
		schema->identifier_ids[schema->identifier_count++] = id;
	}
}

/* Adds those of the properties that the new table does not have yet. */
static void
add_default_properties(TableCreation *creation, const KeyValue *defaults)
{
	LAKE_ARRAY(KeyValue) pairs = {.arena = lake_current_arena()};

	for (int i = 0; i < creation->property_count; i++)
		lake_array_append(&pairs, creation->properties[i]);
	for (; defaults != NULL && defaults->key != NULL; defaults++)
	{
		int			i = 0;

		while (i < creation->property_count && strcmp(pairs.items[i].key, defaults->key) != 0)
			i++;
		if (i == creation->property_count)
			lake_array_append(&pairs, *defaults);
	}
	creation->properties = pairs.items;
	creation->property_count = (int) pairs.count;
}

void
creation_add_recorded_types(TableCreation *creation, TupleDesc desc)
{
	KeyValue   *pairs = palloc_array(KeyValue, creation->property_count + desc->natts);
	int			length;
	int32		id = 0;

	for (length = 0; length < creation->property_count; length++)
		pairs[length] = creation->properties[length];
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);
		const char *value;

		if (attribute->attisdropped || compat_is_virtual_generated(attribute))
			continue;
		value = recorded_type_value(creation->schema->fields[id++].type,
									attribute->atttypid, attribute->atttypmod);
		if (value != NULL)
			pairs[length++] = (KeyValue) {recorded_type_key(id), value};
	}
	creation->properties = pairs;
	creation->property_count = length;
}

/* Adds our own properties and the catalog's to those that the user has given. */
static void
add_properties(TableCreation *creation, Relation rel, const LakeTableOptions *options,
			   const Catalog *catalog)
{
	static const KeyValue infinity[] = {{PROPERTY_INFINITY, "true"}, {NULL}};

	if (options->location == NULL)
	{
		/* Only a catalog's tables assign their field ids in column order. */
		creation_add_recorded_types(creation, RelationGetDescr(rel));
		add_default_properties(creation, infinity);
	}
	else if (options->is_managed)
		add_default_properties(creation, maintained);
	add_default_properties(creation, catalog->table_defaults);
	add_default_properties(creation, property_implied_limit(catalog, NULL, creation->property_count,
															creation->properties));
	add_default_properties(creation,
						   replica_table.default_properties(RelationGetRelid(rel), catalog));
}

const char *
creation_default_location(Catalog *catalog, TableIdent ident)
{
	const char *location = catalog_new_location(catalog, lake_current_arena(), ident);

	if (location == NULL && !catalog_has(catalog, CATALOG_WRITES_METADATA))
		ereport(ERROR,
				errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				errmsg("cannot create a lake table on a server without a warehouse"),
				errhint("Set the server's warehouse option or the table's location option."));
	return location;
}

const char *
creation_trim_slashes(LakeArena *arena, const char *location)
{
	size_t		len = strlen(location);

	while (len > 1 && location[len - 1] == '/')
		len--;
	return lake_strndup(arena, location, len);
}

/* Sets up what is needed to undo the creation until the transaction ends. */
static CreatedFile *
begin_creation(Relation rel, const CreateRequest *request, const LakeTableOptions *options)
{
	Oid			server_oid = GetForeignServerIdByRelId(RelationGetRelid(rel));
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	CreatedFile *file = created_file_begin(lake_writing_store(server_oid, request->role));

	file->catalog = registry_open_entry(server_oid, file->store, options_ident(options),
										options->location != NULL);
	file->commit.is_private = request->is_placed;
	file->commit.ident.name_space = pstrdup(options->name_space);
	file->commit.ident.name = pstrdup(options->table);
	MemoryContextSwitchTo(caller);
	return file;
}

/*
 * Writes the metadata file and creates the catalog entry.
 *
 * If another session creates the table first, we map its table instead.  In a
 * transactional catalog that is an error, because our snapshot cannot see it.
 */
static void
add_to_catalog(CreatedFile *file, const CreateRequest *request, const TableUpdates *updates)
{
	LakeArena  *arena = lake_arena_of(TopTransactionContext);
	Catalog    *catalog = file->catalog;

	file->commit.updates = updates;
	catalog_prepare(catalog, arena, &file->commit);
	Assert(!request->is_batched || catalog_has(catalog, CATALOG_JOINS_TRANSACTION));
	if (request->is_batched)
		upload_batch_add_table(file->store);
	else
		uncommitted_sync(file->store, file->store->uncommitted);
	file->is_created = catalog->ops->create_table(catalog, arena, &file->commit);
	file->commit.updates = NULL;	/* they do not outlive the statement */
	if (!file->is_created &&
		(catalog_has(catalog, CATALOG_JOINS_TRANSACTION) || request->must_be_new))
		catalog_throw_duplicate(catalog, file->commit.ident);
}

/* Rejects a table that could not be written to, before it becomes visible. */
static const LakeTable *
check_new_table(const Catalog *catalog, const TableUpdates *updates,
				const CreateRequest *request)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const LakeTable *table = catalog->format->apply(arena, NULL, updates, "");

	table->format->properties->check_changes(arena, catalog->store, table,
											 request->property_count,
											 request->properties);
	(void) table->format->write_options(arena, table);
	layout_check_partitioning(request->relid, table);
	layout_check_sort_order(request->relid, table);
	return table;
}

/* Sets the directories of the new table; returns whether properties name any. */
static bool
locate_table(CleanupTable *table, const CreateRequest *request, const char *location)
{
	table->metadata_directory =
		location_join(lake_current_arena(), location,
					  table->catalog->format->cleanup->metadata_subdirectory);
	cleanup_table_add(table, location);
	return placement_add_properties(table, request->property_count, request->properties);
}

/* lake_try callback.  A nested namespace can put the table inside another role's. */
static void
check_placed(void *arg)
{
	const CleanupTable *table = arg;

	if (!has_privs_of_role(GetUserId(), table->server->owner))
		placement_check(table, table->version->location, OVERLAP_READERS);
	placement_check_empty(table, NULL);
}

/*
 * Checks and records the directories of a table that a catalog's server has just
 * placed.  Its location and vended credentials are not known earlier.
 */
static void
record_placed_table(CleanupTable *table, const CreateRequest *request, const TableCommit *commit)
{
	Catalog    *catalog = table->catalog;
	ErrorData  *error;

	if (commit->current.metadata == NULL)
		return;
	catalog_attach(catalog, commit->ident, &commit->current);
	table->version = metadata_cache_open(catalog->store, &commit->current, CurrentMemoryContext);
	(void) locate_table(table, request, table->version->location);
	error = catalog->store->is_managed ? NULL : lake_try(check_placed, table);

	/* Some services allow no listing, and therefore no orphan removal either. */
	if (error != NULL && error->sqlerrcode == ERRCODE_INVALID_OBJECT_DEFINITION)
		ReThrowError(error);
	confine_new_table(table, table->version);
}

/*
 * Does the catalog's server decide whether the location is acceptable?  With
 * vended credentials, we have no access to it until the table exists.
 */
static bool
is_placed_by_catalog(const Catalog *catalog, const char *location)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = catalog->store;

	return location == NULL ||
		(catalog_has(catalog, CATALOG_WRITES_METADATA) &&
		 !lake_store_maps_to_local(store, arena, location) &&
		 !lake_store_allows(store, arena, lake_store_canonical(store, arena, location)));
}

/* Creates a table whose location is not ours to check, and may be unknown. */
static void
create_on_server(CreatedFile *file, const CreateRequest *request,
				 const TableCreation *creation)
{
	LakeArena  *arena = lake_current_arena();
	const TableFormat *format = file->catalog->format;
	TableCreation trial = *creation;

	if (trial.location == NULL)
		trial.location = "/unassigned";
	(void) check_new_table(file->catalog, format->create(arena, &trial), request);
	add_to_catalog(file, request, format->create(arena, creation));
}

/*
 * The ancestors are listed only now, since an earlier listing would miss a concurrent creation.
 * A refusal deletes the metadata file, and at worst leaves an orphan in a directory of its own.
 *
 * Opening the new table needs a proof of access, which is requested together with the listings.
 */
static void
check_fresh_table(const CreatedFile *file, const CleanupTable *known, const char *location,
				  Oid owner)
{
	ObjectStore *reader = lake_store_create(known->server, NULL);
	LakeArena  *request = lake_arena_create(lake_current_arena(), "lake new table");

	lake_file_find_ahead(reader, request, file->commit.metadata_file);
	placement_check_name(known, location, owner);
	placement_check_parents(known, location, false);
	(void) lake_file_find(reader, request, file->commit.metadata_file);
	lake_arena_destroy(request);
}

/* Creates a table whose location we check, and sets known->uuid. */
static void
create_at_location(CreatedFile *file, const CreateRequest *request, const TableCreation *creation,
				   CleanupTable *known, Oid owner)
{
	const char *location = creation->location;
	bool		has_paths = locate_table(known, request, location);
	bool		is_fresh = !has_paths && request->location == NULL &&
		placement_is_fresh(known, location);
	const TableUpdates *updates;
	const LakeTable *version;

	if (has_paths)
		ownership_lock_placement(known->server);
	if (is_fresh)
		placement_check_name(known, location, owner);
	else
	{
		placement_check_new(known, location, owner);
		placement_check_empty(known, NULL);
	}
	updates = file->catalog->format->create(lake_current_arena(), creation);
	version = check_new_table(file->catalog, updates, request);
	add_to_catalog(file, request, updates);

	/* A catalog's server assigns a UUID of its own. */
	if (file->commit.current.metadata != NULL)
		version = metadata_cache_open(file->store, &file->commit.current, CurrentMemoryContext);
	known->uuid = version->uuid;

	/* Of two concurrent creations, at least one now sees the other's file. */
	if (is_fresh)
		check_fresh_table(file, known, location, owner);
	else
		placement_check_new(known, location, owner);
	if (file->is_created && known->options->location == NULL)
		confine_new_table(known, version);
}

const char *
create_new_table(Relation rel, const CreateRequest *request,
				 const LakeServerOptions *server,
				 const LakeTableOptions *options)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	CreatedFile *file = begin_creation(rel, request, options);
	TableCreation creation = {
		.location = request->location != NULL ? creation_trim_slashes(arena, request->location) :
		creation_default_location(file->catalog, file->commit.ident),
		.format_version = request->format_version != 0 ? request->format_version :
		file->catalog->format->default_version,
		.partition_by = request->partition_by,
		.sort_by = request->sort_by,
		.property_count = request->property_count,
		.properties = request->properties
	};
	CleanupTable *known = cleanup_table_make(server, options, file->catalog, NULL);

	creation.schema =
		creation_make_schema(arena, rel, file->catalog->format, creation.format_version, false);
	if (options->primary_key != NULL)
		creation_add_identifiers(creation.schema, rel, options->primary_key);
	add_properties(&creation, rel, options, file->catalog);
	catalog_check_properties(file->catalog, request->property_count,
							 request->properties);
	if (is_placed_by_catalog(file->catalog, creation.location))
	{
		create_on_server(file, request, &creation);
		if (file->is_created)
			record_placed_table(known, request, &file->commit);
		return known->version == NULL ? NULL : known->version->uuid;
	}
	create_at_location(file, request, &creation, known, rel->rd_rel->relowner);
	return known->uuid;
}

CleanupTable *
create_table_check_supplied(const SuppliedTable *supplied)
{
	const LakeServerOptions *server = &supplied->server;
	const LakeTable *table = supplied->table;
	ObjectStore *store = lake_writing_store(server->oid, server->owner);
	CleanupTable *known = cleanup_table_make(server, &supplied->entry,
											 registry_catalog(server, NULL, store), NULL);
	CreateRequest request = {0};

	if (!supplied->is_placed)
		access_check_directory(server, store, "option", "location");
	create_table_check_names(server->oid, GetUserId(), name_from_lake(supplied->entry.name_space),
							 name_from_lake(supplied->entry.table));
	request.properties = table->format->properties->list(lake_current_arena(), table,
														 &request.property_count);
	access_check_properties(server, store, table->format, request.property_count,
							request.properties);
	table->format->properties->check_changes(lake_current_arena(), store, table,
											 request.property_count, request.properties);
	if (locate_table(known, &request, table->location))
		ownership_lock_placement(server);

	/* After staging, a link could give the table any unused directory. */
	if (supplied->is_placed &&
		(known->directories == NIL ||
		 !pg_str_endswith(linitial(known->directories), strrchr(table->location, '-'))))
		lake_throw(LAKE_ERROR_DENIED, "the location of the new table is a symbolic link");

	/* With the UUID still unset, this rejects a dropped table's directory. */
	placement_check_new(known, table->location, GetUserId());

	/* Also reject one whose purge has kept only the data files. */
	if (supplied->is_placed && confinement_record(server, known->metadata_directory) != NIL)
		lake_throw(LAKE_ERROR_DENIED, "the location of the new table belongs to a dropped table");
	if (!supplied->has_files)
		placement_check_empty(known, NULL);
	known->uuid = table->uuid;
	return known;
}

const char *
create_supplied_table(Relation rel, const CreateRequest *request, const SuppliedTable *supplied)
{
	CleanupTable *known = create_table_check_supplied(supplied);

	add_to_catalog(begin_creation(rel, request, &supplied->entry), request, supplied->updates);
	placement_check_new(known, supplied->table->location, GetUserId());
	confine_new_table(known, supplied->table);

	/*
	 * In a directory that the client has chosen, the files need not all be
	 * this table's.
	 */
	if (supplied->has_files && !supplied->is_placed)
		confine_forget_origin(known);
	return known->uuid;
}

const LakeTable *
create_table_copy(Oid relid, List *stored, const LakeRelation *source, const LakeVersion *version)
{
	LakeArena  *arena = lake_current_arena();
	const TableFormat *format = source->table->format;
	CreateRequest request = {.relid = relid, .role = source->server->owner, .is_batched = true};
	Relation	rel = table_open(relid, NoLock);
	LakeTableOptions options;
	CreatedFile *file;
	CleanupTable *known;
	const TableUpdates *updates;
	const LakeTable *table;

	options_parse_table(stored, &options);
	table_check_may_manage(relid);
	registry_check_entry_name(options_ident(&options));
	create_table_check_names(source->server_oid, rel->rd_rel->relowner,
							 name_from_lake(options.name_space), name_from_lake(options.table));
	if (OidIsValid(source->relid))
	{
		managed_check_uuid(source->relid, source->options, source->table->uuid);
		audit_access(source->relid, ACL_SELECT);
	}
	file = begin_creation(rel, &request, &options);
	updates = format->copy(arena, source->table, source->store, version,
						   creation_default_location(file->catalog, file->commit.ident));
	table = format->apply(arena, NULL, updates, "");
	known = cleanup_table_make(source->server, &options, file->catalog, NULL);
	(void) locate_table(known, &request, table->location);
	if (placement_is_fresh(known, table->location))
	{
		placement_check_name(known, table->location, rel->rd_rel->relowner);
		placement_check_parents(known, table->location, true);
	}
	else
		placement_check_new(known, table->location, rel->rd_rel->relowner);
	add_to_catalog(file, &request, updates);
	confine_new_table(known, table);
	if (table->current_snapshot != NULL)
	{
		SnapshotIterator *only = table_snapshots(arena, table, source->store);

		confine_share(known, source, snapshot_iterator_next(only, arena)->manifest_list);
	}
	options.table_uuid = table->uuid;
	ddl_store_table_options(relid, ddl_with_option(stored, "table_uuid", table->uuid));
	managed_record(relid, &options);
	restored_place_note_creation(table->uuid);
	pin_note_creation(lake_table_key(source->server, &options));
	table_close(rel, NoLock);
	return table;
}

/* Raises an error if a name is reserved, or has ASCII punctuation other than the given. */
static void
check_plain_name(const char *name, const char *punctuation)
{
	bool		is_plain = strstr(name, SINK_LOG) == NULL;

	for (const char *c = name; *c != '\0'; c++)
		is_plain &= IS_HIGHBIT_SET(*c) || isalnum((unsigned char) *c) ||
			strchr(punctuation, *c) != NULL;
	if (!is_plain)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to use name \"%s\" in the location of a lake table",
					   name),
				errdetail("A name with a special meaning in paths requires the table's owner to have the privileges of the server's owner."),
				errhint("Use letters, digits, underscores and hyphens, and avoid \"%s\".",
						SINK_LOG));
}

/*
 * Names become paths, which catalogs, stores and engines interpret in their own ways.  For a table
 * "a.parquet#", a REST catalog overwrites the object "a.parquet" before we learn the location.  So
 * a role that cannot choose locations gets only names that stand for one ordinary directory.
 */
void
create_table_check_names(Oid server_oid, Oid role, const char *name_space, const char *table)
{
	LakeServerOptions server;

	options_get_server(server_oid, &server);
	if (has_privs_of_role(role, server.owner))
		return;
	check_plain_name(name_space, server.mapping_by_usage ? "_-$ ." : "_-$ ");
	check_plain_name(table, "_-$ ");
}
