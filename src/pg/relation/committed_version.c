/*
 * Looking up the committed version of a table that a snapshot sees.
 *
 * Invariants:
 *
 * 1. A transactional catalog is read under the snapshot itself, so its tables agree with
 * local ones.  It gets a pin only from pin_advance(), and that pin takes precedence.
 *
 * 2. An external catalog is asked once for each table and snapshot, and its answer is
 * pinned.  A lookup without a snapshot, as for planning, pins nothing in such a catalog.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/parallel.h"
#include "access/xact.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/catalog/catalog_error.h"
#include "pg/catalog/external_reads.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/config/option.h"
#include "pg/relation/access.h"
#include "pg/relation/committed_version.h"
#include "pg/relation/lookahead.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/planned_version.h"
#include "pg/relation/recent_version.h"
#include "pg/util/runtime_pg.h"
#include "table/catalog.h"

/*
 * Does the snapshot see an earlier table of this name?  A tool such as dbt replaces a table
 * by renaming another one, while queries wait for the lock.
 */
static bool
sees_predecessor(const LakeRelation *relation, Snapshot snapshot, const TableHandle *handle)
{
	LakeTableOptions mapping = *relation->options;
	ObjectStore *store;
	HeapTuple	row;

	if (!relation->options->is_managed || snapshot == NULL ||
		!catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION))
		return false;
	row = SearchSysCacheCopy1(FOREIGNTABLEREL, ObjectIdGetDatum(relation->relid));
	if (!HeapTupleIsValid(row) ||
		TransactionIdPrecedes(HeapTupleHeaderGetXmin(row->t_data), snapshot->xmin))
		return false;

	/*
	 * The relation's own store is confined to the current table's
	 * directories.
	 */
	mapping.is_managed = false;
	store = lake_store_create(relation->server, &mapping);
	return managed_is_replaced(relation->options,
							   metadata_cache_open(store, handle, CurrentMemoryContext));
}

/*
 * Looks up a table that the snapshot cannot see in a transactional catalog.  A query
 * uses the current names and partitions whatever its snapshot, so it can reach a table
 * that was renamed, or moved to the lake, while it waited for a lock.
 */
static bool
load_new_table(const LakeRelation *relation, Snapshot snapshot, TableHandle *handle)
{
	Catalog    *catalog = relation->catalog;

	if (snapshot == NULL ||
		!catalog_has(catalog, CATALOG_JOINS_TRANSACTION) || IsInParallelMode() ||
		!(relation->options->is_managed || get_rel_relispartition(relation->relid)) ||
		!catalog->ops->load_table(catalog, lake_current_arena(),
								  options_ident(relation->options), NULL, handle))
		return false;
	if (IsolationUsesXactSnapshot())
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				get_rel_relispartition(relation->relid) ?
				errmsg("could not serialize access due to concurrent creation of lake partition \"%s\"",
					   get_rel_name(relation->relid)) :
				errmsg("could not serialize access due to concurrent creation or renaming of lake table \"%s\"",
					   get_rel_name(relation->relid)),
				errhint("The transaction might succeed if retried."));
	pin_advance(catalog, relation->key, snapshot, handle);
	return true;
}

/*
 * Looks up a table for planning.  The statements of a function are planned under
 * the snapshot of its caller, but usually run under a newer one.  So we must also
 * see the tables that the function has created or replaced and, in READ COMMITTED,
 * those that other transactions have created in the meantime.
 */
static bool
load_for_planning(Catalog *catalog, TableIdent ident, TableHandle *handle)
{
	LakeArena  *arena = lake_current_arena();
	bool		found;

	PushCopiedSnapshot(GetActiveSnapshot());
	GetActiveSnapshot()->curcid = GetCurrentCommandId(false);
	found = catalog->ops->load_table(catalog, arena, ident, GetActiveSnapshot(), handle);
	PopActiveSnapshot();
	return found || (!IsolationUsesXactSnapshot() && !IsInParallelMode() &&
					 catalog->ops->load_table(catalog, arena, ident, NULL, handle));
}

TableHandle
committed_version_load(const LakeRelation *relation, Snapshot snapshot)
{
	Catalog    *catalog = relation->catalog;
	TableIdent	ident = options_ident(relation->options);
	TableHandle handle;
	bool		found;

	if (snapshot == NULL && ActiveSnapshotSet() && catalog_has(catalog, CATALOG_JOINS_TRANSACTION))
	{
		snapshot = GetActiveSnapshot();
		found = load_for_planning(catalog, ident, &handle);
	}
	else
		found = catalog->ops->load_table(catalog, lake_current_arena(), ident, snapshot, &handle);
	if ((!found || sees_predecessor(relation, snapshot, &handle)) &&
		!load_new_table(relation, snapshot, &handle))
		catalog_throw_missing(catalog, ident);
	if (catalog_has(catalog, CATALOG_NEEDS_NETWORK))
		access_note_version(relation->key, relation->access, handle.location);
	return handle;
}

/* Asks an external catalog, and pins its answer for the snapshot. */
static TableHandle
load_and_pin(const LakeRelation *relation, Snapshot snapshot)
{
	const LakeTableOptions *options = relation->options;
	TableHandle handle;

	/* Invariants 1 and 2 */
	Assert(!catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION));
	Assert(snapshot != NULL);

	/* A worker cannot see the leader's pins, and might pin another version. */
	if (IsParallelWorker())
		ereport(ERROR,
				errcode(ERRCODE_INVALID_TRANSACTION_STATE),
				errmsg("cannot read lake table \"%s\" of a %s catalog in a parallel worker",
					   name_from_lake(options_table_name(options)), relation->catalog->ops->name),
				errhint("Mark functions that read it PARALLEL RESTRICTED."));
	if (!planned_version_take(relation, snapshot, &handle))
	{
		handle = committed_version_load(relation, NULL);
		recent_version_keep(relation, &handle);
	}
	if (IsolationIsSerializable())
	{
		MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
		Catalog    *xact_catalog = options->location != NULL ?
			registry_catalog(relation->server, options,
						 lake_store_create(relation->server, options)) :
		registry_open_server(relation->server_oid,
							 lake_store_create(relation->server, NULL));

		MemoryContextSwitchTo(caller);
		external_reads_add(xact_catalog, options, handle.location, snapshot);
	}
	pin_add(relation->key, snapshot, &handle);
	return handle;
}

CommittedVersion
committed_version_find(const LakeRelation *relation, Snapshot snapshot)
{
	const TableHandle *pinned = snapshot == NULL ? NULL :
		pin_find(relation->key, snapshot);
	CommittedVersion version = {0};

	/*
	 * A rehearsal must prefetch the version that the scan will take, without
	 * listing the log.
	 */
	if (snapshot == NULL && lookahead_is_rehearsing() && ActiveSnapshotSet() &&
		planned_version_peek(relation, GetActiveSnapshot(), &version.handle))
		return version;

	if (pinned != NULL)
		version.handle = handle_copy(lake_current_arena(), pinned);
	else if (snapshot == NULL || catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION))
		version.handle = committed_version_load(relation, snapshot);
	else
		version.handle = load_and_pin(relation, snapshot);
	if (snapshot != NULL)
		version.time = pin_time(relation->key, snapshot);
	else
		planned_version_keep(relation, &version.handle);
	return version;
}

CommittedVersion
committed_version_find_active(const LakeRelation *relation)
{
	Snapshot	snapshot = GetActiveSnapshot();
	CommittedVersion version = {0};

	if (!catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION) ||
		pin_find(relation->key, snapshot) != NULL)
		return committed_version_find(relation, snapshot);
	version.handle = committed_version_load(relation, NULL);
	version.time = pin_time(relation->key, snapshot);
	return version;
}
