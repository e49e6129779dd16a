/*
 * Telling, without opening the lake table, whether the cold rows of a transparent table have been
 * changed there.
 *
 * Another engine can replace the entry in the hosted catalog with plain SQL, so no hook sees every
 * commit.  Instead, lake_private.cold_versions repeats the entry's metadata file, and the commits
 * through the mirror keep it in step.  If the two differ, someone else has committed.
 *
 * The record also has a generation, which changes whenever cold rows may have.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "foreign/fdwapi.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/catalog/hosted_catalog.h"
#include "pg/mirror/cold/cold_version.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"

/* The columns of lake_private.cold_versions, counting from 0 */
enum
{
	VERSION_TARGET,
	VERSION_GENERATION,
	VERSION_LOCATION,
	VERSION_COLUMNS
};

/* What a snapshot sees of a lake table */
typedef struct ColdVersion
{
	const char *location;		/* in the catalog, or NULL */
	int64		generation;		/* 0 unless that location is recorded */
	ItemPointerData tid;		/* of the record */
} ColdVersion;

/* Begins a scan of a mirror's records.  A NULL snapshot stands for the latest. */
static SysScanDesc
begin_scan(Relation rel, Oid target, Snapshot snapshot)
{
	ScanKeyData key;

	ScanKeyInit(&key, VERSION_TARGET + 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(target));
	return systable_beginscan(rel, linitial_oid(RelationGetIndexList(rel)), true,
							  snapshot, 1, &key);
}

/* Looks up the record of a metadata file, which may be NULL. */
static ColdVersion
find_record(Oid target, const char *location, Snapshot snapshot)
{
	Relation	rel = private_table_open("cold_versions", AccessShareLock);
	SysScanDesc scan = begin_scan(rel, target, snapshot);
	ColdVersion version = {.location = location};
	HeapTuple	tuple;

	while (version.generation == 0 && (tuple = systable_getnext(scan)) != NULL)
	{
		Datum		values[VERSION_COLUMNS];
		bool		nulls[VERSION_COLUMNS];

		heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
		if (!strings_equal(TextDatumGetCString(values[VERSION_LOCATION]), location))
			continue;
		version.generation = DatumGetInt64(values[VERSION_GENERATION]);
		version.tid = tuple->t_self;
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
	return version;
}

/* Returns the metadata file in the catalog entry of a mirror, or NULL. */
static const char *
current_location(Oid target, Snapshot snapshot)
{
	LakeServerOptions server;
	LakeTableOptions table;
	CatalogEntry entry;

	options_get_server(GetForeignServerIdByRelId(target), &server);
	options_get_table(target, &table);
	if (!hosted_catalog_find(&server, options_ident(&table), snapshot, &entry))
		return NULL;
	return entry.location;
}

static ColdVersion
read_version(Oid target, Snapshot snapshot)
{
	return find_record(target, current_location(target, snapshot), snapshot);
}

bool
cold_version_is_known(Oid target, Snapshot snapshot)
{
	return read_version(target, snapshot).generation != 0;
}

bool
cold_version_has_changed(Oid target, Snapshot snapshot)
{
	Snapshot	now = RegisterSnapshot(GetLatestSnapshot());
	ColdVersion before = read_version(target, snapshot);
	ColdVersion after = read_version(target, now);

	UnregisterSnapshot(now);
	if (strings_equal(before.location, after.location))
		return false;
	return before.generation == 0 || before.generation != after.generation;
}

/* Returns a generation that no other transaction uses. */
static int64
new_generation(void)
{
	return U64FromFullTransactionId(GetTopFullTransactionId());
}

static void
insert_record(Relation rel, Oid target, int64 generation, const char *location)
{
	Datum		values[VERSION_COLUMNS] = {
		[VERSION_TARGET] = ObjectIdGetDatum(target),
		[VERSION_GENERATION] = Int64GetDatum(generation),
		[VERSION_LOCATION] = CStringGetTextDatum(location)
	};
	bool		nulls[VERSION_COLUMNS] = {0};

	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
}

bool
cold_version_record(Oid target)
{
	const char *location = current_location(target, GetActiveSnapshot());
	Relation	rel = private_table_open("cold_versions", RowExclusiveLock);

	cold_version_forget(target);
	if (location != NULL)
		insert_record(rel, target, new_generation(), location);
	table_close(rel, NoLock);
	return location != NULL;
}

/* A record that a compaction is replacing can be left to that. */
void
cold_version_forget(Oid target)
{
	Relation	rel = private_table_open("cold_versions", RowExclusiveLock);
	SysScanDesc scan = begin_scan(rel, target, NULL);
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
		(void) extension_table_try_delete(rel, &tuple->t_self);
	systable_endscan(scan);
	table_close(rel, NoLock);
}

void
cold_version_advance(Oid target, const char *from, const char *to, bool changes_cold_rows)
{
	ColdVersion version = find_record(target, from, NULL);
	Relation	rel;

	if (version.generation == 0)
		return;
	rel = private_table_open("cold_versions", RowExclusiveLock);
	if (extension_table_try_delete(rel, &version.tid))
		insert_record(rel, target, changes_cold_rows ? new_generation() : version.generation, to);
	table_close(rel, NoLock);
}
