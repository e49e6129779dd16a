/*
 * lake.sync_namespace(), which makes a schema follow a namespace of a catalog.
 *
 * It is meant to run unattended.  A foreign table that it dropped by mistake would lose
 * its privileges and options, and one odd table must not keep a thousand others outdated.
 * sync_plan.c decides what to do, and sync_attempt.c has the rules for locks.
 *
 * Invariants:
 *
 * 1. A foreign table is dropped only if its name means another table, or if the listing lacks its
 *    lake table and the catalog also answers a lookup with "no such table".  Listings can omit
 *    tables that are denied or new, and some catalogs list tables that they do not find.
 *    It also stays while an unknown table cannot be loaded, since that may be its own.
 * 2. Each table is handled in a subtransaction, and its error becomes a row of the result.
 *    Only an outage, bad credentials and the errors of the session end the call.
 * 3. A table that needs no change gets only AccessShareLock, and only while it is compared.
 *    Updating its record takes ShareUpdateExclusiveLock.  All tables are compared before any is
 *    locked for a change.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_namespace.h"
#include "commands/tablecmds.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/text.h"
#include "pg/catalog/registry.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/functions/manage/sync_attempt.h"
#include "pg/functions/manage/sync_table.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/replica.h"
#include "pg/relation/seen_columns.h"
#include "pg/util/compat.h"
#include "pg/util/grant_limit.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_sync_namespace);

static void
report_columns(SyncAttempt *attempt, const char *table, const List *actions)
{
	foreach_ptr(const ColumnAction, row, actions)
		sync_attempt_report(attempt, table, row->action, row->column, row->detail);
}

/* Runs a step for a foreign table, and sets its fate if that fails. */
static bool
attempt_mapping(SyncMapping *mapping, void (*run) (SyncAttempt *attempt), void *subject)
{
	SyncAttempt attempt = {
		.sync = mapping->sync, .name = mapping->name, .run = run, .subject = subject
	};

	if (sync_attempt_run(&attempt))
		return true;
	mapping->fate = attempt.is_busy ? FATE_BUSY : FATE_FAILED;
	return false;
}

/* ---- importing ---- */

/* Imports an entry, within the limits of its predecessors. */
static void
import_entry(SyncAttempt *attempt, const SyncEntry *entry, const List *limits)
{
	ImportTarget target = *entry->target;
	bool		has_revoked = false;
	Oid			relid;

	target.uuid = entry->uuid;
	foreach_ptr(const SeenTable, former, limits)
		target.limits = lappend(target.limits, seen_columns_parse(former->columns));
	relid = import_create(&target, entry->sync->schema);
	foreach_ptr(const SeenTable, former, limits)
		has_revoked |= grant_limit_apply(relid, former->grants);
	sync_attempt_report(attempt, attempt->name, "import", NULL,
						has_revoked ? "without the grants that its predecessor lacked" : NULL);
}

static void
leave_out(const SyncEntry *entry)
{
	SeenTable	table = {.place = entry->place, .state = SEEN_LEFT_OUT, .uuid = entry->uuid};

	seen_tables_store(&table);
}

/* Imports an entry that has no foreign table, or records that it is left out. */
static void
add_entry(SyncAttempt *attempt)
{
	const SyncEntry *entry = attempt->subject;
	EntryPlan	plan = {.is_left_out = false};

	if (!entry->target->is_view)
		plan = sync_plan_entry(entry);
	if (plan.doubt != NULL)
		sync_attempt_report(attempt, attempt->name, "skip", NULL,
							psprintf("%s; use IMPORT FOREIGN SCHEMA to add it", plan.doubt));

	/* An error must not make us forget a UUID. */
	if (plan.is_left_out && (entry->uuid != NULL || plan.doubt != NULL))
		leave_out(entry);
	if (plan.is_left_out)
		return;
	if (entry->target->is_view)
		sync_attempt_report(attempt, attempt->name, "skip", NULL, IMPORT_VIEW_REASON);
	else if (OidIsValid(get_relname_relid(attempt->name, entry->sync->schema)))
		sync_attempt_report(attempt, attempt->name, "skip", NULL, "name is in use");
	else if (entry->error != NULL)
		sync_attempt_report(attempt, attempt->name, "skip", NULL, entry->error);
	else
		import_entry(attempt, entry, plan.limits);
}

/* Is an entry still named by a foreign table that could not follow another lake table? */
static bool
is_obstructed(const SyncEntry *entry)
{
	foreach_ptr(const SyncMapping, mapping, entry->mappings)
	{
		if (mapping->fate != FATE_SETTLED &&
			seen_idents_equal(options_ident(&mapping->parsed), entry->ident) &&
			(mapping->entry != entry || !sync_plan_is_unmoved(mapping)))
			return true;
	}
	return false;
}

static void
attempt_entry(void *arg)
{
	SyncEntry  *entry = arg;
	SyncAttempt attempt = {
		.sync = entry->sync, .name = entry->target->local_name, .run = add_entry, .subject = entry
	};

	/* The next call would take the table for a new one. */
	if (!sync_attempt_run(&attempt) && entry->sync->doubt != NULL)
		leave_out(entry);
}

static void
rehearse_import(void *arg)
{
	const SyncEntry *entry = arg;

	if (entry->uuid != NULL && seen_tables_at(entry->place) == NIL)
		import_rehearse(entry->target);
}

/* Handles the entries that no foreign table stands for. */
static void
add_entries(const NamespaceSync *sync)
{
	List	   *entries = NIL;

	foreach_ptr(SyncEntry, entry, sync->entries)
	{
		if (!entry->is_mapped && !entry->is_handled && !is_obstructed(entry))
			entries = lappend(entries, entry);
	}
	import_each(sync->catalog, entries, rehearse_import, attempt_entry);
}

/* ---- comparing ---- */

/* Finds an entry's UUID.  Imports a plainly new table, which a later pass would load again. */
static void
load_entry(SyncAttempt *attempt)
{
	SyncEntry  *entry = attempt->subject;
	ImportTarget opened = *entry->target;
	SyncEntry	copy;

	entry->uuid = MemoryContextStrdup(GetMemoryChunkContext(entry), import_open(&opened));
	if (entry->sync->doubt != NULL || !sync_plan_is_independent(entry))
		return;
	entry->is_handled = true;
	copy = *entry;
	copy.target = &opened;
	attempt->is_quiet = false;
	attempt->subject = &copy;
	add_entry(attempt);
}

/* Compares a foreign table with its lake table, unless that turns out to be another one. */
static void
compare_columns(SyncAttempt *attempt)
{
	SyncMapping *mapping = attempt->subject;
	SyncEntry  *entry = mapping->entry;
	List	   *skipped = NIL;
	const char *uuid;
	SyncNeed	need = sync_columns_needed(mapping->relid, &skipped, &uuid);

	if (entry != NULL && entry->uuid == NULL && uuid != NULL)
		entry->uuid = MemoryContextStrdup(GetMemoryChunkContext(entry), uuid);
	if (entry != NULL && ((entry->uuid == NULL && attempt->is_quiet) ||
						  !sync_plan_is_unmoved(mapping)))
		return;
	if (need == SYNC_NOTHING)
		mapping->fate = FATE_SETTLED;
	else
		mapping->fate = need == SYNC_RECORD ? FATE_RECORD : FATE_ALTER;
	report_columns(attempt, mapping->name, skipped);
}

static void
rehearse_entry(void *arg)
{
	const SyncEntry *entry = arg;

	if (!entry->target->is_view)
		import_rehearse(entry->target);
}

/*
 * Finds the UUID of a SyncEntry, and compares the foreign tables that are still bound to it.  Only
 * the first load of a table overlaps with others, so the first comparison supplies the UUID.
 */
static void
inspect_entry(void *arg)
{
	SyncEntry  *entry = arg;
	SyncAttempt first = {.sync = entry->sync, .run = compare_columns, .is_quiet = true};
	SyncAttempt load = {
		.sync = entry->sync, .name = entry->target->local_name, .run = load_entry, .subject = entry,
		.is_quiet = true
	};

	if (entry->mappings != NIL)
	{
		first.subject = linitial(entry->mappings);
		(void) sync_attempt_run(&first);
	}
	if (entry->uuid == NULL && !entry->target->is_view && !sync_attempt_run(&load))
		entry->error = MemoryContextStrdup(GetMemoryChunkContext(entry), load.error);
	foreach_ptr(SyncMapping, mapping, entry->mappings)
	{
		if (mapping->fate == FATE_UNDECIDED && sync_plan_is_unmoved(mapping))
			(void) attempt_mapping(mapping, compare_columns, mapping);
	}
}

/*
 * Looks up the lake table of a foreign table that seems to be gone, and compares them if it exists.
 * Ignores our snapshot, which may be older than the foreign table.
 */
static void
inspect_unlisted(SyncAttempt *attempt)
{
	SyncMapping *mapping = attempt->subject;
	LakeRelation relation = {
		.server_oid = mapping->sync->server->serverid, .options = &mapping->parsed
	};
	TableHandle handle;

	lake_relation_connect(&relation, GetUserId(), InvalidOid);
	if (relation.catalog->ops->load_table(relation.catalog, lake_current_arena(),
										  options_ident(&mapping->parsed), NULL, &handle))
		compare_columns(attempt);
}

/* ---- changing foreign tables ---- */

/* Locks a foreign table.  We may have waited for lake.rename_table() or ALTER TABLE. */
static void
lock_mapping(SyncAttempt *attempt, const SyncMapping *mapping)
{
	sync_attempt_lock(attempt, mapping->relid);
	if (!equal(GetForeignTable(mapping->relid)->options, mapping->options) ||
		get_rel_namespace(mapping->relid) != mapping->sync->schema ||
		strcmp(get_rel_name(mapping->relid), mapping->name) != 0)
		sync_attempt_give_up();
}

/* Records the access that a locked foreign table gave to the lake table that has left its name. */
static void
record_departure(const SyncMapping *mapping)
{
	SeenPlace	place = seen_place_of(mapping->relid, &mapping->parsed);

	if (mapping->parsed.selector.kind != LAKE_SELECT_CURRENT)
		return;
	seen_tables_forget(place);
	seen_tables_store(seen_tables_describe(mapping->relid, place, mapping->uuid));
}

static void
drop_mapping(SyncAttempt *attempt)
{
	const SyncMapping *mapping = attempt->subject;
	const SyncEntry *unloaded = sync_plan_find_unloaded(mapping->sync);

	if (mapping->uuid != NULL && unloaded != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("its lake table may have been renamed to \"%s\", which cannot be loaded; if not, use DROP FOREIGN TABLE",
					   unloaded->target->local_name));

	/* Dropping it would lock its parent, and redirect its range of rows. */
	if (has_superclass(mapping->relid))
		ereport(ERROR,
				errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				errmsg("its lake table is gone, but it is a partition or child table"));
	lock_mapping(attempt, mapping);
	if (has_superclass(mapping->relid))
		sync_attempt_give_up();
	record_departure(mapping);
	ddl_follow_drop(mapping->relid);
	sync_attempt_report(attempt, mapping->name, "drop table", NULL, NULL);
}

static void
alter_mapping(SyncAttempt *attempt)
{
	const SyncMapping *mapping = attempt->subject;

	if (mapping->fate == FATE_REBIND && replica_table.is_replica(mapping->relid))
		return;
	lock_mapping(attempt, mapping);
	if (mapping->fate == FATE_REBIND)
		record_departure(mapping);
	attempt->is_altering = true;
	report_columns(attempt, mapping->name, sync_columns(mapping->relid));
}

static void
record_columns(SyncAttempt *attempt)
{
	const SyncMapping *mapping = attempt->subject;

	report_columns(attempt, mapping->name, sync_record_columns(mapping->relid));
}

/* ---- following renames ---- */

/* Returns the name that a moving foreign table should get.  It keeps one that the user chose. */
static const char *
wanted_name(const SyncMapping *mapping)
{
	const char *old = name_from_lake(mapping->parsed.table);

	if (mapping->parsed.location != NULL && strrchr(old, '/') != NULL)
		old = strrchr(old, '/') + 1;
	old = pnstrdup(old, pg_mbcliplen(old, (int) strlen(old), NAMEDATALEN - 1));
	return strcmp(old, mapping->name) == 0 ? mapping->entry->target->local_name : mapping->name;
}

static SyncMapping *
find_mapping(const NamespaceSync *sync, const char *name)
{
	foreach_ptr(SyncMapping, mapping, sync->mappings)
	{
		if (strcmp(mapping->name, name) == 0)
			return mapping;
	}
	return NULL;
}

/* Returns a moving foreign table, the moving one whose name it wants, and so on. */
static List *
find_chain(SyncMapping *first)
{
	List	   *chain = NIL;

	for (SyncMapping *mapping = first;
		 mapping != NULL && mapping->fate == FATE_MOVE && !list_member_ptr(chain, mapping);
		 mapping = find_mapping(mapping->sync, wanted_name(mapping)))
		chain = lappend(chain, mapping);
	return chain;
}

/* Points a locked foreign table at the new name of its lake table. */
static void
redirect_mapping(const SyncMapping *mapping)
{
	Relation	rel = table_open(mapping->relid, NoLock);

	/* A running query would go on looking for the old name. */
	CheckTableNotInUse(rel, "ALTER TABLE");
	table_close(rel, NoLock);
	record_departure(mapping);
	ddl_store_table_options(mapping->relid,
							ddl_with_option(mapping->options,
											mapping->parsed.location != NULL ? "location" : "table",
											name_from_lake(mapping->entry->ident.name)));
}

/* Gives a foreign table a name, and returns false if that is in use. */
static bool
rename_mapping(const SyncMapping *mapping, const char *name)
{
	Oid			holder = get_relname_relid(name, mapping->sync->schema);

	if (!OidIsValid(holder))
		ddl_follow_lake(mapping->relid, false, psprintf("RENAME TO %s", quote_identifier(name)));
	return !OidIsValid(holder) || holder == mapping->relid;
}

/* Moves all foreign tables of a chain, so that none misses its name because another is busy. */
static void
move_chain(SyncAttempt *attempt)
{
	List	   *chain = attempt->subject;
	const SyncMapping *first = linitial(chain);
	const SyncMapping *holder = find_mapping(attempt->sync, wanted_name(llast(chain)));

	if (holder != NULL && holder->fate == FATE_BUSY)
		sync_attempt_give_up();
	foreach_ptr(const SyncMapping, mapping, chain)
		lock_mapping(attempt, mapping);
	foreach_ptr(const SyncMapping, mapping, chain)
		redirect_mapping(mapping);

	/* In a cycle, one table must make room. */
	if (holder == first && list_length(chain) > 1)
		(void) rename_mapping(first, psprintf("lakefdw_renamed_%u", first->relid));
	for (int i = list_length(chain) - 1; i >= 0; i--)
	{
		const SyncMapping *mapping = list_nth(chain, i);
		const char *old = name_from_lake(mapping->parsed.table);

		if (!rename_mapping(mapping, wanted_name(mapping)))
			sync_attempt_report(attempt, mapping->name, "skip", NULL,
								psprintf("name %s is in use", wanted_name(mapping)));
		sync_attempt_report(attempt, get_rel_name(mapping->relid), "rename table", NULL,
							psprintf("from %s", old));
	}
}

/* Moves a foreign table and those in its way.  Their columns are compared afterwards. */
static void
move_mapping(SyncMapping *first)
{
	List	   *chain = find_chain(first);

	if (!attempt_mapping(first, move_chain, chain))
		return;
	foreach_ptr(SyncMapping, mapping, chain)
	{
		mapping->name = get_rel_name(mapping->relid);
		mapping->options = GetForeignTable(mapping->relid)->options;
		options_parse_table(mapping->options, &mapping->parsed);
		mapping->fate = replica_table.is_replica(mapping->relid) ? FATE_SETTLED : FATE_ALTER;
	}
}

/* Records come first, since they block nobody.  Drops are next, since they may free a name. */
static void
change_mappings(const NamespaceSync *sync)
{
	foreach_ptr(SyncMapping, mapping, sync->mappings)
	{
		if (mapping->fate == FATE_RECORD && attempt_mapping(mapping, record_columns, mapping))
			mapping->fate = FATE_SETTLED;
	}
	foreach_ptr(SyncMapping, mapping, sync->mappings)
	{
		if (mapping->fate == FATE_DROP && attempt_mapping(mapping, drop_mapping, mapping))
			mapping->fate = FATE_SETTLED;
	}
	foreach_ptr(SyncMapping, mapping, sync->mappings)
	{
		if (mapping->fate == FATE_MOVE)
			move_mapping(mapping);
	}
	foreach_ptr(SyncMapping, mapping, sync->mappings)
	{
		if ((mapping->fate == FATE_ALTER || mapping->fate == FATE_REBIND) &&
			attempt_mapping(mapping, alter_mapping, mapping))
			mapping->fate = FATE_SETTLED;
	}
}

/* ---- the function ---- */

/* Records the lake tables that have a foreign table, in case the user drops that. */
static void
record_mappings(const NamespaceSync *sync)
{
	foreach_ptr(const SyncMapping, mapping, sync->mappings)
	{
		const SyncEntry *entry = mapping->entry;
		SeenTable	table = {.place = sync->place, .state = SEEN_MAPPED};

		if (entry == NULL || !entry->is_mapped || entry->uuid == NULL ||
			mapping->owns_table || !sync_plan_is_unmoved(mapping) ||
			!seen_idents_equal(options_ident(&mapping->parsed), entry->ident))
			continue;
		table.place.ident = entry->ident;
		table.uuid = entry->uuid;
		if (!seen_idents_equal(entry->ident, entry->place.ident))
			seen_tables_forget(entry->place);
		seen_tables_store(&table);
	}
	seen_namespace_store(sync->place);
}

Datum
lakefdw_sync_namespace(PG_FUNCTION_ARGS)
{
	NamespaceSync *sync = palloc0(sizeof *sync);

	change_check_command("lake.sync_namespace()");
	arguments_require(fcinfo, 2);
	InitMaterializedSRF(fcinfo, 0);
	sync->fcinfo = fcinfo;
	sync->server = get_lake_server(NameStr(*PG_GETARG_NAME(0)));
	sync->catalog = registry_open_server(sync->server->serverid,
										 lake_server_store(sync->server->serverid, GetUserId()));
	sync->place.server = sync->server->servername;
	sync->place.ident.name_space = name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1)));
	sync->place.schema =
		NameStr(*(PG_ARGISNULL(2) ?
				  DatumGetName(DirectFunctionCall1(text_name, PG_GETARG_DATUM(1))) :
				  PG_GETARG_NAME(2)));
	sync->schema = LookupCreationNamespace(sync->place.schema);

	/*
	 * Concurrent calls would import the same tables.  Other DDL is not
	 * blocked.
	 */
	LockDatabaseObject(NamespaceRelationId, sync->schema, 0, ShareUpdateExclusiveLock);
	sync_plan_list(sync);
	import_each(sync->catalog, sync->entries, rehearse_entry, inspect_entry);
	sync_plan_decide(sync);
	foreach_ptr(SyncMapping, mapping, sync->mappings)
	{
		if (mapping->fate == FATE_DROP && mapping->entry == NULL)
			(void) attempt_mapping(mapping, inspect_unlisted, mapping);
	}
	change_mappings(sync);
	add_entries(sync);
	record_mappings(sync);
	return (Datum) 0;
}
