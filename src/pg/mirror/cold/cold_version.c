/*
 * Telling, without opening the lake table, whether the cold rows of a transparent table have been
 * changed there.
 *
 * Another engine can replace the entry in the hosted catalog with plain SQL, so no hook sees every
 * commit.  Instead, lake_private.cold_versions repeats the entry's metadata file, and the commits
 * through the mirror keep it in step.  If the two differ, someone else has committed.
 *
 * The record also has a generation, which changes whenever cold rows may have, and the outcome of
 * verifying the table's keys.  Only another engine's commit can add a violation.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "foreign/fdwapi.h"
#include "utils/builtins.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/catalog/hosted_catalog.h"
#include "pg/mirror/cold/cold_version.h"
#include "pg/mirror/cold/known_row.h"
#include "pg/mirror/cold/mirror_records.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"

/* The columns of lake_private.cold_versions, counting from 0 */
enum
{
	VERSION_TARGET,
	VERSION_GENERATION,
	VERSION_LOCATION,
	VERSION_VIOLATION,
	VERSION_COLUMNS
};

/* What a snapshot sees of a lake table */
typedef struct ColdVersion
{
	const char *location;		/* in the catalog, or NULL */
	int64		generation;		/* 0 unless that location is recorded */
	const char *violation;		/* see cold_version_violation() */
	ItemPointerData tid;		/* of the record */
} ColdVersion;

/* Looks up the record of a metadata file, which may be NULL. */
static ColdVersion
find_record(Oid target, const char *location, Snapshot snapshot)
{
	Relation	rel = private_table_open("cold_versions", AccessShareLock);
	SysScanDesc scan = mirror_records_scan(rel, target, snapshot);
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
		if (!nulls[VERSION_VIOLATION])
			version.violation = TextDatumGetCString(values[VERSION_VIOLATION]);
		version.tid = tuple->t_self;
		known_row_put((KnownRowKey) {KNOWN_COLD_VERSION, target}, tuple, location,
					  strlen(location) + 1);
	}
	systable_endscan(scan);
	table_close(rel, NoLock);
	return version;
}

/* Returns the metadata file in the catalog entry of a mirror, or NULL. */
static const char *
current_location(Oid target, Snapshot snapshot)
{
	KnownRowKey key = {KNOWN_CATALOG_ENTRY, target};
	const char *known = snapshot == NULL ? NULL : known_row_get(key, snapshot);
	LakeServerOptions server;
	LakeTableOptions table;
	CatalogEntry entry;
	HeapTuple	row;

	if (known != NULL)
		return pstrdup(known);
	options_get_server(GetForeignServerIdByRelId(target), &server);
	options_get_table(target, &table);
	row = hosted_catalog_find(&server, options_ident(&table), snapshot, &entry);
	if (row == NULL || entry.location == NULL)
		return NULL;
	known_row_put(key, row, entry.location, strlen(entry.location) + 1);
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
	const char *location = current_location(target, snapshot);
	const char *recorded = snapshot == NULL ? NULL :
		known_row_get((KnownRowKey) {KNOWN_COLD_VERSION, target}, snapshot);

	if (recorded != NULL && strings_equal(recorded, location))
		return true;
	return find_record(target, location, snapshot).generation != 0;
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
insert_record(Relation rel, Oid target, const ColdVersion *version)
{
	Datum		values[VERSION_COLUMNS] = {
		[VERSION_TARGET] = ObjectIdGetDatum(target),
		[VERSION_GENERATION] = Int64GetDatum(version->generation),
		[VERSION_LOCATION] = CStringGetTextDatum(version->location),
		[VERSION_VIOLATION] = version->violation == NULL ?
		0 : CStringGetTextDatum(version->violation)
	};
	bool		nulls[VERSION_COLUMNS] = {[VERSION_VIOLATION] = version->violation == NULL};

	extension_table_insert(rel, heap_form_tuple(RelationGetDescr(rel), values, nulls), 0);
}

bool
cold_version_record(Oid target, bool is_verified)
{
	const char *location = current_location(target, GetActiveSnapshot());
	Relation	rel = private_table_open("cold_versions", RowExclusiveLock);

	cold_version_forget(target);
	if (location != NULL)
	{
		ColdVersion version = {location, new_generation(), is_verified ? "" : NULL};

		insert_record(rel, target, &version);
	}
	table_close(rel, NoLock);
	return location != NULL;
}

/* A record that a compaction is replacing can be left to that. */
void
cold_version_forget(Oid target)
{
	Relation	rel = private_table_open("cold_versions", RowExclusiveLock);
	SysScanDesc scan = mirror_records_scan(rel, target, NULL);
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
		(void) extension_table_try_delete(rel, &tuple->t_self);
	systable_endscan(scan);
	table_close(rel, NoLock);
}

/* Stores a record that has been read and modified, unless another transaction is replacing it. */
static void
replace_record(Oid target, ColdVersion *version)
{
	Relation	rel = private_table_open("cold_versions", RowExclusiveLock);

	if (extension_table_try_delete(rel, &version->tid))
		insert_record(rel, target, version);
	table_close(rel, NoLock);
}

void
cold_version_advance(Oid target, const char *from, const char *to, bool changes_cold_rows)
{
	ColdVersion version = find_record(target, from, NULL);

	if (version.generation == 0)
		return;
	version.location = to;
	if (changes_cold_rows)
		version.generation = new_generation();
	replace_record(target, &version);
}

const char *
cold_version_violation(Oid target, Snapshot snapshot)
{
	Relation	rel = private_table_open("cold_versions", AccessShareLock);
	SysScanDesc scan = mirror_records_scan(rel, target, snapshot);
	const char *violation = NULL;
	HeapTuple	tuple;

	while ((tuple = systable_getnext(scan)) != NULL)
	{
		bool		is_null;
		Datum		value = heap_getattr(tuple, VERSION_VIOLATION + 1, RelationGetDescr(rel),
										 &is_null);

		violation = is_null ? NULL : TextDatumGetCString(value);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return violation;
}

void
cold_version_set_violation(Oid target, Snapshot snapshot, const char *violation)
{
	ColdVersion version = read_version(target, snapshot);

	if (version.generation == 0 || strings_equal(version.violation, violation))
		return;
	version.violation = violation;
	replace_record(target, &version);
}
