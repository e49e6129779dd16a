/*
 * Creation of lake tables by CREATE FOREIGN TABLE with create_if_missing.
 *
 * Creation options are applied once, at the end of the statement, and then
 * removed from the foreign table.  The first metadata file is written
 * immediately, and deleted if the (sub)transaction aborts.  A hosted catalog's
 * entry is transactional.  In any other catalog, other sessions see
 * an empty table before the transaction commits.
 */
#include "postgres.h"

#include <ctype.h>

#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "commands/defrem.h"
#include "common/string.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "nodes/parsenodes.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/random.h"
#include "catalogs/file_catalog.h"
#include "io/file.h"
#include "io/location.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "pg/catalog/catalog_error.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/confinement.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/placeholder.h"
#include "pg/catalog/registry.h"
#include "pg/catalog/upload_batch.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/placement.h"
#include "pg/config/option.h"
#include "pg/ddl/alter_server.h"
#include "pg/ddl/column_field.h"
#include "pg/ddl/create_table.h"
#include "pg/ddl/create_undo.h"
#include "pg/ddl/ddl_definition.h"
#include "pg/ddl/recorded_type.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/access.h"
#include "pg/relation/layout_check.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/pin.h"
#include "pg/relation/primary_key.h"
#include "pg/relation/relation.h"
#include "pg/relation/replica.h"
#include "pg/util/audit.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "runtime/array.h"
#include "table/catalog.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/handle.h"
#include "table/history.h"
#include "table/table_root.h"
#include "types/type.h"

/* Parsed creation options.  Strings are UTF-8, or NULL if not specified. */
typedef struct CreateRequest
{
	Oid			relid;			/* the foreign table */
	Oid			role;			/* must be allowed to map the server's tables */
	bool		create_if_missing;
	bool		must_be_new;	/* is an existing lake table an error? */
	bool		is_placed;		/* did we choose the option "location"? */
	bool		has_options;	/* was any option below specified? */
	const char *partition_by;
	const char *sort_by;
	const char *location;
	int			format_version; /* 0 if not specified */
	int			property_count; /* number of key/value pairs */
	const KeyValue *properties;
	bool		is_batched;		/* see upload_batch.h */
} CreateRequest;

/* Options that are removed from the foreign table once applied. */
static const char *const creation_options[] = {
	"create_if_missing", "partition_by", "sort_by", "location",
	"format_version", "properties"
};

static const KeyValue maintained[] = {{"lakefdw.maintenance.enabled", "true"}, {NULL}};

/* See create_table_require_new() and create_table_supply(). */
static const RangeVar *required_new = NULL;
static const SuppliedTable *supplied_table = NULL;

/* ---- creation options ---- */

bool
is_creation_option(List *options, const char *name)
{
	/* A table that is addressed by path keeps its location. */
	if (strcmp(name, "location") == 0 && options_find(options, "format") != NULL)
		return false;
	for (int i = 0; i < lengthof(creation_options); i++)
	{
		if (strcmp(creation_options[i], name) == 0)
			return true;
	}
	return false;
}

/* Parses the creation options of a foreign table. */
static void
parse_creation_options(Oid relid, CreateRequest *request)
{
	List	   *options = GetForeignTable(relid)->options;

	memset(request, 0, sizeof *request);
	request->relid = relid;
	request->must_be_new = required_new != NULL &&
		RangeVarGetRelid(required_new, NoLock, true) == relid;
	foreach_ptr(DefElem, option, options)
	{
		char	   *value = defGetString(option);

		if (!is_creation_option(options, option->defname))
			continue;
		request->has_options |= strcmp(option->defname, "create_if_missing") != 0;
		if (strcmp(option->defname, "create_if_missing") == 0)
			request->create_if_missing = defGetBoolean(option);
		else if (strcmp(option->defname, "partition_by") == 0)
			request->partition_by = name_to_lake(value);
		else if (strcmp(option->defname, "sort_by") == 0)
			request->sort_by = name_to_lake(value);
		else if (strcmp(option->defname, "location") == 0)
			request->location = name_to_lake(value);
		else if (strcmp(option->defname, "format_version") == 0)
			request->format_version = pg_strtoint32(value);
		else
			request->properties =
				properties_from_json(DirectFunctionCall1(jsonb_in,
														 CStringGetDatum(value)),
									 &request->property_count);
	}
	if (request->has_options && !request->create_if_missing)
		ereport(ERROR,
				errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				errmsg("table creation options require \"create_if_missing\""));
}

/* ---- the lake table ---- */

/* Derives a lake schema from the stored columns, without field ids. */
static LakeSchema *
make_schema(LakeArena *arena, Relation rel, bool with_defaults, bool checks_ids)
{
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
		if (checks_ids && id >= 0 && id != schema->field_count + 1)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("column \"%s\" of a new lake table cannot have field id %d",
						   NameStr(attribute->attname), id),
					errdetail("Field ids are assigned in column order."));
		schema->fields[schema->field_count++] =
			column_lake_field(RelationGetRelid(rel), attribute->attnum,
							  NameStr(attribute->attname), with_defaults);
	}
	return schema;
}

/* Makes the key's columns the identifier fields, whose ids will follow the column order. */
static void
add_identifiers(LakeSchema *schema, Relation rel, const char *primary_key)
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

/* Adds the recorded types of the columns to the properties of a new table. */
static void
add_recorded_types(TableCreation *creation, TupleDesc desc)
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
		add_recorded_types(creation, RelationGetDescr(rel));
		add_default_properties(creation, infinity);
	}
	else if (options->is_managed)
		add_default_properties(creation, maintained);
	add_default_properties(creation, catalog->table_defaults);
	add_default_properties(creation,
						   replica_table.default_properties(RelationGetRelid(rel), catalog));
}

/* Returns the location for a new table, or NULL if a server will choose it. */
static const char *
default_location(Catalog *catalog, TableIdent ident)
{
	const char *location = catalog_new_location(catalog, lake_current_arena(), ident);

	if (location == NULL && !catalog_has(catalog, CATALOG_WRITES_METADATA))
		ereport(ERROR,
				errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				errmsg("cannot create a lake table on a server without a warehouse"),
				errhint("Set the server's warehouse option or the table's location option."));
	return location;
}

static const char *
trim_slashes(LakeArena *arena, const char *location)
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

/* Validates the definition and location, and creates the lake table.  Returns its UUID. */
static const char *
create_new_table(Relation rel, const CreateRequest *request,
				 const LakeServerOptions *server,
				 const LakeTableOptions *options)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	CreatedFile *file = begin_creation(rel, request, options);
	TableCreation creation = {
		.location = request->location != NULL ? trim_slashes(arena, request->location) :
		default_location(file->catalog, file->commit.ident),
		.format_version = request->format_version != 0 ? request->format_version :
		file->catalog->format->default_version,
		.partition_by = request->partition_by,
		.sort_by = request->sort_by,
		.property_count = request->property_count,
		.properties = request->properties
	};
	CleanupTable *known = cleanup_table_make(server, options, file->catalog, NULL);

	creation.schema =
		make_schema(arena, rel,
					creation.format_version >= file->catalog->format->field_defaults_since, true);
	if (options->primary_key != NULL)
		add_identifiers(creation.schema, rel, options->primary_key);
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

/* Like create_new_table(), for a supplied definition. */
static const char *
create_supplied_table(Relation rel, const CreateRequest *request, const SuppliedTable *supplied)
{
	CleanupTable *known = create_table_check_supplied(supplied);

	add_to_catalog(begin_creation(rel, request, &supplied->entry), request, supplied->updates);
	placement_check_new(known, supplied->table->location, GetUserId());
	confine_new_table(known, supplied->table);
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
	updates = format->copy(arena, source->table, version,
						   default_location(file->catalog, file->commit.ident));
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
	pin_note_creation(lake_table_key(source->server, &options));
	table_close(rel, NoLock);
	return table;
}

void
create_table_supply(const SuppliedTable *supplied)
{
	supplied_table = supplied;
}

/* Does the catalog have the table, as of the active snapshot? */
static bool
table_exists(Catalog *catalog, const LakeTableOptions *options)
{
	TableHandle handle;

	return catalog->ops->load_table(catalog, lake_current_arena(),
									options_ident(options), GetActiveSnapshot(),
									&handle);
}

/* Otherwise, dropping a foreign table and loading it again would silently double its rows. */
static void
report_reuse(const LakeRelation *relation)
{
	const LakeSnapshot *snapshot = relation->table->current_snapshot;

	/* In some formats, even the creation of a table is a snapshot. */
	if (snapshot != NULL && (snapshot->parent_id != -1 || snapshot->total_data_files != 0))
		ereport(NOTICE,
				errmsg("foreign table \"%s\" uses an existing lake table and its rows",
					   relation->name));
}

/* Raises an error unless the existing table matches the creation options. */
static void
check_existing(Relation rel, const CreateRequest *request,
			   const LakeTableOptions *options)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const LakeSelector current = {LAKE_SELECT_CURRENT};
	const LakeOpen how = {.selector = &current, .without_columns = true};
	const TableCreation creation = {
		.location = request->location == NULL ? NULL :
		trim_slashes(arena, request->location),
		.format_version = request->format_version,
		.partition_by = request->partition_by,
		.sort_by = request->sort_by,
		.property_count = request->property_count,
		.properties = request->properties
	};
	LakeRelation *relation = lake_relation_open(RelationGetRelid(rel), &how);
	const TableFormat *format = relation->table->format;
	const char *option;

	format_require_writable(format);
	option = format->creation_mismatch(arena, relation->store, relation->table,
									   &creation);
	if (option != NULL)
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_TABLE),
				errmsg("lake table \"%s.%s\" already exists and does not match option \"%s\"",
					   name_from_lake(options->name_space),
					   name_from_lake(options->table), option),
				errhint("Omit the option to use the existing table."));
	report_reuse(relation);
}

/* ---- the foreign table ---- */

List *
without_creation_options(List *options)
{
	for (int i = 0; i < lengthof(creation_options); i++)
	{
		if (is_creation_option(options, creation_options[i]))
			options = ddl_with_option(options, creation_options[i], NULL);
	}
	return options;
}

/* Rejects table and server options that do not allow creating the table. */
static void
check_catalog(Oid relid, const CreateRequest *request,
			  const LakeServerOptions *server,
			  const LakeTableOptions *options)
{
	if (options->metadata_location != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				errmsg("options \"create_if_missing\" and \"metadata_location\" are mutually exclusive"));
	if (options->format != NULL && !registry_manages_by_path(options->format))
		ereport(ERROR,
				errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				errmsg("option \"create_if_missing\" cannot be used with format \"%s\"",
					   options->format),
				errdetail("Tables of this format cannot be created at a location."));
	if (options->selector.kind != LAKE_SELECT_CURRENT)
		ereport(ERROR,
				errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				errmsg("option \"create_if_missing\" cannot be combined with a time travel option"),
				errhint("Omit the options snapshot, as_of and ref."));
	if (options->format == NULL)
		registry_check_entry_name(options_ident(options));
	server_check_catalog(GetForeignServer(GetForeignServerIdByRelId(relid)),
						 server);
	if (request->location != NULL &&
		catalog_has(registry_catalog(server, NULL, NULL), CATALOG_DICTATES_LOCATION))
		ereport(ERROR,
				errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				errmsg("option \"location\" cannot be specified for a table in a file catalog"),
				errdetail("The table's namespace and name determine its location."));
}

/*
 * Returns a directory for a managed table that is its own catalog.  The files of a dropped
 * table remain for a while, so the name must be unique.
 */
static const char *
choose_location(Oid relid)
{
	const char *schema = get_namespace_name(get_rel_namespace(relid));
	LakeArena  *arena = lake_current_arena();
	LakeServerOptions server;
	char		uuid[37];

	options_get_server(GetForeignServerIdByRelId(relid), &server);
	if (server.warehouse == NULL || catalog_has(registry_catalog(&server, NULL, NULL),
												CATALOG_WRITES_METADATA))
		ereport(ERROR,
				errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				errmsg("cannot create a lake table on a server without a warehouse directory"),
				errhint("Set the table's location option."));
	create_table_check_names(server.oid, relation_owner(relid), schema, get_rel_name(relid));
	random_uuid(uuid);
	return name_from_lake(psprintf("%s-%s",
								   catalog_default_location(arena, server.warehouse,
															name_to_lake(schema),
															name_to_lake(get_rel_name(relid))),
								   strrchr(uuid, '-') + 1));
}

/* Replaces the creation options by the defaults of the others, and parses the result. */
static void
store_options(CreateRequest *request, LakeTableOptions *options)
{
	Oid			relid = request->relid;
	List	   *stored = without_creation_options(GetForeignTable(relid)->options);

	request->is_placed = ddl_get_option(stored, "format") != NULL &&
		ddl_get_option(stored, "location") == NULL;
	if (request->is_placed &&
		(!request->create_if_missing || strcmp(ddl_get_option(stored, "managed"), "true") != 0))
		ereport(ERROR,
				errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				errmsg("option \"format\" requires option \"location\""));
	if (request->is_placed)
		stored = ddl_with_option(stored, "location", choose_location(relid));
	options_parse_table(stored, options);
	if (options_path(options) == NULL && ddl_get_option(stored, "namespace") == NULL)
		stored = ddl_with_option(stored, "namespace", get_namespace_name(get_rel_namespace(relid)));
	if (options_path(options) == NULL && ddl_get_option(stored, "table") == NULL)
		stored = ddl_with_option(stored, "table", get_rel_name(relid));
	if (request->create_if_missing && ddl_get_option(stored, "schema_changes") == NULL)
		stored = ddl_with_option(stored, "schema_changes", "lake");

	if (options->is_managed)
		table_check_may_manage(relid);

	/* An earlier table with this OID may have left its record. */
	managed_record(relid, NULL);
	if (options->is_managed && request->create_if_missing)
		stored = ddl_with_option(stored, "table_uuid", NULL);
	else if (options->is_managed)
		server_check_may_manage(GetForeignServerIdByRelId(relid));
	ddl_store_table_options(relid, stored);
	options_parse_table(stored, options);
	if (options->is_managed && !request->create_if_missing)
	{
		if (options->table_uuid != NULL)
			managed_check_unique(relid, options);
		managed_record(relid, options);
	}
}

/*
 * Returns the role whose right to map tables counts.  The server has checked USAGE, which is
 * enough for a managed table.  But choosing its name in the lake would let a role supply a
 * table that the foreign tables or engines of others expect there.
 */
static Oid
creating_role(Relation rel, const LakeServerOptions *server, const LakeTableOptions *options)
{
	bool		is_own = options->is_managed && options->location == NULL &&
		strcmp(name_from_lake(options->table), RelationGetRelationName(rel)) == 0 &&
		strcmp(name_from_lake(options->name_space),
		   get_namespace_name(RelationGetNamespace(rel))) == 0;

	return is_own ? server->owner : rel->rd_rel->relowner;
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

const RangeVar *
create_table_require_new(const RangeVar *relation)
{
	const RangeVar *previous = required_new;

	required_new = relation;
	return previous;
}

bool
create_lake_table(Oid relid)
{
	LakeServerOptions server;
	LakeTableOptions options;
	CreateRequest request;
	Relation	rel;
	Catalog    *catalog;
	bool		has_columns = get_attname(relid, 1, true) != NULL;
	const char *uuid;

	parse_creation_options(relid, &request);
	store_options(&request, &options);
	if (!request.create_if_missing)
		return false;
	options_get_server(GetForeignServerIdByRelId(relid), &server);
	check_catalog(relid, &request, &server, &options);
	rel = table_open(relid, NoLock);
	request.must_be_new |= options.is_managed;
	request.role = request.is_placed ? server.owner : creating_role(rel, &server, &options);
	access_check_location(&server, &options, request.role);
	catalog = registry_catalog(&server, &options, lake_server_store(server.oid, request.role));
	if (request.location != NULL || (options.location != NULL && !request.is_placed))
		access_check_directory(&server, catalog->store, "option", "location");
	access_check_properties(&server, catalog->store, catalog->format,
							request.property_count, request.properties);
	properties_check(catalog->format, request.property_count, request.properties);
	if (table_exists(catalog, &options))
	{
		if (request.must_be_new)
			catalog_throw_duplicate(catalog, options_ident(&options));
		check_existing(rel, &request, &options);
	}
	else
	{
		bool		is_supplied = supplied_table != NULL &&
			strcmp(lake_table_key(&supplied_table->server, &supplied_table->entry),
			   lake_table_key(&server, &options)) == 0;

		if (!has_columns && !is_supplied)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_TABLE_DEFINITION),
					errmsg("lake table \"%s.%s\" does not exist and cannot be created without columns",
						   name_from_lake(options.name_space),
						   name_from_lake(options.table)));
		if (request.location == NULL && options.location == NULL)
			create_table_check_names(server.oid, rel->rd_rel->relowner,
									 name_from_lake(options.name_space),
									 name_from_lake(options.table));
		uuid = is_supplied ? create_supplied_table(rel, &request, supplied_table) :
			create_new_table(rel, &request, &server, &options);
		if (options.is_managed)
		{
			ddl_store_table_options(relid, ddl_with_option(GetForeignTable(relid)->options,
														   "table_uuid", uuid));
			options.table_uuid = uuid;
			managed_record(relid, &options);
		}
		pin_note_creation(lake_table_key(&server, &options));
		/* Another session may have created it first. */
		if (request.has_options && !catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
			check_existing(rel, &request, &options);
	}
	table_close(rel, NoLock);
	CommandCounterIncrement();
	return true;
}

/* ---- tables that a dump restores; see catalog/placeholder.c ---- */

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
	TableCreation creation = {
		.location = default_location(catalog, placeholder_directory),
		.format_version = format->default_version,
		.schema = make_schema(arena, rel, false, false),
		.property_count = 1,
		.properties = &(KeyValue) {PROPERTY_INFINITY, "true"},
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
		if (field->type->kind == LAKE_VARIANT)
			creation.format_version = 3;
	}
	if (options->primary_key != NULL)
		add_identifiers(creation.schema, rel, options->primary_key);
	add_recorded_types(&creation, RelationGetDescr(rel));
	table_close(rel, NoLock);
	file = format->encode(arena, NULL, format->create(arena, &creation), false);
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
