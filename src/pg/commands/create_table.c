/*
 * CREATE FOREIGN TABLE ... OPTIONS (create_if_missing 'true', ...): the lake table
 * comes with its foreign table.
 *
 * The options are orders, not state (decisions 5.2): what was ordered is done
 * once, at the end of the statement, and nothing of it is kept but the field ids
 * of columns.  The first metadata file is written at once, and the catalog's row
 * is one of the transaction: ROLLBACK takes it back, and the file with it.  In a
 * file catalog the file is the table: others see it, empty, before the transaction
 * commits.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_foreign_table.h"
#include "commands/defrem.h"
#include "foreign/fdwapi.h"
#include "lib/ilist.h"
#include "miscadmin.h"
#include "nodes/parsenodes.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/jsonb.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "io/location.h"
#include "io/store.h"
#include "io/uncommitted_files.h"
#include "pg/catalog/catalog_error.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/known_tables.h"
#include "pg/cleanup/ownership.h"
#include "pg/commands/create_table.h"
#include "pg/commands/ddl_definition.h"
#include "pg/config/option.h"
#include "pg/datum/typemap.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/handle.h"
#include "table/table_root.h"
#include "types/type.h"

/* what the options ask for; strings are UTF-8, NULL: not said */
typedef struct CreateOrder
{
	bool		is_given;		/* create_if_missing 'true' */
	bool		has_orders;		/* any of the other options */
	const char *partition_by;
	const char *sort_by;
	const char *location;
	int			format_version; /* 0: not specified */
	int			property_count; /* pairs */
	const char **properties;
} CreateOrder;

/* names of the options, which go once they have been acted on */
static const char *const order_names[] = {
	"create_if_missing", "partition_by", "sort_by", "location",
	"format_version", "properties"
};

/* ---- files of tables that do not come to be ---- */

typedef struct CreatedFile
{
	dlist_node	node;
	int			nest_level;		/* whose end takes it away */
	ObjectStore *store;
	Catalog    *catalog;
	TableCommit commit;
	bool		is_created;		/* create_table has succeeded */
} CreatedFile;

/* in TopTransactionContext, newest first */
static dlist_head created_files = DLIST_STATIC_INIT(created_files);

static void
remove_file(const CreatedFile *file)
{
	if (file->is_created && file->catalog->ops->undo_create != NULL)
		file->catalog->ops->undo_create(file->catalog, &file->commit);
	(void) uncommitted_remove_synced(file->store->uncommitted, 1);
}

static void
forget_files(XactEvent event, void *arg)
{
	dlist_iter	iter;

	/* nobody would know of the files when ROLLBACK PREPARED comes */
	if (event == XACT_EVENT_PRE_PREPARE && !dlist_is_empty(&created_files))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot PREPARE a transaction that has made lake tables")));
	if (event == XACT_EVENT_ABORT)
	{
		dlist_foreach(iter, &created_files)
			remove_file(dlist_container(CreatedFile, node, iter.cur));
	}
	if (event == XACT_EVENT_ABORT || event == XACT_EVENT_COMMIT)
		dlist_init(&created_files);
}

static void
end_subtransaction(SubXactEvent event, SubTransactionId id,
				   SubTransactionId parent, void *arg)
{
	int			nest_level = GetCurrentTransactionNestLevel();
	dlist_mutable_iter iter;

	if (event != SUBXACT_EVENT_ABORT_SUB && event != SUBXACT_EVENT_COMMIT_SUB)
		return;
	dlist_foreach_modify(iter, &created_files)
	{
		CreatedFile *file = dlist_container(CreatedFile, node, iter.cur);

		if (file->nest_level < nest_level)
			continue;
		file->nest_level = nest_level - 1;
		if (event == SUBXACT_EVENT_COMMIT_SUB)
			continue;
		remove_file(file);
		dlist_delete(&file->node);
	}
}

/* store: one that lives as long as the transaction */
static CreatedFile *
begin_file(ObjectStore *store)
{
	static bool is_registered = false;
	CreatedFile *file;

	if (!is_registered)
	{
		RegisterXactCallback(forget_files, NULL);
		RegisterSubXactCallback(end_subtransaction, NULL);
	}
	is_registered = true;
	file = MemoryContextAllocZero(TopTransactionContext, sizeof *file);
	file->nest_level = GetCurrentTransactionNestLevel();
	file->store = store;
	store->uncommitted = uncommitted_create(lake_arena_of(TopTransactionContext));
	dlist_push_head(&created_files, &file->node);
	return file;
}

/* ---- the order ---- */

bool
is_creation_option(const char *name)
{
	for (int i = 0; i < lengthof(order_names); i++)
	{
		if (strcmp(order_names[i], name) == 0)
			return true;
	}
	return false;
}

static void
read_order(Oid relid, CreateOrder *order)
{
	ListCell   *cell;

	memset(order, 0, sizeof *order);
	foreach(cell, GetForeignTable(relid)->options)
	{
		DefElem    *option = lfirst(cell);
		char	   *value = defGetString(option);

		if (!is_creation_option(option->defname))
			continue;
		order->has_orders |= strcmp(option->defname, "create_if_missing") != 0;
		if (strcmp(option->defname, "create_if_missing") == 0)
			order->is_given = defGetBoolean(option);
		else if (strcmp(option->defname, "partition_by") == 0)
			order->partition_by = name_to_lake(value);
		else if (strcmp(option->defname, "sort_by") == 0)
			order->sort_by = name_to_lake(value);
		else if (strcmp(option->defname, "location") == 0)
			order->location = name_to_lake(value);
		else if (strcmp(option->defname, "format_version") == 0)
			order->format_version = pg_strtoint32(value);
		else
			order->properties =
				properties_from_json(DirectFunctionCall1(jsonb_in,
														 CStringGetDatum(value)),
									 &order->property_count);
	}
	if (order->has_orders && !order->is_given)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				 errmsg("options that say how a lake table is made need \"create_if_missing\"")));
}

/* ---- the table ---- */

static LakeSchema *
make_schema(LakeArena *arena, Relation rel)
{
	TupleDesc	desc = RelationGetDescr(rel);
	LakeSchema *schema = lake_alloc(arena, sizeof *schema);

	schema->fields = lake_alloc_array(arena, desc->natts + 1,
									  sizeof *schema->fields);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);
		LakeField  *field = &schema->fields[schema->field_count];
		const char *name;
		int32		id;

		if (attribute->attisdropped ||
			compat_is_virtual_generated(attribute))
			continue;
		options_get_column(RelationGetRelid(rel), attribute->attnum, &name,
						   &id);
		if (id >= 0 && id != schema->field_count + 1)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("column \"%s\" of a new lake table cannot have field id %d",
						   NameStr(attribute->attname), id),
					errdetail("Field ids are assigned in column order."));
		field->name = name != NULL ? name :
			name_to_lake(NameStr(attribute->attname));
		field->required = attribute->attnotnull;
		field->type = typemap_lake_type(arena, attribute->atttypid,
										attribute->atttypmod,
										NameStr(attribute->attname));
		schema->field_count++;
	}
	return schema;
}

static const char *
default_location(Catalog *catalog, TableIdent ident)
{
	const char *location = catalog->ops->default_location(catalog,
														  lake_current_arena(), ident);

	if (location == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				 errmsg("the server has no warehouse to make lake tables in"),
				 errhint("Set the server's option warehouse, or the option location.")));
	return location;
}

static const char *
trimmed(LakeArena *arena, const char *location)
{
	size_t		len = strlen(location);

	while (len > 1 && location[len - 1] == '/')
		len--;
	return lake_strndup(arena, location, len);
}

/* Set up what is needed to undo the creation until the transaction ends. */
static CreatedFile *
begin_creation(Relation rel, const LakeTableOptions *options)
{
	Oid			server_oid = GetForeignServerIdByRelId(RelationGetRelid(rel));
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	CreatedFile *file = begin_file(lake_writing_store(server_oid,
													  rel->rd_rel->relowner));

	file->catalog = registry_open_server(server_oid, file->store);
	file->commit.ident.name_space = pstrdup(options->name_space);
	file->commit.ident.name = pstrdup(options->table);
	MemoryContextSwitchTo(caller);
	return file;
}

/*
 * If another session creates the table first, we map its table instead.  In a
 * transactional catalog that is an error, because our snapshot cannot see it.
 */
static void
add_to_catalog(CreatedFile *file, const TableUpdates *updates)
{
	LakeArena  *arena = lake_arena_of(TopTransactionContext);
	Catalog    *catalog = file->catalog;

	file->commit.updates = updates;
	catalog_prepare(catalog, arena, &file->commit);
	uncommitted_sync(file->store, file->store->uncommitted);
	file->is_created = catalog->ops->create_table(catalog, arena, &file->commit);
	file->commit.updates = NULL;	/* they do not outlive the statement */
	if (!file->is_created && catalog->ops->transactional)
		catalog_throw_duplicate(catalog, file->commit.ident);
}

/* Rejects a table that could not be written to, before it becomes visible. */
static const LakeTable *
check_new_table(const Catalog *catalog, const TableUpdates *updates,
				const CreateOrder *order)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const LakeTable *table = catalog->format->apply(arena, NULL, updates, "");

	table->format->properties->check_changes(arena, catalog->store, table,
											 order->property_count,
											 order->properties);
	(void) table->format->write_options(arena, table);
	return table;
}

/*
 * Checks the directories of the new table before anything is written there.
 *
 * Reading every known table is slow in a large catalog.  A directory with a random
 * name can only overlap a table that encloses its parent, and that has been ruled
 * out if the parent already holds a table.
 */
static void
check_location(KnownTable *table, const CreateOrder *order, const char *location)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	bool		has_sibling = false;

	known_table_locate(table, location);
	if (placement_add_properties(table, order->property_count, order->properties))
		ownership_lock(OWNERSHIP_PLACE);
	else if (order->location == NULL && table->kind == KNOWN_ENTRY)
		has_sibling = table_root_below(arena, table->store,
									   location_parent(arena, table->root),
									   NULL, NULL) != NULL;
	placement_check_new(table,
						has_sibling ? NIL : known_tables_near(table));
}

/* writes the first metadata file and adds the table to the catalog */
static void
make_lake_table(Relation rel, const CreateOrder *order,
				const LakeServerOptions *server,
				const LakeTableOptions *options)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	CreatedFile *file = begin_creation(rel, options);
	ObjectStore *store = file->store;
	TableCreation creation = {
		.location = order->location != NULL ? trimmed(arena, order->location) :
		default_location(file->catalog, file->commit.ident),
		.format_version = order->format_version != 0 ? order->format_version :
		file->catalog->format->default_version,
		.schema = make_schema(arena, rel),
		.partition_by = order->partition_by,
		.sort_by = order->sort_by,
		.property_count = order->property_count,
		.properties = order->properties
	};
	const TableUpdates *updates;
	KnownTable *known = known_table_make(store, server, options, NULL);

	catalog_check_properties(file->catalog, order->property_count,
							 order->properties);
	check_location(known, order, creation.location);
	updates = file->catalog->format->create(arena, &creation);
	known->uuid = check_new_table(file->catalog, updates, order)->uuid;
	add_to_catalog(file, updates);

	/* of two concurrent creations, at least one now sees the other's file */
	placement_check_new(known, NIL);
}

static bool
table_exists(Catalog *catalog, const LakeTableOptions *options)
{
	TableHandle handle;

	return catalog->ops->load_table(catalog, lake_current_arena(),
									options_ident(options), GetActiveSnapshot(),
									&handle);
}

/* An existing table is mapped only if it has the settings that were asked for. */
static void
check_existing(Relation rel, const CreateOrder *order,
			   const LakeTableOptions *options)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	const LakeSelector current = {LAKE_SELECT_CURRENT};
	const LakeOpen how = {.selector = &current, .without_columns = true};
	const TableCreation creation = {
		.location = order->location == NULL ? NULL :
		trimmed(arena, order->location),
		.format_version = order->format_version,
		.partition_by = order->partition_by,
		.sort_by = order->sort_by,
		.property_count = order->property_count,
		.properties = order->properties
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
}

/* ---- the foreign table ---- */

List *
without_creation_options(List *options)
{
	for (int i = 0; i < lengthof(order_names); i++)
		options = ddl_with_option(options, order_names[i], NULL);
	return options;
}

static void
check_catalog(Oid relid, const CreateOrder *order,
			  const LakeServerOptions *server,
			  const LakeTableOptions *options)
{
	if (options->metadata_location != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				 errmsg("options \"create_if_missing\" and \"metadata_location\" exclude each other")));
	if (options->selector.kind != LAKE_SELECT_CURRENT)
		ereport(ERROR,
				(errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				 errmsg("a lake table cannot be made as an old version of itself"),
				 errhint("Leave out the options snapshot_id, as_of_timestamp and ref.")));
	server_check_catalog(GetForeignServer(GetForeignServerIdByRelId(relid)),
						 server);
	if (order->location != NULL &&
		catalog_is_path_based(registry_catalog(server, NULL, NULL)))
		ereport(ERROR,
				(errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				 errmsg("option \"location\" cannot be given for a table of a file catalog"),
				 errdetail("Its namespace and name say where it is.")));
}

bool
create_lake_table(Oid relid)
{
	LakeServerOptions server;
	LakeTableOptions options;
	CreateOrder order;
	Relation	rel;
	Catalog    *catalog;
	bool		has_columns = get_attname(relid, 1, true) != NULL;
	List	   *stored = without_creation_options(GetForeignTable(relid)->options);

	read_order(relid, &order);
	if (order.is_given && ddl_get_option(stored, "schema_changes") == NULL)
		stored = ddl_with_option(stored, "schema_changes", "lake");
	ddl_store_table_options(relid, stored);
	if (!order.is_given)
		return false;
	options_get_server(GetForeignServerIdByRelId(relid), &server);
	options_get_table(relid, &options);
	check_catalog(relid, &order, &server, &options);
	properties_check(lake_format(), order.property_count, order.properties);
	rel = table_open(relid, NoLock);
	catalog = registry_catalog(&server, NULL,
							   lake_server_store(GetForeignServerIdByRelId(relid),
												 rel->rd_rel->relowner));
	if (table_exists(catalog, &options))
		check_existing(rel, &order, &options);
	else
	{
		if (!has_columns)
			ereport(ERROR,
					(errcode(ERRCODE_INVALID_TABLE_DEFINITION),
					 errmsg("lake table \"%s.%s\" does not exist and cannot be made without columns",
							name_from_lake(options.name_space),
							name_from_lake(options.table))));
		make_lake_table(rel, &order, &server, &options);
		/* Another session may have created it first. */
		if (order.has_orders && !catalog->ops->transactional)
			check_existing(rel, &order, &options);
		if (order.sort_by != NULL)
			ereport(NOTICE,
					(errmsg("lakefdw does not sort the rows that it writes"),
					 errdetail("Option \"sort_by\" sets the table's sort order for other engines.")));
	}
	table_close(rel, NoLock);
	CommandCounterIncrement();
	return true;
}
