/*
 * The record of the earlier definitions of managed tables in the hosted catalog.
 *
 * A transaction that alters a table adds one row, with the definition that it has replaced.  The
 * definition at some time is thus in the first row after that time, or else is the present one.  A
 * row without a script ends a period of which nothing is known, such as that before a restore.
 *
 * The rows follow the UUID through a rename or an undrop.  They also name the server, because the
 * owner of another catalog can give a table any UUID.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "foreign/fdwapi.h"
#include "utils/builtins.h"
#include "utils/rel.h"

#include "pg/catalog/registry.h"
#include "pg/cleanup/past_definitions.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"
#include "table/segment.h"

/* Zero-based column numbers of lake_private.past_definitions */
enum
{
	PAST_SERVER,
	PAST_UUID,
	PAST_REPLACED,
	PAST_SCHEMA,
	PAST_OWNER,
	PAST_OPTIONS,
	PAST_SCRIPT,
	PAST_COLUMNS
};

typedef struct PastRow
{
	PastDefinition past;
	const char *server;
	ItemPointerData tid;
} PastRow;

const char *
past_definitions_uuid(Oid relid)
{
	LakeTableOptions options;
	LakeServerOptions server;

	if (!is_lake_foreign_table(relid))
		return NULL;
	options_parse_identity(GetForeignTable(relid)->options, &options);
	options.relid = relid;
	if (options.location != NULL || !managed_is_bound(&options) || replica_table.is_replica(relid))
		return NULL;
	options_get_server(GetForeignServerIdByRelId(relid), &server);
	return catalog_has(registry_catalog(&server, NULL, NULL), CATALOG_JOINS_TRANSACTION) ?
		options.table_uuid : NULL;
}

static const char *
server_name(Oid relid)
{
	return GetForeignServer(GetForeignServerIdByRelId(relid))->servername;
}

void
past_definition_record(Oid relid, const PastDefinition *past)
{
	Relation	rel = private_table_open("past_definitions", RowExclusiveLock);
	bool		nulls[PAST_COLUMNS] = {false};
	Datum		values[PAST_COLUMNS] = {
		[PAST_SERVER] = DirectFunctionCall1(namein, CStringGetDatum(server_name(relid))),
		[PAST_UUID] = CStringGetTextDatum(name_from_lake(past_definitions_uuid(relid))),
		[PAST_REPLACED] = Int64GetDatum(past->replaced_ms),
		[PAST_SCHEMA] = Int32GetDatum(past->schema_id),
		[PAST_OWNER] = ObjectIdGetDatum(past->owner),
		[PAST_OPTIONS] = past->options,
		[PAST_SCRIPT] = past->script
	};

	nulls[PAST_OWNER] = nulls[PAST_OPTIONS] = nulls[PAST_SCRIPT] = past->script == 0;
	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
	table_close(rel, NoLock);
}

void
past_definitions_begin(Oid relid)
{
	if (past_definitions_uuid(relid) != NULL)
		past_definition_record(relid,
							   &(PastDefinition) {.replaced_ms = lake_now_ms(), .schema_id = -1});
}

static int
compare_times(const ListCell *a, const ListCell *b)
{
	int64		left = ((const PastRow *) lfirst(a))->past.replaced_ms;
	int64		right = ((const PastRow *) lfirst(b))->past.replaced_ms;

	return (left > right) - (left < right);
}

/* Returns the PastRows of a UUID, oldest first.  A NULL server matches all. */
static List *
read_rows(const char *server, const char *uuid)
{
	Relation	rel = private_table_open("past_definitions", AccessShareLock);
	List	   *rows = NIL;

	foreach_ptr(HeapTupleData, tuple,
				extension_table_find(rel, "past_definitions_uuid", name_from_lake(uuid)))
	{
		Datum		values[PAST_COLUMNS];
		bool		nulls[PAST_COLUMNS];
		PastRow		row = {.tid = tuple->t_self};

		heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
		row.server = NameStr(*DatumGetName(values[PAST_SERVER]));
		row.past.replaced_ms = DatumGetInt64(values[PAST_REPLACED]);
		row.past.schema_id = DatumGetInt32(values[PAST_SCHEMA]);
		if (!nulls[PAST_SCRIPT])
		{
			row.past.owner = DatumGetObjectId(values[PAST_OWNER]);
			row.past.options = PointerGetDatum(PG_DETOAST_DATUM(values[PAST_OPTIONS]));
			row.past.script = PointerGetDatum(PG_DETOAST_DATUM(values[PAST_SCRIPT]));
		}
		if (server == NULL || strcmp(row.server, server) == 0)
			rows = lappend_copy(rows, row);
	}
	table_close(rel, AccessShareLock);
	list_sort(rows, compare_times);
	return rows;
}

List *
past_definitions_since(Oid relid, int64 time_ms)
{
	List	   *later = NIL;

	foreach_ptr(PastRow, row, read_rows(server_name(relid), past_definitions_uuid(relid)))
	{
		if (row->past.replaced_ms > time_ms)
			later = lappend(later, &row->past);
	}
	return later;
}

static void
delete_row(PastRow *row)
{
	Relation	rel = private_table_open("past_definitions", RowExclusiveLock);

	(void) extension_table_try_delete(rel, &row->tid);
	table_close(rel, NoLock);
}

/* Returns the time of a table's oldest snapshot, which a tag may keep, or PG_INT64_MAX. */
static int64
oldest_time(const LakeRelation *relation)
{
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake history");
	const SnapshotIndex *index = view_index(arena, relation_history(relation, RECENT_HISTORY));
	SegmentList segments = table_segments(arena, relation->table, relation->store, PG_INT64_MIN);
	int64		oldest_ms = PG_INT64_MAX;

	for (size_t i = 0; i < index->count; i++)
		oldest_ms = Min(oldest_ms, index->snapshots[i].timestamp_ms);
	for (size_t i = 0; i < segments.count; i++)
		oldest_ms = Min(oldest_ms, segments.items[i].from_ms);
	lake_arena_destroy(arena);
	return oldest_ms;
}

typedef struct TimeProbe
{
	const LakeRelation *relation;
	LakeSelector selector;
} TimeProbe;

/* lake_try callback: raises an error if the table's history lacks the time of a TimeProbe. */
static void
probe_time(void *arg)
{
	const TimeProbe *probe = arg;

	(void) relation_resolve(probe->relation, &probe->selector);
}

void
past_definitions_expire(const LakeRelation *relation)
{
	const char *uuid = past_definitions_uuid(relation->relid);
	List	   *rows = uuid == NULL ? NIL : read_rows(server_name(relation->relid), uuid);
	int64		oldest_ms = rows == NIL ? 0 : oldest_time(relation);

	foreach_ptr(PastRow, row, rows)
	{
		TimeProbe	probe = {
			.relation = relation,
			.selector = {.kind = LAKE_SELECT_TIME, .time_us = (row->past.replaced_ms - 1) * 1000}
		};
		const ErrorData *error;

		if (row->past.replaced_ms > oldest_ms)
			return;

		/* The history can also have the time before the first snapshot. */
		error = lake_try(probe_time, &probe);
		if (error == NULL || error->sqlerrcode != ERRCODE_UNDEFINED_OBJECT)
			return;
		delete_row(row);
	}
}

void
past_definitions_forget(const char *uuid)
{
	foreach_ptr(PastRow, row, read_rows(NULL, uuid))
	{
		if (!OidIsValid(managed_find(get_foreign_server_oid(row->server, true), uuid)))
			delete_row(row);
	}
}
