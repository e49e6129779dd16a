/*
 * The record of the managed tables that lake.undrop_table() can bring back.
 *
 * A record counts only while the deletion queue has all the rows that its drop added.  Deleting a
 * file, registering the table or replacing the server thus voids it, so a former owner cannot
 * reach a table that has since been given to another role.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "commands/user.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/rel.h"
#include "utils/timestamp.h"

#include "pg/cleanup/deletion_queue.h"
#include "pg/cleanup/dropped_tables.h"
#include "pg/cleanup/ownership.h"
#include "pg/cleanup/past_definitions.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

/* Zero-based column numbers of lake_private.dropped_tables */
enum
{
	DROPPED_SCHEMA,
	DROPPED_NAME,
	DROPPED_OWNER,
	DROPPED_UUID,
	DROPPED_AT,
	DROPPED_FILES,
	DROPPED_LOCATION,
	DROPPED_OPTIONS,
	DROPPED_SCRIPT,
	DROPPED_COLUMNS
};

/* QueueVisitor: sets the fields of a DroppedTable that come from the queue. */
static void
count_file(void *arg, const QueuedFile *file)
{
	DroppedTable *table = arg;

	if (file->queued_at != table->dropped_at)
		return;
	if (table->files++ == 0)
		table->server = pstrdup(file->server);
	foreach_ptr(const char, directory, table->directories)
	{
		if (strcmp(directory, file->directory) == 0)
			return;
	}
	table->directories = lappend(table->directories, pstrdup(file->directory));
}

void
dropped_table_record(DroppedTable *table)
{
	Relation	rel = private_table_open("dropped_tables", RowExclusiveLock);
	bool		nulls[DROPPED_COLUMNS] = {false};
	Datum		values[DROPPED_COLUMNS] = {
		[DROPPED_SCHEMA] = DirectFunctionCall1(namein, CStringGetDatum(table->schema)),
		[DROPPED_NAME] = DirectFunctionCall1(namein, CStringGetDatum(table->name)),
		[DROPPED_OWNER] = ObjectIdGetDatum(table->owner),
		[DROPPED_UUID] = CStringGetTextDatum(name_from_lake(table->uuid)),
		[DROPPED_AT] = TimestampTzGetDatum(table->dropped_at),
		[DROPPED_LOCATION] = CStringGetTextDatum(name_from_lake(table->metadata_location)),
		[DROPPED_OPTIONS] = table->options,
		[DROPPED_SCRIPT] = table->script
	};

	CommandCounterIncrement();
	deletion_queue_visit(table->uuid, count_file, table);
	values[DROPPED_FILES] = Int64GetDatum(table->files);
	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
}

/*
 * Sets a table's UUID and time from the columns of its record, and looks for its files in the
 * queue.  Returns false if any is missing, which voids the record.
 */
static bool
read_queue(const Datum *values, DroppedTable *table)
{
	table->uuid = name_to_lake(TextDatumGetCString(values[DROPPED_UUID]));
	table->dropped_at = DatumGetTimestampTz(values[DROPPED_AT]);
	deletion_queue_visit(table->uuid, count_file, table);
	return table->files > 0 && table->files == DatumGetInt64(values[DROPPED_FILES]);
}

static int
compare_times(const ListCell *a, const ListCell *b)
{
	return timestamptz_cmp_internal(((const DroppedTable *) lfirst(a))->dropped_at,
									((const DroppedTable *) lfirst(b))->dropped_at);
}

List *
dropped_tables_list(const char *schema, const char *name)
{
	Relation	rel = private_table_open("dropped_tables", AccessShareLock);
	SysScanDesc scan = system_scan_all(RelationGetRelid(rel), NULL);
	List	   *tables = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		DroppedTable table = {.tid = row->t_self};
		Datum		values[DROPPED_COLUMNS];
		bool		nulls[DROPPED_COLUMNS];

		heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
		table.schema = pstrdup(NameStr(*DatumGetName(values[DROPPED_SCHEMA])));
		table.name = pstrdup(NameStr(*DatumGetName(values[DROPPED_NAME])));
		table.owner = DatumGetObjectId(values[DROPPED_OWNER]);
		if ((schema != NULL && strcmp(table.schema, schema) != 0) ||
			(name != NULL && strcmp(table.name, name) != 0) || !read_queue(values, &table))
			continue;
		table.metadata_location = name_to_lake(TextDatumGetCString(values[DROPPED_LOCATION]));
		table.options = PointerGetDatum(PG_DETOAST_DATUM_COPY(values[DROPPED_OPTIONS]));
		table.script = PointerGetDatum(PG_DETOAST_DATUM_COPY(values[DROPPED_SCRIPT]));
		tables = lappend_copy(tables, table);
	}
	table_close(rel, NoLock);
	list_sort(tables, compare_times);
	return tables;
}

DroppedTable *
dropped_table_find(const char *schema, const char *name, const TimestampTz *dropped_at)
{
	DroppedTable *found = NULL;

	foreach_ptr(DroppedTable, table, dropped_tables_list(schema, name))
	{
		if (!has_privs_of_role(GetUserId(), table->owner))
			continue;

		/* Any role with CREATE on the schema could have dropped a decoy. */
		if (dropped_at == NULL && found != NULL && found->owner != table->owner)
			ereport(ERROR,
					errcode(ERRCODE_AMBIGUOUS_PARAMETER),
					errmsg("several roles have owned a dropped table \"%s\"", name),
					errhint("Choose one in lake.dropped_tables, and pass its dropped_at."));
		if (dropped_at == NULL || table->dropped_at == *dropped_at)
			found = table;
	}
	return found;
}

/* Returns the owners and tids of the DroppedTables with this UUID, even if they are void. */
static List *
find_by_uuid(Relation rel, const char *uuid)
{
	SysScanDesc scan = system_scan_all(RelationGetRelid(rel), NULL);
	const char *wanted = name_from_lake(uuid);
	List	   *tables = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		DroppedTable table = {.tid = row->t_self};
		Datum		values[DROPPED_COLUMNS];
		bool		nulls[DROPPED_COLUMNS];

		heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
		table.owner = DatumGetObjectId(values[DROPPED_OWNER]);
		if (strcmp(TextDatumGetCString(values[DROPPED_UUID]), wanted) == 0)
			tables = lappend_copy(tables, table);
	}
	return tables;
}

Oid
dropped_table_owner(const char *uuid)
{
	Relation	rel = private_table_open("dropped_tables", AccessShareLock);
	const List *tables = find_by_uuid(rel, uuid);

	table_close(rel, NoLock);
	return list_length(tables) == 1 ? ((const DroppedTable *) linitial(tables))->owner : InvalidOid;
}

void
dropped_table_forget(const char *uuid)
{
	Relation	rel = private_table_open("dropped_tables", RowExclusiveLock);

	foreach_ptr(DroppedTable, table, find_by_uuid(rel, uuid))
		extension_table_delete(rel, &table->tid);
	table_close(rel, NoLock);
	past_definitions_forget(uuid);
}

bool
dropped_table_lock(const DroppedTable *table)
{
	DroppedTable now = {.dropped_at = table->dropped_at};

	ownership_lock_adoption(table->uuid);
	deletion_queue_visit(table->uuid, count_file, &now);
	return now.files == table->files;
}

void
dropped_table_check_owner(const DroppedTable *table)
{
	/*
	 * Without an owner, the table's expressions would be trusted like those
	 * of the superuser who undrops it.
	 */
	if (GetUserNameFromId(table->owner, true) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_OBJECT),
				errmsg("the owner of dropped table \"%s\" no longer exists", table->name),
				errhint("Register and map the metadata_location that lake.dropped_tables shows."));
}

void
dropped_table_take(DroppedTable *table)
{
	Relation	rel = private_table_open("dropped_tables", RowExclusiveLock);

	if (!extension_table_try_delete(rel, &table->tid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("table \"%s\" is being undropped by another transaction", table->name));
	table_close(rel, NoLock);
	deletion_queue_cancel(table->uuid, table->dropped_at);
	CommandCounterIncrement();
}

/* Is the purge of a record still waiting for the delay?  This reads one row of the queue. */
static bool
is_waiting(const Datum *values, TimestampTz cutoff)
{
	TimestampTz dropped_at = DatumGetTimestampTz(values[DROPPED_AT]);
	const char *uuid = name_to_lake(TextDatumGetCString(values[DROPPED_UUID]));
	List	   *newest = dropped_at > cutoff ? deletion_queue_versions(uuid, false, 1) : NIL;

	return newest != NIL && ((QueuedFile *) linitial(newest))->queued_at == dropped_at;
}

void
dropped_tables_prune(void)
{
	TimestampTz cutoff = deletion_horizon().cutoff;
	Relation	rel = private_table_open("dropped_tables", RowExclusiveLock);
	SysScanDesc scan = system_scan_all(RelationGetRelid(rel), NULL);
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		DroppedTable table = {0};
		Datum		values[DROPPED_COLUMNS];
		bool		nulls[DROPPED_COLUMNS];

		heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
		if (!is_waiting(values, cutoff) && !read_queue(values, &table) &&
			extension_table_try_delete(rel, &row->t_self))
			past_definitions_forget(table.uuid);
	}
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

void
dropped_tables_reassign(const ReassignOwnedStmt *statement)
{
	Relation	rel = private_table_open("dropped_tables", RowExclusiveLock);
	List	   *old_owners = roleSpecsToIds(statement->roles);
	Oid			new_owner = get_rolespec_oid(statement->newrole, false);
	SysScanDesc scan = system_scan_all(RelationGetRelid(rel), NULL);
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Datum		values[DROPPED_COLUMNS];
		bool		nulls[DROPPED_COLUMNS];

		heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
		if (!list_member_oid(old_owners, DatumGetObjectId(values[DROPPED_OWNER])))
			continue;
		values[DROPPED_OWNER] = ObjectIdGetDatum(new_owner);
		extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
		if (!extension_table_try_delete(rel, &row->t_self))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_IN_USE),
					errmsg("dropped table \"%s\" is being used by another transaction",
						   NameStr(*DatumGetName(values[DROPPED_NAME]))),
					errhint("Repeat the command when that transaction has ended."));
	}
	table_close(rel, NoLock);
	CommandCounterIncrement();
}
