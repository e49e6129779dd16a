/*
 * Keeps the option table_settings of a hosted table up to date; see catalog/table_settings.c.
 *
 * A dump reads only the system catalogs, and must not depend on the lake.  So the option is set
 * when the table is created, and by each commit after which it would differ.  That covers every
 * command, and the REST service.  Maintenance catches up with the engines that commit over JDBC.
 *
 * The option changes only while the catalog entry is locked and names the version that the value
 * describes, so an older value never replaces a newer one.  The exception is a foreign table that
 * is being created, which no other session sees.  Nothing but a restore reads the option, so an
 * error that does not concern the session is only logged, and the next commit tries again.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/pg_foreign_table.h"
#include "commands/defrem.h"
#include "foreign/fdwapi.h"
#include "foreign/foreign.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/text.h"
#include "pg/catalog/hosted_commit.h"
#include "pg/catalog/placeholder.h"
#include "pg/catalog/table_settings.h"
#include "pg/catalog/upload_batch.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/managed_record.h"
#include "pg/transaction/recorded_settings.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

typedef struct SettingsChange
{
	const LakeRelation *relation;
	const LakeTable *version;
	const char *settings;
	const char *location;		/* NULL if the foreign table is new */
} SettingsChange;

static void
describe(void *arg)
{
	SettingsChange *change = arg;
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake table settings",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	const char *settings = table_settings_describe(change->relation->relid, change->version);

	MemoryContextSwitchTo(caller);
	change->settings = pstrdup(settings);
	MemoryContextDelete(scratch);
}

/* Is this an error about the metadata, such as a name that the database's encoding lacks? */
static bool
is_metadata_error(int sqlstate)
{
	return ERRCODE_TO_CATEGORY(sqlstate) == ERRCODE_DATA_EXCEPTION ||
		sqlstate == ERRCODE_DATA_CORRUPTED || sqlstate == ERRCODE_FEATURE_NOT_SUPPORTED;
}

/*
 * Every commit calls this, so it needs no subtransaction and trusts the system cache.  If that is
 * out of date, a later commit or maintenance corrects the option.
 */
const char *
recorded_settings_of(const LakeRelation *relation, const LakeTable *version)
{
	SettingsChange change = {.relation = relation, .version = version};
	const char *stored;

	if (!placeholder_is_possible(relation->server, relation->options) ||
		!SearchSysCacheExists1(FOREIGNTABLEREL, ObjectIdGetDatum(relation->relid)) ||
		!lake_try_in_place(describe, &change, is_metadata_error))
		return NULL;
	stored = options_find(GetForeignTable(relation->relid)->options, OPTION_TABLE_SETTINGS);
	return strcmp(change.settings, stored != NULL ? stored : "") == 0 ? NULL : change.settings;
}

/*
 * Returns a foreign table's row with the settings in its options, or NULL if it has them already or
 * is gone.  The system cache can lack the change of a transaction that has just committed.
 */
static HeapTuple
changed_row(Relation catalog, Oid relid, const char *settings)
{
	HeapTuple	row = system_row(ForeignTableRelationId, ForeignTableRelidIndexId, relid,
								 SnapshotSelf);
	int			column = Anum_pg_foreign_table_ftoptions;
	const char *stored = "";
	List	   *options = NIL;
	Datum		array;
	bool		is_null;

	if (row == NULL)
		return NULL;
	array = heap_getattr(row, column, RelationGetDescr(catalog), &is_null);
	foreach_ptr(DefElem, option, is_null ? NIL : untransformRelOptions(array))
	{
		if (strcmp(option->defname, OPTION_TABLE_SETTINGS) == 0)
			stored = strVal(option->arg);
		else
			options = lappend(options, option);
	}
	if (strcmp(stored, settings) == 0)
		return NULL;
	if (settings[0] != '\0')
		options = lappend(options, makeDefElem(pstrdup(OPTION_TABLE_SETTINGS),
											   (Node *) makeString(pstrdup(settings)), -1));
	array = transformGenericOptions(ForeignTableRelationId, (Datum) 0, options, InvalidOid);
	is_null = options == NIL;
	return heap_modify_tuple_by_cols(row, RelationGetDescr(catalog), 1, &column, &array, &is_null);
}

/* Sets the option of a foreign table that maps the changed table, unless DDL has it locked. */
static void
store_option(Relation catalog, Oid relid, const SettingsChange *change)
{
	HeapTuple	row;

	if (!ConditionalLockRelationOid(relid, AccessShareLock) ||
		!strings_equal(lake_relation_key(relid), change->relation->key))
		return;
	row = changed_row(catalog, relid, change->settings);
	if (row == NULL)
		return;
	CatalogTupleUpdate(catalog, &row->t_self, row);
	CacheInvalidateRelcacheByRelid(relid);
	CommandCounterIncrement();
}

/* Locks the catalog entry unless that would mean waiting.  Does it name the change's version? */
static bool
lock_version(const SettingsChange *change)
{
	const LakeServerOptions *server = change->relation->server;
	TableIdent	ident = options_ident(change->relation->options);
	CatalogEntry entry;

	return hosted_catalog_lock(server, ident, true) &&
		hosted_catalog_latest(server, ident, &entry) &&
		strings_equal(entry.location, change->location);
}

/* Also changes the managed table of the same lake table, which is what defines a placeholder. */
static void
store(void *arg)
{
	const SettingsChange *change = arg;
	const LakeRelation *relation = change->relation;
	Relation	catalog = table_open(ForeignTableRelationId, RowExclusiveLock);

	/* TOAST needs a snapshot, which a commit does not have. */
	PushActiveSnapshot(GetCatalogSnapshot(ForeignTableRelationId));
	if (change->location == NULL)
		store_option(catalog, relation->relid, change);
	else if (lock_version(change))
	{
		const char *uuid = relation->table->uuid;

		store_option(catalog, relation->relid, change);
		foreach_oid(relid, uuid == NULL ? NIL : managed_find_all(uuid))
			store_option(catalog, relid, change);
	}
	PopActiveSnapshot();
	table_close(catalog, RowExclusiveLock);
}

void
recorded_settings_store(const LakeRelation *relation, const char *settings, const char *location)
{
	SettingsChange change = {.relation = relation, .settings = settings, .location = location};
	const ErrorData *error = settings == NULL ? NULL : lake_try_in_commit(store, &change);

	if (error != NULL)
		ereport(LOG,
				errmsg("could not record the settings of foreign table \"%s\" for dumps: %s",
					   relation->name, error->message));
}

void
recorded_settings_update(const LakeRelation *relation)
{
	recorded_settings_store(relation, recorded_settings_of(relation, relation->table),
							relation->table->metadata_location);
}

/* lake_try callback; arg points to the OID of the foreign table. */
static void
store_first(void *arg)
{
	Oid			relid = *(const Oid *) arg;
	const LakeRelation *relation;
	LakeServerOptions server;
	LakeTableOptions options;

	/* Do not contact the catalog of any other table. */
	options_get_server(GetForeignServerIdByRelId(relid), &server);
	options_get_table(relid, &options);
	if (!placeholder_is_possible(&server, &options))
		return;
	relation = lake_relation_open_latest(relid);
	recorded_settings_store(relation, recorded_settings_of(relation, relation->table), NULL);
}

void
recorded_settings_begin(Oid relid)
{
	/* Opening the table would upload the batch, and hide the errors of that. */
	if (!upload_batch_is_pending())
		(void) lake_try(store_first, &relid);
}

void
recorded_settings_begin_clone(Oid relid, const LakeRelation *source, const LakeTable *table)
{
	LakeRelation clone = *source;

	clone.relid = relid;
	clone.key = lake_relation_key(relid);
	recorded_settings_store(&clone, recorded_settings_of(&clone, table), NULL);
}
