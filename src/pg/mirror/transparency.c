/*
 * Which tables are transparent, and where a query divides their rows.
 *
 * Every statement of the server asks the first question, and every statement on such a table asks
 * the second several times.  So both answers are cached.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "fmgr.h"
#include "storage/procarray.h"
#include "storage/sinval.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/mirror/cold/table_guard.h"
#include "pg/mirror/transparency.h"
#include "pg/planner/hooks/planner_hook.h"
#include "pg/planner/time_travel.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/relcache_listener.h"
#include "pg/util/system_scan.h"

PG_FUNCTION_INFO_V1(lakefdw_tiering_boundary);
PG_FUNCTION_INFO_V1(lakefdw_system_column);
PG_FUNCTION_INFO_V1(lakefdw_guard);

/* ---- the tables ---- */

static struct
{
	bool		is_valid;
	Oid			registry;		/* lake_private.mirrors, or InvalidOid */
	List	   *sources;		/* in CacheMemoryContext */
	List	   *former;			/* others that a snapshot may see as such */
	List	   *detached;		/* mirrors whose sources were transparent */
	List	   *guarded;		/* the tables that have their guards */
}			tables;

static bool is_preloaded = false;

/* The start of the statement that has loaded the library */
static TimestampTz loaded_by;

/*
 * Relcache invalidation callback: discards the lists of tables.  mirror_store() invalidates the
 * registry whenever they change.
 */
static void
forget_tables(Datum arg, Oid relid)
{
	if (!OidIsValid(relid) || !OidIsValid(tables.registry) || relid == tables.registry)
		tables.is_valid = false;
}

/* Reads which tables are transparent, and which others may still be so for an older snapshot. */
static void
load_tables(void)
{
	MemoryContext caller;
	SnapshotData any;
	List	   *sources = NIL;
	List	   *recent = NIL;
	List	   *detached = NIL;
	List	   *guarded = NIL;
	uint64		invalidations;

	/*
	 * Repeat the read if an invalidation arrives, which would otherwise be
	 * lost.
	 */
	do
	{
		invalidations = SharedInvalidMessageCounter;
		tables.registry = mirror_registry();
		if (!OidIsValid(tables.registry))
			continue;
		sources = mirror_transparent_sources(NULL);
		detached = mirror_detached_transparent();
		guarded = NIL;
		foreach_oid(target, detached)
			guarded = list_concat(guarded, table_guard_list(target));
		InitNonVacuumableSnapshot(any, GlobalVisTestFor(NULL));
		recent = mirror_transparent_sources(&any);
	} while (invalidations != SharedInvalidMessageCounter);
	list_free(tables.sources);
	list_free(tables.former);
	list_free(tables.detached);
	list_free(tables.guarded);
	tables.sources = tables.former = tables.detached = tables.guarded = NIL;
	caller = MemoryContextSwitchTo(CacheMemoryContext);
	tables.sources = list_copy(sources);
	tables.former = list_difference_oid(recent, sources);
	tables.detached = list_copy(detached);
	tables.guarded = list_copy(guarded);
	MemoryContextSwitchTo(caller);
	list_free(guarded);
	list_free(detached);
	list_free(sources);
	list_free(recent);
	tables.is_valid = true;
}

bool
transparency_is_in_use(void)
{
	if (!tables.is_valid)
		load_tables();
	return tables.sources != NIL || tables.detached != NIL;
}

Mirror *
transparent_mirror(Oid source)
{
	Mirror	   *mirror;

	if (!transparency_is_in_use() || !list_member_oid(tables.sources, source))
		return NULL;
	mirror = mirror_of_source(source);
	return mirror != NULL && mirror_is_transparent(mirror) ? mirror : NULL;
}

/* Returns the top of a table's partition tree.  A transparent table has no parent. */
static Oid
root_of(Oid relid)
{
	Oid			parent;

	while (OidIsValid(parent = relation_partition_parent(relid)))
		relid = parent;
	return relid;
}

Mirror *
transparent_mirror_containing(Oid relid)
{
	return transparency_is_in_use() ? transparent_mirror(root_of(relid)) : NULL;
}

bool
transparency_is_preloaded(void)
{
	return is_preloaded;
}

/* Returns the detached mirror that has the cold rows of a table, or InvalidOid. */
static Oid
detached_mirror_of(Oid relid)
{
	if (!transparency_is_in_use() || !list_member_oid(tables.guarded, relid))
		return InvalidOid;
	foreach_oid(target, list_copy(tables.detached))
	{
		if (list_member_oid(table_guard_list(target), relid))
			return target;
	}
	return InvalidOid;
}

bool
transparency_is_detached(Oid relid)
{
	return OidIsValid(detached_mirror_of(relid));
}

void
transparency_check_attached(Oid relid, bool admits_restore)
{
	Oid			target = detached_mirror_of(relid);

	if (!OidIsValid(target) || (admits_restore && session_restores_dump()))
		return;
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot use table \"%s\" while mirror \"%s\" is detached from it",
				   get_rel_name(relid), get_rel_name(target)),
			errdetail("The mirror may have rows that the table lacks."),
			errhint("Call lake.attach_mirror().  To use the table with only the rows that it has, call lake.set_tiering(%s, transparent => false).",
					quote_literal_cstr(ddl_quoted_name(target))));
}

/*
 * Raises 55000 if a statement is planned without our hook, because it has loaded the library only
 * now, and the mirror in the argument has cold rows.  cold/table_guard.c explains who calls this.
 */
Datum
lakefdw_guard(PG_FUNCTION_ARGS)
{
	const Mirror *mirror;

	if (is_preloaded || plan_query_is_running() || session_restores_dump() ||
		loaded_by != GetCurrentStatementStartTimestamp())
		PG_RETURN_BOOL(true);
	mirror = mirror_get(PG_GETARG_OID(0));
	if (mirror != NULL && (mirror->phase == MIRROR_DETACHED || mirror_has_cold_rows(mirror)))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot read the cold rows in mirror \"%s\" because lakefdw is not preloaded",
					   get_rel_name(mirror->target)),
				errhint("Add lakefdw to shared_preload_libraries, and restart the server."));
	PG_RETURN_BOOL(true);
}

void
transparency_check_snapshot(const QueryDesc *query)
{
	bool		is_leaders_plan = IsParallelWorker() && query->dest->mydest == DestTupleQueue;

	/*
	 * A leader has checked its own plan, but not the queries that functions
	 * run in its workers.
	 */
	if (is_leaders_plan || query->snapshot == InvalidSnapshot)
		return;
	if (!tables.is_valid)
		load_tables();
	if (tables.former == NIL)
		return;
	foreach_ptr(const RangeTblEntry, rte, query->plannedstmt->rtable)
	{
		if (rte->rtekind != RTE_RELATION || rte->enrname != NULL ||
			!list_member_oid(tables.former, root_of(rte->relid)))
			continue;
		if (mirror_was_transparent(root_of(rte->relid), query->snapshot))
			ereport(ERROR,
					errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("could not serialize access to table \"%s\"", get_rel_name(rte->relid)),
					errdetail("Its transparent tiering has ended since the snapshot was taken."),
					errhint("The transaction might succeed if retried."));

		/*
		 * Reload tables.former, which the table leaves once the older
		 * snapshots are gone.
		 */
		tables.is_valid = false;
	}
}

/* ---- the boundary ---- */

Boundary
transparency_boundary(const Mirror *mirror, Snapshot snapshot)
{
	MirrorState state = {.is_tiered = true};

	if (!mirror_state_knows_boundary(mirror->target, snapshot, &state.tiering.boundary))
		state = mirror_state_read(mirror->target, snapshot);
	return boundary_of(mirror, &state);
}

Oid
transparency_boundary_function(void)
{
	static const Oid types[] = {REGCLASSOID, ANYELEMENTOID};

	return time_travel_companion("tiering_boundary", types, lengthof(types));
}

void
transparency_check_drops(const Mirror *mirror, Snapshot snapshot)
{
	MirrorState latest;
	MirrorState state;
	bool		had_other_mirror;

	if (mirror_state_knows_latest(mirror->target, snapshot))
		return;
	latest = mirror_state_read(mirror->target, NULL);
	state = mirror_state_read(mirror->target, snapshot);
	had_other_mirror = latest.is_tiered && !state.is_tiered &&
		list_member_oid(mirror_transparent_sources(snapshot), mirror->source);
	if (had_other_mirror || state.tiering.drops != latest.tiering.drops)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access to table \"%s\"", get_rel_name(mirror->source)),
				errdetail("It has lost a partition, or its tiering has changed, since the snapshot was taken."),
				errhint("The transaction might succeed if retried."));
}

/* Returns the mirror of the table in the first argument.  Raises 55000 unless it is transparent. */
static Mirror *
mirror_argument(FunctionCallInfo fcinfo)
{
	Mirror	   *mirror = PG_ARGISNULL(0) ? NULL : transparent_mirror(PG_GETARG_OID(0));

	if (mirror == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("table is no longer transparent"));
	return mirror;
}

Datum
transparency_boundary_call(FunctionCallInfo fcinfo, OldRowTest may_be_old)
{
	Datum	   *value = fcinfo->flinfo->fn_extra;
	const Mirror *mirror;
	Boundary	boundary;

	/*
	 * Keep the value, because a scan calls this for each row.  Each execution
	 * has its own FmgrInfo.
	 */
	if (value != NULL)
		return *value;
	mirror = mirror_argument(fcinfo);
	boundary = transparency_boundary(mirror, GetActiveSnapshot());
	if (may_be_old != NULL && boundary.value != DT_NOBEGIN && !may_be_old(fcinfo, mirror))
		boundary.value = DT_NOBEGIN;
	if (get_fn_expr_rettype(fcinfo->flinfo) != boundary.type)
		elog(ERROR, "tiering boundary does not have the requested type");
	value = MemoryContextAlloc(fcinfo->flinfo->fn_mcxt, sizeof *value);
	*value = boundary_to_datum(&boundary, boundary.value);
	fcinfo->flinfo->fn_extra = value;
	return *value;
}

/* Returns the boundary of a transparent table under the query's snapshot. */
Datum
lakefdw_tiering_boundary(PG_FUNCTION_ARGS)
{
	return transparency_boundary_call(fcinfo, NULL);
}

/*
 * Raises the error for a system column of a row below the boundary.  The second argument gives the
 * type, and the third keeps the call from being evaluated before there is a row.
 */
Datum
lakefdw_system_column(PG_FUNCTION_ARGS)
{
	const char *name = get_rel_name(mirror_argument(fcinfo)->source);

	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("cannot read a system column of an old row of table \"%s\"", name),
			errdetail("Rows below the tiering boundary are read from the lake."),
			errhint("Use the primary key instead, or exclude the old rows with a condition on the tiering column."));
}

/* ---- restrictions ---- */

/* Rejects a table that has a parent, since a query on that would miss the cold rows. */
static void
check_parents(Oid source)
{
	if (has_superclass(source))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("transparent table \"%s\" cannot be a partition or an inheritance child",
					   get_rel_name(source)),
				errhint("Tier the partitioned table itself, or use transparent => false."));
}

void
transparency_check_new(const Mirror *mirror)
{
	check_parents(mirror->source);

	/*
	 * pg_dump reads a configuration table with a query, and would dump the
	 * cold rows.
	 */
	if (OidIsValid(getExtensionOfObject(RelationRelationId, mirror->source)))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("table \"%s\" cannot be transparent because it belongs to an extension",
					   get_rel_name(mirror->source)),
				errhint("Specify transparent => false to keep the cold rows only in the mirror."));
	if (!is_preloaded)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("transparent tiering requires lakefdw to be preloaded"),
				errdetail("A session that has not loaded the library would see only the hot rows."),
				errhint("Add lakefdw to shared_preload_libraries, here and on every standby.  Or specify transparent => false to keep the cold rows only in the mirror."));
}

void
transparency_check_parents(Oid relid)
{
	if (transparent_mirror(relid) != NULL)
		check_parents(relid);
}

void
transparency_init(void)
{
	is_preloaded = debug_query_string == NULL;
	loaded_by = GetCurrentStatementStartTimestamp();
	relcache_listen(forget_tables);
}
