/*
 * Event triggers that rename and drop the lake table of a managed foreign table.
 *
 * CREATE TABLE sets the option "managed".  If the lake table outlived such a foreign table, its
 * name could not be used again.  But dropping one that is merely mapped would destroy the data
 * of others.
 *
 * Invariants:
 *
 * 1. A table is recorded as managed (relation/managed_record.c) only by the command that creates
 * its lake table, or by a role that could call lake.drop_table().  So owning it is privilege
 * enough.
 *
 * 2. A lake table with another UUID than the option table_uuid is never read, renamed or dropped.
 *
 * 3. DROP FOREIGN TABLE, and any command of a dump, removes only the mapping.
 *
 * 4. A copy of the database changes no entry of an external catalog, since that is the original's.
 *
 * 5. An external catalog cannot roll back, so it is changed last, and never by a command that is
 * part of a larger transaction.  A table that is addressed by its location has no name to change,
 * and dropping it only queues its files.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/pg_namespace.h"
#include "commands/event_trigger.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "tcop/pquery.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/catalog/restored_place.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/other_tables.h"
#include "pg/cleanup/past_definitions.h"
#include "pg/cleanup/recorded_directories.h"
#include "pg/ddl/ddl_event.h"
#include "pg/ddl/table/create_metadata.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/functions/cleanup/drop_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/functions/manage/rename_table.h"
#include "pg/pending/pending_names.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/seen_tables.h"
#include "pg/table_syntax/before_drop.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

PG_FUNCTION_INFO_V1(lakefdw_follow_table);

/* A foreign table as it was before the command */
typedef struct Followed
{
	Oid			relid;
	const char *name;
	const char *schema;			/* NULL if that has been dropped */
	ForeignServer *server;		/* NULL if dropped, or not one of ours */
	LakeServerOptions server_options;
	LakeTableOptions options;
	DroppedTable *definition;	/* NULL unless it was saved for an undrop */
	bool		is_committed;	/* is that the last committed definition? */
	TimestampTz queued_at;		/* set by queue_files() */
	bool		can_undrop;		/* set by drop_transactional() */
	Catalog    *catalog;		/* this and the rest are set by open_entry() */
	TableHandle handle;
	const LakeTable *table;
} Followed;

/* ---- finding the tables ---- */

/* Returns NULL unless the snapshot sees a foreign table. */
static Followed *
read_table(Oid relid, Snapshot snapshot)
{
	HeapTuple	row = system_row(ForeignTableRelationId, ForeignTableRelidIndexId, relid,
								 snapshot);
	Followed   *followed;

	if (row == NULL)
		return NULL;
	followed = palloc0(sizeof *followed);
	followed->relid = relid;
	if (!is_lake_server(((Form_pg_foreign_table) GETSTRUCT(row))->ftserver))
		return followed;
	followed->server = GetForeignServer(((Form_pg_foreign_table) GETSTRUCT(row))->ftserver);
	options_parse_identity(ddl_row_options(FOREIGNTABLEREL, row, Anum_pg_foreign_table_ftoptions),
						   &followed->options);
	row = system_row(RelationRelationId, ClassOidIndexId, relid, snapshot);
	followed->name = NameStr(((Form_pg_class) GETSTRUCT(row))->relname);
	followed->schema = get_namespace_name(((Form_pg_class) GETSTRUCT(row))->relnamespace);
	return followed;
}

/*
 * Returns the OIDs of the relations among the command's objects, and in the
 * schemas that it alters.
 */
static List *
find_relations(EventObjects kind)
{
	List	   *relids = NIL;
	ListCell   *table;

	foreach_ptr(const ObjectAddress, object, ddl_event_objects(kind))
	{
		if (object->classId == RelationRelationId && object->objectSubId == 0)
			relids = lappend_oid(relids, object->objectId);
		if (object->classId != NamespaceRelationId || kind != EVENT_CHANGED)
			continue;
		foreach(table, foreign_tables_list(InvalidOid))
		{
			if (get_rel_namespace(lfirst_oid(table)) == object->objectId)
				relids = lappend_oid(relids, lfirst_oid(table));
		}
		list_sort(relids, list_oid_cmp);
	}
	return relids;
}

/* Returns the foreign tables among those relations, as they were before the command. */
static List *
find_tables(EventObjects kind)
{
	CommandId	start = GetActiveSnapshot()->curcid;
	List	   *tables = NIL;
	ListCell   *cell;

	PushCopiedSnapshot(GetLatestSnapshot());
	GetActiveSnapshot()->curcid = start;
	foreach(cell, find_relations(kind))
	{
		Followed   *followed = read_table(lfirst_oid(cell), GetActiveSnapshot());

		if (followed != NULL)
			tables = lappend(tables, followed);
	}
	PopActiveSnapshot();
	return tables;
}

/* ---- the lake table ---- */

/* Keeps synchronization from importing a lake table that its managed table has left behind. */
static void
leave_behind(const Followed *followed)
{
	const char *uuid = followed->options.table_uuid;
	SeenTable	table = {.state = SEEN_LEFT_OUT, .uuid = uuid == NULL ? "" : uuid};

	if (followed->schema == NULL || !followed->options.is_managed || !extension_is_supported())
		return;
	table.place = (SeenPlace)
	{
		.server = followed->server->servername, .schema = followed->schema,
			.ident = options_ident(&followed->options)
	};
	seen_tables_store(&table);
}

static bool
is_transactional(const Followed *followed)
{
	return catalog_has(followed->catalog, CATALOG_JOINS_TRANSACTION);
}

/* Loads the lake table.  Returns why it must be left alone, as a DETAIL, or NULL. */
static const char *
open_entry(Followed *followed, int capability)
{
	const LakeTableOptions *options = &followed->options;
	Catalog    *catalog = options->location == NULL ?
		registry_open_server(followed->server->serverid, NULL) :
		registry_catalog(&followed->server_options, options,
					 lake_store_create(&followed->server_options, NULL));
	CleanupTable *known;

	followed->catalog = catalog;
	followed->options.relid = followed->relid;
	if (!managed_is_recorded(options))
		return "It is not recorded as managed.";
	if (!catalog_has(catalog, capability | CATALOG_IS_TABLE_LOG))
		return psprintf("A %s catalog does not support that.", catalog->ops->name);
	if (!is_transactional(followed) && !catalog_identity_allows_deletion())
		return "This database might be a copy.";
	if (is_transactional(followed))
		(void) catalog->ops->lock(catalog, options_ident(options), false);
	if (!catalog->ops->load_table(catalog, lake_current_arena(), options_ident(options), NULL,
								  &followed->handle))
		return "The catalog does not have it.";
	catalog_attach(catalog, options_ident(options), &followed->handle);
	followed->table = metadata_cache_open(catalog->store, &followed->handle, CurrentMemoryContext);
	if (options->table_uuid == NULL || managed_is_replaced(options, followed->table))
		return "Its UUID is not the one in the option table_uuid.";
	if (is_transactional(followed))
		return NULL;
	if (restored_place_is_shared(&followed->server_options, options, followed->table))
		return "This database might be a copy.";

	/* A schema-only dump has the options, but not the record. */
	known = cleanup_table_make(&followed->server_options, options, catalog, followed->table);
	if (!directories_are_claimed(known))
		return "This database has not recorded its directory.";

	/*
	 * Another mapping keeps such a table alive, so its uncommitted changes
	 * must survive.
	 */
	known->version = NULL;
	return options->location == NULL ? NULL : other_tables_find(known, OVERLAP_READERS);
}

/* Raises an error unless an external catalog's entry can be changed by this command. */
static void
check_external(const Followed *followed, const EventTriggerData *trigger, const char *action)
{
	check_entry_removable(followed->catalog, &followed->server_options,
						  options_ident(&followed->options), action);
	if (ActivePortal == NULL || ActivePortal->commandTag != trigger->tag)
		ereport(ERROR,
				errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				errmsg("cannot %s lake table \"%s\" from a function", action,
					   name_from_lake(options_table_name(&followed->options))),
				errdetail("The table is in a %s catalog, which cannot roll back the change.",
						  followed->catalog->ops->name));
}

/* ---- dropping ---- */

/* lake_try callback */
static void
queue_files(void *arg)
{
	Followed   *followed = arg;
	const LakeTableOptions *options = &followed->options;
	const LakeTableOptions entry = {
		.name_space = options->name_space, .table = options->table,
		.format = options->format, .location = options->location
	};

	if (options->location == NULL)
		confine_dropped_table(cleanup_table_make(&followed->server_options, options,
												 followed->catalog, followed->table));
	followed->queued_at = purge_files(followed->server, &followed->server_options, &entry,
									  &followed->handle);
}

static void
record_for_undrop(const Followed *followed)
{
	DroppedTable dropped = *followed->definition;

	dropped.uuid = followed->table->uuid;
	dropped.metadata_location = followed->handle.location;
	dropped.dropped_at = followed->queued_at;
	dropped_table_record(&dropped);
	ereport(NOTICE,
			errmsg("lake table \"%s\" can be recovered until lakefdw.deletion_delay has passed",
				   name_from_lake(options_table_name(&followed->options))),
			errhint("SELECT lake.undrop_table(%s);",
					quote_literal_cstr(quote_qualified_identifier(dropped.schema, dropped.name))));
}

/* Shows how to get the rows of a table that lake.undrop_table() cannot bring back. */
static void
report_recovery(const Followed *followed)
{
	const LakeTableOptions *options = &followed->options;
	const char *name = name_from_lake(options_table_name(options));
	const char *key = options->primary_key == NULL ? "" :
		psprintf(", primary_key %s%s", quote_literal_cstr(name_from_lake(options->primary_key)),
			 options->enforces_key ? "" : ", enforce_key 'false'");
	const char *registration = options->location != NULL ? "" :
		psprintf("SELECT lake.register_table(%s, %s, %s); ",
			 quote_literal_cstr(followed->server->servername), quote_literal_cstr(name),
			 quote_literal_cstr(name_from_lake(followed->handle.location)));

	ereport(NOTICE,
			errmsg("lake table \"%s\" can be recovered until lakefdw.deletion_delay has passed",
				   name),
			errhint("%sCREATE FOREIGN TABLE %s () SERVER %s OPTIONS (%s %s, %s %s, schema_changes 'lake', managed 'true'%s);",
					registration, quote_qualified_identifier(followed->schema, followed->name),
					quote_identifier(followed->server->servername),
					options->location != NULL ? "format" : "namespace",
					quote_literal_cstr(name_from_lake(options->name_space)),
					options->location != NULL ? "location" : "\"table\"",
					quote_literal_cstr(name_from_lake(options->table)), key));
}

/* Raises an error if the drop would discard an uncommitted change that protects the files. */
static void
check_protection_committed(const Followed *followed, const PendingTable *log)
{
	const CleanupOps *cleanup = followed->table->format->cleanup;

	if (log != NULL && pending_has_changes(log) && cleanup->allows_deletion(followed->table) &&
		!cleanup->allows_deletion(log->relation->table))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot drop lake table \"%s\" in the transaction that sets gc.enabled to false",
					   name_from_lake(options_table_name(&followed->options))),
				errdetail("The drop would discard that change, and delete the data files."),
				errhint("Commit the change first."));
}

/* Files that may have another owner, as in a copy of the database, do not prevent the drop. */
static void
drop_transactional(Followed *followed)
{
	TableIdent	ident = options_ident(&followed->options);
	ErrorData  *error = lake_try(queue_files, followed);
	const PendingTable *log = pending_find_key(lake_table_key(&followed->server_options,
															  &followed->options));

	/* Uncommitted changes are lost, and the definition may depend on them. */
	bool		can_undrop = followed->definition != NULL &&
		(followed->is_committed || log == NULL || !pending_has_changes(log));

	if (error != NULL && error->sqlerrcode != ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE)
		ReThrowError(error);
	check_protection_committed(followed, log);
	if (followed->options.location != NULL)
		directories_rename(&followed->server_options, ident, NULL);
	else
		(void) drop_lake_table(followed->server, ident, false);
	pending_rename(&followed->server_options, &followed->options, NULL);
	followed->can_undrop = error == NULL && can_undrop;
	if (followed->can_undrop)
		record_for_undrop(followed);
	else if (error == NULL)
		report_recovery(followed);
	else
		ereport(WARNING,
				errmsg("the files of lake table \"%s\" will not be deleted",
					   name_from_lake(options_table_name(&followed->options))),
				errdetail_internal("%s", error_text(error)),
				error->hint != NULL ? errhint("%s", error->hint) : 0);
}

static void
drop_error_context(void *name)
{
	errcontext("dropping the lake table of \"%s\", which DROP FOREIGN TABLE would leave alone",
			   (const char *) name);
}

static void
drop_entry(Followed *followed, const EventTriggerData *trigger)
{
	ErrorContextCallback context = {
		error_context_stack, drop_error_context, (void *) followed->name
	};
	const char *obstacle;

	error_context_stack = &context;
	obstacle = open_entry(followed, CATALOG_CAN_MANAGE);
	if (obstacle != NULL)
	{
		ereport(NOTICE,
				errmsg("dropping table \"%s\" does not drop its lake table", followed->name),
				errdetail_internal("%s", obstacle));
		leave_behind(followed);
	}
	else if (is_transactional(followed) || followed->options.location != NULL)
		drop_transactional(followed);
	else
	{
		check_external(followed, trigger, "drop");
		if (!drop_lake_table(followed->server, options_ident(&followed->options), true))
			report_recovery(followed);
	}
	error_context_stack = context.previous;
}

/* ---- renaming ---- */

/* The new entry would show a transaction snapshot the commits that it must not see. */
static void
check_unchanged(const Followed *followed)
{
	TableHandle seen;

	if (IsolationUsesXactSnapshot() &&
		(!followed->catalog->ops->load_table(followed->catalog, lake_current_arena(),
											 options_ident(&followed->options),
											 GetActiveSnapshot(), &seen) ||
		 strcmp(seen.location, followed->handle.location) != 0))
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access due to concurrent update"));
}

/* Each part of the lake table's name follows the foreign table's only if they were equal. */
static void
rename_entry(Followed *followed, const EventTriggerData *trigger)
{
	const RenameStmt *rename = (const RenameStmt *) trigger->parsetree;
	const char *old_schema = trigger->tag == CMDTAG_ALTER_SCHEMA ?
		rename->subname : followed->schema;
	TableIdent	from;
	TableIdent	to;
	const char *obstacle;

	/* ALTER SCHEMA has not locked the table, which may have changed or gone. */
	LockRelationOid(followed->relid, AccessExclusiveLock);
	if (!is_lake_foreign_table(followed->relid))
		return;
	options_parse_identity(GetForeignTable(followed->relid)->options, &followed->options);
	if (followed->options.location != NULL)
		return;
	from = to = options_ident(&followed->options);
	if (strcmp(name_from_lake(from.name_space), old_schema) == 0)
		to.name_space = name_to_lake(get_namespace_name(get_rel_namespace(followed->relid)));
	if (strcmp(name_from_lake(from.name), followed->name) == 0)
		to.name = name_to_lake(get_rel_name(followed->relid));
	if (strcmp(from.name_space, to.name_space) == 0 && strcmp(from.name, to.name) == 0)
		return;
	create_table_check_names(GetForeignServerIdByRelId(followed->relid), GetUserId(),
							 strcmp(from.name_space, to.name_space) == 0 ?
							 "" : name_from_lake(to.name_space),
							 strcmp(from.name, to.name) == 0 ? "" : name_from_lake(to.name));
	obstacle = open_entry(followed, CATALOG_CAN_RENAME);
	if (obstacle != NULL)
	{
		ereport(NOTICE,
				errmsg("renaming table \"%s\" does not rename its lake table", followed->name),
				errdetail_internal("%s", obstacle));
		return;
	}
	if (is_transactional(followed))
	{
		check_unchanged(followed);

		/* Its options show a repair of the schema which name it had. */
		before_drop_note_table(followed->relid);
	}
	else
		check_external(followed, trigger, "rename");
	rename_lake_table(followed->catalog, &followed->server_options, from, to);
	pending_rename(&followed->server_options, &followed->options, &to);
}

/* Like rename_entry(), but notices if SET SCHEMA does not move the lake table. */
static void
move_entry(Followed *followed, const EventTriggerData *trigger)
{
	TableIdent	before = options_ident(&followed->options);

	rename_entry(followed, trigger);
	if (!IsA(trigger->parsetree, AlterObjectSchemaStmt) || !is_lake_foreign_table(followed->relid))
		return;
	CommandCounterIncrement();
	options_parse_identity(GetForeignTable(followed->relid)->options, &followed->options);
	if (seen_idents_equal(before, options_ident(&followed->options)))
		leave_behind(followed);
}

/* ---- the event triggers ---- */

/* Calls action for each managed table, beginning with those in transactional catalogs. */
static void
follow(List *tables, const EventTriggerData *trigger,
	   void (*action) (Followed *followed, const EventTriggerData *trigger))
{
	MemoryContext work = AllocSetContextCreate(CurrentMemoryContext, "lake DDL",
											   ALLOCSET_DEFAULT_SIZES);
	List	   *first = NIL;
	List	   *last = NIL;
	ListCell   *cell;

	foreach_ptr(Followed, followed, tables)
	{
		if (!followed->options.is_managed)
			continue;
		options_get_server(followed->server->serverid, &followed->server_options);
		followed->catalog = registry_catalog(&followed->server_options, NULL, NULL);
		if (is_transactional(followed))
			first = lappend(first, followed);
		else
			last = lappend(last, followed);
	}
	foreach(cell, list_concat(first, last))
	{
		MemoryContext caller = MemoryContextSwitchTo(work);

		ddl_push_snapshot();
		action(lfirst(cell), trigger);
		PopActiveSnapshot();
		MemoryContextSwitchTo(caller);
		MemoryContextReset(work);
	}
	MemoryContextDelete(work);
	CommandCounterIncrement();
}

static void
report_kept(const char *name, const LakeTableOptions *options)
{
	if (options->shares_schema)
		ereport(NOTICE,
				errmsg("dropping foreign table \"%s\" does not drop its lake table", name),
				options->location != NULL ?
				errhint("To remove the lake table, delete its directory.") :
				errhint("Use lake.drop_table() to drop the lake table."));
}

static void
tables_dropped(const EventTriggerData *trigger)
{
	bool		keeps_all = trigger->tag == CMDTAG_DROP_FOREIGN_TABLE || session_restores_dump();
	List	   *tables = find_tables(EVENT_DROPPED);

	foreach_ptr(Followed, followed, tables)
	{
		if (followed->server != NULL)
		{
			extension_check_version();
			/* The hook misses a command that has loaded the library. */
			ddl_protect_main("drop", followed->name);
		}
		followed->definition = before_drop_find_committed(followed->relid);
		followed->is_committed = followed->definition != NULL;
		if (!followed->is_committed)
			followed->definition = before_drop_find(followed->relid);
	}
	if (!keeps_all)
		follow(tables, trigger, drop_entry);
	foreach_ptr(Followed, followed, extension_is_supported() ? tables : NIL)
	{
		followed->options.relid = followed->relid;
		if (keeps_all && !session_restores_dump())
			leave_behind(followed);
		if (!followed->can_undrop && managed_is_bound(&followed->options))
			past_definitions_forget(followed->options.table_uuid);
		managed_record(followed->relid, NULL);
	}
	if (trigger->tag != CMDTAG_DROP_FOREIGN_TABLE && trigger->tag != CMDTAG_DROP_TABLE)
		return;
	foreach_ptr(const Followed, followed, find_tables(EVENT_DROPPED_DIRECTLY))
	{
		if (followed->server != NULL && (keeps_all || !followed->options.is_managed))
			report_kept(followed->name, &followed->options);
	}
}

/* Returns the tables that RENAME TO or SET SCHEMA has given a new name. */
static List *
find_renamed(const Node *statement)
{
	const RenameStmt *rename = (const RenameStmt *) statement;
	List	   *tables = NIL;

	if (IsA(statement, AlterObjectSchemaStmt) ||
		(IsA(statement, RenameStmt) &&
		 (rename->renameType == OBJECT_SCHEMA || rename->subname == NULL)))
		tables = find_tables(EVENT_CHANGED);
	foreach_ptr(const Followed, followed, tables)
	{
		if (followed->server != NULL)
			ddl_protect_main("rename", followed->name);
	}
	return tables;
}

static void
follow_command(void *arg)
{
	const EventTriggerData *trigger = arg;

	/* CONCURRENTLY commands end without a snapshot, but concern no table. */
	if (IsBinaryUpgrade || !ActiveSnapshotSet() || ddl_is_following_lake())
		return;
	if (strcmp(trigger->event, "sql_drop") == 0)
		tables_dropped(trigger);
	else
		follow(find_renamed(trigger->parsetree), trigger, move_entry);
}

Datum
lakefdw_follow_table(PG_FUNCTION_ARGS)
{
	return ddl_event_handle(fcinfo, follow_command);
}
