/*
 * IMPORT FOREIGN SCHEMA, which also records the tables that it leaves out.
 *
 * import.c builds the statements.  seen_tables.c explains why synchronization needs the record.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/text.h"
#include "pg/ddl/import.h"
#include "pg/ddl/import_schema.h"
#include "pg/relation/lookahead.h"
#include "pg/relation/seen_tables.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* How long IMPORT waits for a table that it leaves out */
#define LEFT_OUT_WAIT_MS 2000

/* A table that IMPORT leaves out */
typedef struct LeftOutTable
{
	ImportTarget *target;
	SeenTable	seen;
	bool		needs_uuid;
} LeftOutTable;

static void
rehearse_left_out(void *arg)
{
	const LeftOutTable *table = arg;

	if (table->needs_uuid)
		import_rehearse(table->target);
}

/* lake_try callback: sets the UUID of a LeftOutTable. */
static void
find_uuid(void *arg)
{
	LeftOutTable *table = arg;

	table->seen.uuid = import_uuid(table->target);
}

/* Stores a LeftOutTable.  Its errors are ignored, since they may be why it was left out. */
static void
record_left_out(void *arg)
{
	LeftOutTable *table = arg;
	MemoryContext work = AllocSetContextCreate(CurrentMemoryContext, "lake import",
											   ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(work);

	if (table->needs_uuid)
		(void) lake_try_briefly(find_uuid, table, LEFT_OUT_WAIT_MS);
	seen_tables_store(&table->seen);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(work);
}

/* Returns the names and paths of the tables that a place's schema maps in its namespace. */
static List *
mapped_names(SeenPlace place)
{
	Oid			schema = get_namespace_oid(place.schema, false);
	List	   *names = NIL;

	foreach_oid(relid, foreign_tables_list(get_foreign_server_oid(place.server, false)))
	{
		LakeTableOptions options;

		if (get_rel_namespace(relid) != schema || !is_lake_foreign_table(relid))
			continue;
		options_parse_identity(GetForeignTable(relid)->options, &options);
		if (options.location != NULL || strings_equal(options.name_space, place.ident.name_space))
			names = lappend(names, unconstify(char *, options.table));
	}
	return names;
}

static bool
has_name(const List *names, const char *wanted)
{
	CHECK_FOR_INTERRUPTS();
	foreach_ptr(const char, name, names)
	{
		if (strings_equal(name, wanted))
			return true;
	}
	return false;
}

/* Records the names in EXCEPT, whose tables may be between a writer's DROP and CREATE. */
static void
record_names(const ImportForeignSchemaStmt *stmt, SeenPlace place, const List *mapped)
{
	foreach_ptr(const RangeVar, name, stmt->table_list)
	{
		place.ident.name = name_to_lake(name->relname);
		if (!has_name(mapped, place.ident.name))
			seen_tables_store(&(SeenTable) {.place = place, .state = SEEN_LEFT_OUT, .uuid = ""});
	}
}

/*
 * Once the namespace is known, LIMIT TO only adds tables.  The first one would be slow if it loaded
 * a large namespace, so it then leaves the UUIDs to the first synchronization.
 */
static void
record_namespace(const ImportForeignSchemaStmt *stmt, Catalog *catalog, List *left_out)
{
	SeenPlace	place = {
		.server = stmt->server_name, .schema = stmt->local_schema,
		.ident.name_space = name_to_lake(stmt->remote_schema)
	};
	bool		is_limited = stmt->list_type == FDW_IMPORT_SCHEMA_LIMIT_TO;
	bool		needs_uuid = !is_limited || list_length(left_out) <= LOOKAHEAD_TABLES ||
		!import_is_remote(catalog);
	List	   *tables = NIL;
	List	   *mapped;

	if ((is_limited && seen_namespace_is_known(place)) || strcmp(place.schema, "pg_temp") == 0)
		return;
	mapped = mapped_names(place);
	if (stmt->list_type == FDW_IMPORT_SCHEMA_EXCEPT)
		record_names(stmt, place, mapped);
	foreach_ptr(ImportTarget, target, left_out)
	{
		LeftOutTable table = {
			.target = target, .seen = {.place = place, .state = SEEN_LEFT_OUT},
			.needs_uuid = needs_uuid
		};

		table.seen.place.ident.name = name_to_lake(target->name);
		if (!has_name(mapped, target->location != NULL ? target->location :
					  table.seen.place.ident.name))
			tables = lappend_copy(tables, table);
	}
	lookahead_run(tables, import_is_remote(catalog) && needs_uuid ? rehearse_left_out : NULL,
				  record_left_out, LEFT_OUT_WAIT_MS, &catalog->store->counters);
	seen_namespace_store(place);
}

List *
lakeImportForeignSchema(ImportForeignSchemaStmt *stmt, Oid server_oid)
{
	Catalog    *catalog = NULL;
	List	   *left_out = NIL;
	List	   *statements = import_statements(stmt, server_oid, &catalog, &left_out);

	if (catalog != NULL)
		record_namespace(stmt, catalog, left_out);
	return statements;
}
