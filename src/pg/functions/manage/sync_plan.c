/*
 * Matching the foreign tables of a schema with the tables of a namespace.
 *
 * No role may gain access because a table was renamed or replaced.  So:
 *
 * 1. A foreign table follows its UUID.  It follows its name only if that UUID is gone, and the
 *    table that now has the name is not known as another one.
 * 2. A table that the schema has left out stays so, under its UUID and under its name.
 * 3. A table that has had a foreign table elsewhere, or takes the name of one that had, gets no
 *    column and no grant that its predecessor lacked.
 * 4. If an unknown table could be one that was left out, it is left out too.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/text.h"
#include "pg/functions/manage/sync_plan.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/seen_check.h"
#include "pg/relation/seen_columns.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

static LakeBytes
uuid_key(const char *uuid)
{
	return text_as_bytes(text_to_lower(lake_current_arena(), uuid));
}

/* ---- listing ---- */

/* Sets the entries, and indexes the tables by their name or path. */
static void
list_entries(NamespaceSync *sync, BytesMap *index)
{
	const char *name_space = name_from_lake(sync->place.ident.name_space);
	size_t		count;
	const CatalogEntry *listing = import_list(sync->catalog, name_space, &count);

	bytes_map_init(index, lake_current_arena());
	for (const CatalogEntry *listed = listing; listed < listing + count; listed++)
	{
		SyncEntry	entry = {.sync = sync, .place = sync->place};

		entry.target = import_target(sync->server, name_space, listed);
		if (entry.target == NULL)
			continue;
		entry.place.ident.name = listed->ident.name;
		entry.ident = listed->directory == NULL ? entry.place.ident :
			(TableIdent) {entry.target->format, listed->directory};
		sync->entries = lappend_copy(sync->entries, entry);
		if (!entry.target->is_view &&
			bytes_map_find(index, text_as_bytes(entry.ident.name)) == NULL)
			bytes_map_add(index, text_as_bytes(entry.ident.name), llast(sync->entries));
	}
}

/*
 * Does a path that is not listed belong to the namespace?  Only a catalog that consists of
 * directories can tell.  Without a UUID, it may be a directory of files that come and go.
 */
static bool
is_former_entry(const NamespaceSync *sync, const LakeTableOptions *options)
{
	TableIdent	ident = {sync->place.ident.name_space, "t"};
	LakeArena  *arena = lake_current_arena();

	return catalog_has(sync->catalog, CATALOG_DICTATES_LOCATION) && options->table_uuid != NULL &&
		strcmp(location_parent(arena, catalog_new_location(sync->catalog, arena, ident)),
			   location_parent(arena, options->location)) == 0;
}

/* Describes a foreign table without locking it.  Returns NULL if it has been dropped. */
static SyncMapping *
read_mapping(NamespaceSync *sync, Oid relid)
{
	SyncMapping *mapping = palloc0(sizeof *mapping);

	*mapping = (SyncMapping) {.sync = sync, .relid = relid, .name = get_rel_name(relid)};
	if (mapping->name == NULL || !SearchSysCacheExists1(FOREIGNTABLEREL, ObjectIdGetDatum(relid)))
		return NULL;
	mapping->options = GetForeignTable(relid)->options;
	options_parse_identity(mapping->options, &mapping->parsed);
	mapping->uuid = mapping->parsed.table_uuid;
	return mapping;
}

/* Adds a foreign table of the schema to the mappings, if it belongs to the namespace. */
static void
add_mapping(SyncMapping *mapping, BytesMap *index)
{
	NamespaceSync *sync = mapping->sync;
	const LakeTableOptions *options = &mapping->parsed;
	const SeenColumns *seen;

	if (options->metadata_location != NULL ||
		(options->location == NULL &&
		 strcmp(options->name_space, sync->place.ident.name_space) != 0))
		return;
	options_parse_table(mapping->options, &mapping->parsed);
	mapping->entry = bytes_map_find(index, text_as_bytes(options->table));
	if (mapping->entry != NULL)
		mapping->entry->mappings = lappend(mapping->entry->mappings, mapping);
	else if (options->location != NULL && !is_former_entry(sync, options))
		return;
	seen = seen_columns_read(mapping->relid, NIL);
	if (mapping->uuid == NULL)
		mapping->uuid = seen->uuid;
	mapping->parsed.relid = mapping->relid;
	mapping->owns_table = managed_is_recorded(options);
	mapping->is_unrecorded = seen->is_late && !mapping->owns_table;
	sync->mappings = lappend(sync->mappings, mapping);
}

/* Finds out whether the record can have missed a table that was left out (rule 4). */
static void
read_record(NamespaceSync *sync)
{
	bool		is_known = seen_namespace_is_known(sync->place);

	foreach_ptr(const SyncMapping, mapping, sync->mappings)
	{
		if (!is_known && mapping->is_unrecorded)
			sync->doubt = "it may have been left out on purpose";
	}
	foreach_ptr(SeenTable, table, seen_tables_in_schema(sync->place.server, sync->place.schema))
	{
		if (table->uuid == NULL &&
			strcmp(table->place.ident.name_space, sync->place.ident.name_space) == 0)
			sync->unverified = lappend(sync->unverified, table);
	}
}

void
sync_plan_list(NamespaceSync *sync)
{
	BytesMap	index;

	list_entries(sync, &index);
	foreach_oid(relid, foreign_tables_list(sync->server->serverid))
	{
		SyncMapping *mapping = read_mapping(sync, relid);

		if (mapping == NULL)
			continue;
		if (get_rel_namespace(relid) == sync->schema)
			add_mapping(mapping, &index);
		if (mapping->uuid != NULL && mapping->parsed.metadata_location == NULL)
			sync->relatives = lappend(sync->relatives, mapping);
	}
	read_record(sync);
}

/* ---- foreign tables ---- */

bool
sync_plan_is_unmoved(const SyncMapping *mapping)
{
	const SyncEntry *entry = mapping->entry;

	return entry != NULL &&
		(mapping->uuid == NULL || entry->uuid == NULL || entry->uuid[0] == '\0' ||
		 text_equal_ignore_case(mapping->uuid, entry->uuid));
}

/* Sets the fate of a foreign table whose name no longer means its lake table (rule 1). */
static void
decide_fate(SyncMapping *mapping, BytesMap *by_uuid)
{
	const LakeTableOptions *options = &mapping->parsed;
	SyncEntry  *moved = mapping->uuid == NULL ? NULL :
		bytes_map_find(by_uuid, uuid_key(mapping->uuid));

	if (moved != NULL && strings_equal(moved->target->format, options->format))
	{
		mapping->entry = moved;
		mapping->fate = FATE_MOVE;
	}
	else if (mapping->entry != NULL && relation_exists(mapping->relid) &&
			 !seen_as_other_table(mapping->relid, options, mapping->entry->uuid))
		mapping->fate = FATE_REBIND;
	else
		mapping->fate = FATE_DROP;
}

/* An old version or a branch under another name does not stand for the table. */
static bool
stands_for_table(const SyncMapping *mapping)
{
	return mapping->parsed.selector.kind == LAKE_SELECT_CURRENT ||
		strcmp(mapping->entry->target->local_name, mapping->name) == 0;
}

/* Returns the entry with a name in the namespace, or NULL. */
static const SyncEntry *
find_entry(const NamespaceSync *sync, TableIdent ident)
{
	CHECK_FOR_INTERRUPTS();
	foreach_ptr(const SyncEntry, entry, sync->entries)
	{
		if (seen_idents_equal(entry->place.ident, ident))
			return entry;
	}
	return NULL;
}

/*
 * Applies rule 4.  A table that was left out without a UUID may have been renamed, unless it is
 * still listed and still cannot be loaded.  That doubt arises once, since we record what we find.
 */
static void
find_doubt(NamespaceSync *sync)
{
	foreach_ptr(SeenTable, table, sync->unverified)
	{
		const SyncEntry *entry = find_entry(sync, table->place.ident);

		if (entry != NULL && entry->uuid == NULL)
			continue;
		sync->doubt = "it may be a renamed table that was left out";
		table->uuid = "";
		seen_tables_store(table);
	}
}

void
sync_plan_decide(NamespaceSync *sync)
{
	BytesMap	by_uuid;

	bytes_map_init(&by_uuid, lake_current_arena());
	foreach_ptr(SyncEntry, entry, sync->entries)
	{
		if (entry->uuid != NULL && bytes_map_find(&by_uuid, uuid_key(entry->uuid)) == NULL)
			bytes_map_add(&by_uuid, uuid_key(entry->uuid), entry);
	}
	foreach_ptr(SyncMapping, mapping, sync->mappings)
	{
		if (mapping->fate == FATE_UNDECIDED)
			decide_fate(mapping, &by_uuid);
		if (mapping->entry != NULL && mapping->fate != FATE_DROP && stands_for_table(mapping))
			mapping->entry->is_mapped = true;
	}
	find_doubt(sync);
}

/* ---- tables without a foreign table ---- */

const SyncEntry *
sync_plan_find_unloaded(const NamespaceSync *sync)
{
	foreach_ptr(const SyncEntry, entry, sync->entries)
	{
		if (entry->uuid == NULL && entry->error != NULL && entry->mappings == NIL &&
			seen_tables_at(entry->place) == NIL)
			return entry;
	}
	return NULL;
}

bool
sync_plan_is_independent(const SyncEntry *entry)
{
	const NamespaceSync *sync = entry->sync;

	if (entry->uuid == NULL || entry->mappings != NIL || sync->unverified != NIL ||
		OidIsValid(get_relname_relid(entry->target->local_name, sync->schema)) ||
		seen_tables_at(entry->place) != NIL)
		return false;
	foreach_ptr(const SyncMapping, mapping, sync->mappings)
	{
		if (mapping->fate == FATE_UNDECIDED && mapping->uuid != NULL &&
			text_equal_ignore_case(mapping->uuid, entry->uuid))
			return false;
	}
	return true;
}

/*
 * Adds the limits from the foreign tables, in any schema, that know a UUID by another name than
 * this one.  Returns whether there are any.
 */
static bool
add_relatives(EntryPlan *plan, const SyncEntry *entry, const char *uuid)
{
	bool		is_found = false;

	CHECK_FOR_INTERRUPTS();
	foreach_ptr(const SyncMapping, other, entry->sync->relatives)
	{
		if (uuid == NULL || !text_equal_ignore_case(other->uuid, uuid) ||
			seen_idents_equal(options_ident(&other->parsed), entry->ident))
			continue;
		LockRelationOid(other->relid, AccessShareLock);
		if (relation_exists(other->relid))
		{
			plan->limits = lappend(plan->limits,
								   seen_tables_describe(other->relid, entry->place, uuid));
			is_found = true;
		}
		UnlockRelationOid(other->relid, AccessShareLock);
	}
	return is_found;
}

/* Applies rules 2 and 3 to the rows that have the entry's name. */
static void
consider_name(EntryPlan *plan, const SyncEntry *entry, TableIdent ident)
{
	SeenPlace	place = entry->place;

	place.ident = ident;
	foreach_ptr(SeenTable, table, seen_tables_at(place))
	{
		bool		is_other = table->uuid != NULL && entry->uuid != NULL &&
			!text_equal_ignore_case(table->uuid, entry->uuid);

		/* lake.rename_table() and ALTER TABLE leave the row of the old name. */
		if (table->state == SEEN_FORMER)
			plan->limits = lappend(plan->limits, table);
		else if (table->state == SEEN_LEFT_OUT || !is_other ||
				 !add_relatives(plan, entry, table->uuid))
			plan->is_left_out = true;
	}
}

/* Likewise for its UUID.  Another schema counts only if the table has left its namespace. */
static void
consider_uuid(EntryPlan *plan, const SyncEntry *entry)
{
	bool		has_relatives = add_relatives(plan, entry, entry->uuid);

	foreach_ptr(SeenTable, table, seen_tables_with_uuid(entry->place.server, entry->uuid))
	{
		bool		is_own = strcmp(table->place.schema, entry->place.schema) == 0;
		const char *name_space = table->place.ident.name_space;

		if (!is_own && (strcmp(name_space, entry->place.ident.name_space) == 0 ||
						strcmp(name_space, entry->ident.name_space) == 0))
			continue;
		if (table->state == SEEN_FORMER)
			plan->limits = lappend(plan->limits, table);
		else if (table->state == SEEN_LEFT_OUT || (is_own && !has_relatives))
			plan->is_left_out = true;
	}
}

EntryPlan
sync_plan_entry(const SyncEntry *entry)
{
	EntryPlan	plan = {.is_left_out = false};

	consider_name(&plan, entry, entry->place.ident);
	if (!seen_idents_equal(entry->ident, entry->place.ident))
		consider_name(&plan, entry, entry->ident);
	consider_uuid(&plan, entry);
	if (!plan.is_left_out && entry->sync->doubt != NULL)
	{
		plan.is_left_out = true;
		plan.doubt = entry->sync->doubt;
	}
	return plan;
}
