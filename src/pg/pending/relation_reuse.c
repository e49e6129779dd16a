/*
 * Reusing an open relation for the next scan of its table, as in a PL/pgSQL loop.
 *
 * Opening a small table takes much longer than reading it.  So a scan that ends within another
 * statement leaves its relation idle, for the next scan to take.  The delete files that it has
 * loaded stay with the relation, if they fit.
 *
 * Invariants:
 *
 * 1. A scan takes an idle relation only if opening the table would have the same inputs: the
 * top-level statement, relation_generation, the current user, the role of the user mapping, and the
 * committed metadata file, which each scan looks up under its own snapshot.  Only the files in the
 * lake are assumed not to change, as they are during one long scan.
 *
 * 2. A relation holds no pending changes, and says nothing about who may see its rows.  Each scan
 * finds those out for itself.  lake_relation_is_current() removes what the previous scan has left
 * in it: the committed version, and the store's access to uncommitted files.
 *
 * 3. A relation serves one scan at a time.  It belongs to that scan's memory, so an error frees it.
 * An idle one belongs to the active portal.
 *
 * 4. Idle relations are limited in number and size, and what they pin fits the metadata cache.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "tcop/pquery.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#include "base/cache.h"
#include "data/read/deletes.h"
#include "io/file.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/config/selector.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/relation_reuse.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation_reader.h"
#include "pg/stats/io_stats.h"
#include "pg/util/relcache_listener.h"
#include "pg/util/runtime_pg.h"

#define MAX_IDLE_RELATIONS	32
#define MAX_IDLE_BYTES		((Size) 512 << 10)	/* of each */

uint64		relation_generation = 0;

/* The most recently released comes first. */
static dlist_head idle_relations = DLIST_STATIC_INIT(idle_relations);

/* ---- invalidation ---- */

static void
relcache_callback(Datum arg, Oid relid)
{
	relation_generation++;
}

static void
syscache_callback(Datum arg, int cache, uint32 hash)
{
	relation_generation++;
}

static void
xact_callback(XactEvent event, void *arg)
{
	relation_generation++;
}

void
relation_reuse_init(void)
{
	relcache_listen(relcache_callback);
	CacheRegisterSyscacheCallback(FOREIGNTABLEREL, syscache_callback, 0);
	CacheRegisterSyscacheCallback(FOREIGNSERVEROID, syscache_callback, 0);
	CacheRegisterSyscacheCallback(USERMAPPINGOID, syscache_callback, 0);
	CacheRegisterSyscacheCallback(NAMESPACEOID, syscache_callback, 0);
	CacheRegisterSyscacheCallback(AUTHOID, syscache_callback, 0);
	CacheRegisterSyscacheCallback(AUTHMEMMEMROLE, syscache_callback, 0);
	/* A database's owner is a member of pg_database_owner. */
	CacheRegisterSyscacheCallback(DATABASEOID, syscache_callback, 0);
	RegisterXactCallback(xact_callback, NULL);
}

static bool
is_outdated(const ReusableRelation *reusable)
{
	return reusable->generation != relation_generation ||
		reusable->statement != GetCurrentStatementStartTimestamp();
}

/* ---- acquiring ---- */

/* Removes a ReusableRelation from the idle list.  Also the reset callback of its context. */
static void
end_idle(void *arg)
{
	ReusableRelation *reusable = arg;

	if (reusable->is_idle)
		dlist_delete(&reusable->node);
	reusable->is_idle = false;
}

/*
 * Moves an idle relation of the current user to the current memory context, or returns NULL.
 * Frees outdated ones on the way.
 */
static ReusableRelation *
take_idle(Oid relid, const LakeOpen *how)
{
	Oid			mapping_role = OidIsValid(how->user) ? how->user : GetUserId();
	dlist_mutable_iter iter;

	/* A loop already has its locks, so it may not have heard of a REVOKE. */
	AcceptInvalidationMessages();
	dlist_foreach_modify(iter, &idle_relations)
	{
		ReusableRelation *reusable = dlist_container(ReusableRelation, node, iter.cur);
		const LakeRelation *relation = reusable->relation;

		if (is_outdated(reusable))
			MemoryContextDelete(reusable->context);
		else if (relation->relid == relid && reusable->role == GetUserId() &&
				 relation->server->user == mapping_role)
		{
			end_idle(reusable);
			MemoryContextSetParent(reusable->context, CurrentMemoryContext);
			return reusable;
		}
	}
	return NULL;
}

/*
 * Repeats the steps of opening that invariant 1 does not cover.  The proof that remote credentials
 * are valid expires, and the redaction of errors depends on the callers of a function.
 */
static void
prepare_reuse(LakeRelation *relation, const LakeOpen *how)
{
	ObjectStore *store = relation->store;

	lake_store_remember_files(store);
	store->defers_checks = how->defers_checks;
	if (relation->access[0] != '\0')
		lake_file_check_access(store, lake_current_arena(), relation->table->metadata_location,
							   FILE_METADATA, NULL);
	privilege_protect_errors(relation);
}

static ReusableRelation *
open_reusable(Oid relid, const LakeOpen *how)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake relation",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	ReusableRelation *reusable = palloc0(sizeof *reusable);

	reusable->context = context;
	/* Read the counter first, to notice invalidations during the setup. */
	reusable->generation = relation_generation;
	reusable->statement = GetCurrentStatementStartTimestamp();
	reusable->role = GetUserId();
	reusable->callback = (MemoryContextCallback) {.func = end_idle, .arg = reusable};
	MemoryContextRegisterResetCallback(context, &reusable->callback);
	reusable->relation = lake_relation_create(relid, how);
	lake_relation_load(reusable->relation, how);
	MemoryContextSwitchTo(caller);
	return reusable;
}

ReusableRelation *
relation_acquire(Oid relid, const LakeOpen *how)
{
	ReusableRelation *reusable = selector_has_settings() ? NULL : take_idle(relid, how);

	Assert(how->snapshot != NULL && how->selector == NULL && how->handle == NULL);
	if (reusable != NULL && lake_relation_is_current(reusable->relation, how))
		prepare_reuse(reusable->relation, how);
	else
	{
		if (reusable != NULL)
			MemoryContextDelete(reusable->context);
		reusable = open_reusable(relid, how);
	}
	lake_relation_show_pin(reusable->relation);
	return reusable;
}

DeleteCache *
relation_delete_cache(ReusableRelation *reusable)
{
	Assert(!reusable->is_idle);
	if (reusable->deletes == NULL)
	{
		TaskReaderOptions options = relation_reader_options(reusable->relation, NULL, 0, NULL);

		options.truncate_nanoseconds = false;
		reusable->deletes_context = AllocSetContextCreate(reusable->context,
														  "lake relation deletes",
														  ALLOCSET_SMALL_SIZES);
		reusable->deletes = delete_cache_create(lake_arena_of(reusable->deletes_context), &options);
	}
	return reusable->deletes;
}

/* ---- releasing ---- */

/*
 * Does the metadata file alone determine what a relation reads?  An external catalog can add
 * credentials, the scan of a replica chooses its own snapshot, and a time can be relative.
 */
static bool
may_reuse(const LakeRelation *relation)
{
	return catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION) && !relation->is_replica &&
		relation->selector.kind == LAKE_SELECT_CURRENT && !selector_has_settings();
}

/*
 * Is a relation small enough to stay idle, and is the metadata cache within its limit (invariant
 * 4)?  The cache exceeds that only by entries that are pinned.
 */
static bool
fits_in_memory(const ReusableRelation *reusable)
{
	return MemoryContextMemAllocated(reusable->context, true) <= MAX_IDLE_BYTES &&
		cache_statistics(metadata_cache()).bytes <= cache_limit(metadata_cache());
}

/* Frees the loaded delete files if they would keep the relation from staying idle. */
static void
trim_deletes(ReusableRelation *reusable)
{
	if (reusable->deletes == NULL || fits_in_memory(reusable))
		return;
	MemoryContextDelete(reusable->deletes_context);
	reusable->deletes_context = NULL;
	reusable->deletes = NULL;
}

/* Frees all idle relations but the most recent ones. */
static void
trim_idle(int count)
{
	dlist_mutable_iter iter;

	dlist_foreach_modify(iter, &idle_relations)
	{
		if (count-- <= 0)
			MemoryContextDelete(dlist_container(ReusableRelation, node, iter.cur)->context);
	}
}

void
relation_release(ReusableRelation *reusable)
{
	const LakeRelation *relation = reusable->relation;

	/* A top-level query ends while no portal is active. */
	if (ActivePortal == NULL || !may_reuse(relation))
		return;
	trim_deletes(reusable);
	if (!fits_in_memory(reusable))
		return;
	trim_idle(MAX_IDLE_RELATIONS - 1);

	/* Each scan reports only its own I/O. */
	io_stats_add(relation->server_oid, &relation->store->counters);
	relation->store->counters = (IoCounters) {0};
	MemoryContextSetParent(reusable->context, ActivePortal->portalContext);
	dlist_push_head(&idle_relations, &reusable->node);
	reusable->is_idle = true;
}
