/*
 * lake.mirror_schema() and lake.keep_schema_history(), which run beside the application that uses
 * the tables.
 *
 * Creating a trigger locks a table against writers until the end of the transaction, and so does
 * starting a history.  A call that waited for each table in turn would deadlock with transactions
 * that write in another order.
 *
 * 1. A call waits for at most one table, for a limited time, and before it has locked any other.
 * It takes the other tables only if they are free, and leaves the rest for another call.
 *
 * 2. It takes no further table if another transaction would then wait for more than MAX_STALL_MS.
 *
 * 3. Each attempt has a subtransaction, so a table that gets no mirror does not stay locked.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/twophase.h"
#include "catalog/dependency.h"
#include "catalog/pg_inherits.h"
#include "common/pg_prng.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/lock.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"

#include "pg/catalog/upload_batch.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/mirror/create_mirror.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/mirror_source.h"
#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"
#include "pg/util/compat_backend.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

PG_FUNCTION_INFO_V1(lakefdw_mirror_schema);
PG_FUNCTION_INFO_V1(lakefdw_keep_schema_history);

/* The longest wait for a busy table, and the delay of others that ends a call */
#define MAX_STALL_MS		500

/* The longest wait for anything but a source, such as a schema or an index */
#define MAX_OTHER_WAIT_MS	100

/* A lock request cancels an autovacuum that blocks it after this time. */
#define AUTOVACUUM_WAIT_MS	50

/* The most metadata files that are left for COMMIT to upload, while the sources are locked */
#define MAX_PENDING_UPLOADS 16

struct Candidate;

/* What a call does to each table */
typedef struct SchemaTask
{
	const char *activity;		/* precedes the name in an error */

	/*
	 * Is there nothing to do for a table?  Needs no lock, and gives no
	 * warning.
	 */
	bool		(*is_done) (const struct Candidate *table);

	/* Can it be done to a table that is locked for reading?  Warns if not. */
	bool		(*is_possible) (const struct Candidate *table);

	/* Does it, and returns the relation to report. */
	Oid			(*run) (const struct Candidate *table);
} SchemaTask;

typedef struct SchemaCall
{
	const SchemaTask *task;
	Oid			schema;
	Oid			target_schema;
	const char *server;
	Datum		options;
	const Interval *period;		/* of a history, instead of the last three */
	ReturnSetInfo *result;
	int			created;		/* the number of tables done */
	long		attempt_ms;		/* the longest attempt so far, with its wait */
} SchemaCall;

/* A table of the schema for which the task remains to be done */
typedef struct Candidate
{
	SchemaCall *call;
	Oid			source;
	const char *name;
	Oid			busy;			/* it or a partition that we could not lock */
	bool		waits;			/* may the next attempt wait for "busy"? */
	bool		is_settled;		/* is the task done, or impossible? */
	Oid			target;			/* the result of the task */
} Candidate;

/* ---- locks ---- */

/* Locks a table and its descendants, parents first.  Raises 55P03 if that would have to wait. */
static void
lock_without_waiting(Candidate *table, Oid relid, LOCKMODE mode)
{
	check_stack_depth();
	if (!ConditionalLockRelationOid(relid, mode))
	{
		table->busy = relid;
		ereport(ERROR,
				errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				errmsg("could not obtain lock on relation \"%s\"", table->name));
	}
	foreach_oid(child, find_inheritance_children(relid, NoLock))
		lock_without_waiting(table, child, mode);
}

/* Sets a timeout until the GUC nesting level ends. */
static void
set_timeout(const char *name, int milliseconds)
{
	(void) set_config_option(name, psprintf("%d", milliseconds), PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, 0, false);
}

/*
 * Does this transaction hold more than ACCESS SHARE on a user's relation?  Others could then be
 * waiting for it.
 */
static bool
holds_table_lock(void)
{
	const LockData *all = GetLockStatusData();

	for (int i = 0; i < all->nelements; i++)
	{
		const LockInstanceData *lock = &all->locks[i];

		if (lock->pid == MyProcPid && lock->locktag.locktag_type == LOCKTAG_RELATION &&
			lock->locktag.locktag_field2 >= FirstNormalObjectId &&
			(lock->holdMask & ~LOCKBIT_ON(AccessShareLock)) != 0)
			return true;
	}
	return false;
}

/* Does this transaction hold a lock that conflicts with another one's request? */
static bool
blocks_request(const LockInstanceData *request)
{
	LockMethod	method = GetLockTagsMethodTable(&request->locktag);

	for (LOCKMODE mode = 1; mode <= method->numLockModes; mode++)
	{
		if ((method->conflictTab[request->waitLockMode] & LOCKBIT_ON(mode)) != 0 &&
			compat_holds_lock(&request->locktag, mode))
			return true;
	}
	return false;
}

/*
 * Would locking another table harm other transactions?  That is so if one has waited for us for too
 * long, or if the shared lock table is nearly full, since their own requests would then fail.
 */
static bool
must_stop(const SchemaCall *call)
{
	LockData   *all = GetLockStatusData();
	int64		capacity = (int64) max_locks_per_xact * (MaxBackends + max_prepared_xacts);
	bool		stops = call->created > 0 && all->nelements > capacity * 9 / 10;
	TimestampTz now = GetCurrentTimestamp();

	for (int i = 0; i < all->nelements && !stops; i++)
	{
		const LockInstanceData *request = &all->locks[i];
		long		waited_ms;

		if (request->waitLockMode == NoLock || request->waitStart == 0)
			continue;

		/*
		 * The next table can take as long as an earlier one.  That also
		 * covers a transaction that has queued behind a request of ours.
		 */
		waited_ms = TimestampDifferenceMilliseconds(request->waitStart, now);
		stops = waited_ms + call->attempt_ms >= MAX_STALL_MS && blocks_request(request);
	}
	pfree(all->locks);
	pfree(all);
	return stops;
}

/* ---- one table ---- */

static void
warn_skipped(const Candidate *table, const char *obstacle, const char *hint)
{
	ereport(WARNING,
			table->call->period != NULL ?
			errmsg("skipping table \"%s\", which cannot have a history", table->name) :
			errmsg("skipping table \"%s\", which cannot be mirrored", table->name),
			errdetail_internal("%s", obstacle),
			hint != NULL ? errhint("%s", hint) : 0);
}

/*
 * Warns and returns true if the name of a table's mirror is taken, as it is when a migration has
 * dropped and recreated the source.  The former mirror may have the only copy of the old rows.
 */
static bool
is_name_taken(const Candidate *table)
{
	const char *name = mirror_default_name(table->source);
	Oid			other = get_relname_relid(name, table->call->target_schema);
	const Mirror *mirror = mirror_get(other);

	if (!OidIsValid(other))
		return false;
	if (is_lake_foreign_table(other) && (mirror == NULL || mirror->phase == MIRROR_DETACHED))
		warn_skipped(table,
					 psprintf(_("Lake table \"%s\" exists, but does not follow this table."),
							  name),
					 _("If it is a former mirror, rename it to keep its rows, or drop it.  Then repeat the call."));
	else
		warn_skipped(table, psprintf(_("Relation \"%s\" already exists."), name),
					 _("Call lake.mirror() with another name."));
	return true;
}

static bool
has_mirror(const Candidate *table)
{
	return mirror_of_source(table->source) != NULL;
}

static bool
can_be_mirrored(const Candidate *table)
{
	const char *obstacle;

	if (is_name_taken(table))
		return false;
	if ((obstacle = mirror_find_obstacle(table->source)) != NULL)
		warn_skipped(table, obstacle, NULL);
	return obstacle == NULL;
}

static Oid
create_mirror(const Candidate *table)
{
	const SchemaCall *call = table->call;

	return mirror_create(table->source, call->server, call->options, call->target_schema, NULL);
}

static bool
has_period(const Candidate *table)
{
	const Mirror *mirror = mirror_of_source(table->source);
	const KeptHistory *history = kept_history_get(table->source);

	if (history_period_is_zero(table->call->period))
		return mirror == NULL || history_wanted_period(mirror) == NULL;
	return history != NULL && history_restart_reason(mirror, history) == OBSTACLE_NONE &&
		memcmp(&history->period, table->call->period, sizeof(Interval)) == 0;
}

static bool
can_have_history(const Candidate *table)
{
	const Mirror *mirror = mirror_of_source(table->source);
	const char *obstacle = mirror == NULL ? _("It has no mirror.") :
		history_period_is_zero(table->call->period) ? NULL : history_find_obstacle(mirror);

	if (obstacle != NULL)
		warn_skipped(table, obstacle,
					 mirror == NULL ? _("Call lake.mirror_schema() first.") : NULL);
	return obstacle == NULL;
}

static Oid
keep_history(const Candidate *table)
{
	const Mirror *mirror = mirror_of_argument(table->source);

	mirror_lock_own_table(mirror->target, ShareUpdateExclusiveLock);
	history_keep(mirror_of_target(mirror->target), table->call->period);
	return table->source;
}

/* Locks a table for reading, and returns whether its task remains and can be done. */
static bool
needs_task(Candidate *table)
{
	if (!relation_exists(table->source) || table->call->task->is_done(table))
		return false;
	if (!privilege_is_owner(table->source, GetUserId()))
	{
		warn_skipped(table, _("It belongs to another role."), NULL);
		return false;
	}
	lock_without_waiting(table, table->source, AccessShareLock);

	/* It can have been dropped or moved since it was listed. */
	return get_rel_namespace(table->source) == table->call->schema &&
		table->call->task->is_possible(table);
}

/* lake_try callback: settles a Candidate, or else locks it against writers. */
static void
lock_candidate(void *arg)
{
	Candidate  *table = arg;

	table->is_settled = !needs_task(table);
	if (table->is_settled)
		return;
	lock_without_waiting(table, table->source, ShareRowExclusiveLock);

	/* Until now, another call could do the same. */
	table->is_settled = table->call->task->is_done(table);
}

/* Error context callback; arg is the Candidate. */
static void
report_source(void *arg)
{
	const Candidate *table = arg;

	errcontext("%s \"%s\"", _(table->call->task->activity), table->name);
}

/* lake_try callback: settles a Candidate, and does its task if it can. */
static void
mirror_candidate(void *arg)
{
	Candidate  *table = arg;
	const SchemaCall *call = table->call;
	ErrorContextCallback context = {
		.previous = error_context_stack,
		.callback = report_source,
		.arg = table
	};
	int			nest_level = NewGUCNestLevel();

	if (table->waits)
	{
		/* Invariant 1 */
		Assert(call->created == 0);
		set_timeout("deadlock_timeout", AUTOVACUUM_WAIT_MS);
		set_timeout("lock_timeout", MAX_STALL_MS);
		LockRelationOid(table->busy, ShareRowExclusiveLock);
	}
	set_timeout("lock_timeout", MAX_OTHER_WAIT_MS);
	lock_candidate(table);
	if (!table->is_settled)
	{
		error_context_stack = &context;
		table->target = call->task->run(table);
		error_context_stack = context.previous;
		table->is_settled = true;
	}
	AtEOXact_GUC(true, nest_level);
}

/* Returns true for the error of an attempt that has met a lock, and rethrows any other. */
static bool
is_lock_conflict(ErrorData *error)
{
	if (error != NULL && error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE &&
		error->sqlerrcode != ERRCODE_T_R_DEADLOCK_DETECTED)
		ReThrowError(error);
	return error != NULL;
}

/* Mirrors a table in a subtransaction.  A lock conflict leaves it unsettled. */
static void
try_candidate(Candidate *table)
{
	SchemaCall *call = table->call;
	TimestampTz start = GetCurrentTimestamp();

	if (is_lock_conflict(lake_try_all(mirror_candidate, table)))
	{
		table->is_settled = false;
		table->target = InvalidOid;
	}
	table->waits = false;
	if (OidIsValid(table->target) && ++call->created % MAX_PENDING_UPLOADS == 0)
		upload_batch_flush();
	call->attempt_ms = Max(call->attempt_ms,
						   TimestampDifferenceMilliseconds(start, GetCurrentTimestamp()));
	injection_point("mirror-created");
}

/* ---- all tables ---- */

/* Returns the sorted OIDs of a schema's tables, except partitions and members of extensions. */
static List *
schema_tables(Oid schema)
{
	SysScanDesc scan = system_scan_all(RelationRelationId, NULL);
	List	   *tables = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_class table = (Form_pg_class) GETSTRUCT(row);

		if (table->relnamespace == schema && !table->relispartition &&
			(table->relkind == RELKIND_RELATION || table->relkind == RELKIND_PARTITIONED_TABLE) &&
			!OidIsValid(getExtensionOfObject(RelationRelationId, table->oid)))
			tables = lappend_oid(tables, table->oid);
	}
	list_sort(tables, list_oid_cmp);
	return tables;
}

/* Returns the Candidates that need a mirror, and notes which are busy.  Keeps no lock. */
static List *
find_candidates(SchemaCall *call)
{
	List	   *candidates = NIL;

	foreach_oid(source, schema_tables(call->schema))
	{
		Candidate	table = {.call = call, .source = source, .name = get_rel_name(source)};

		if (table.name == NULL)
			continue;
		(void) is_lock_conflict(lake_try_and_undo(lock_candidate, &table));
		if (!table.is_settled)
			candidates = lappend_copy(candidates, table);
	}
	return candidates;
}

/*
 * Waits for one of the busy tables, and mirrors it.  A table that is in constant use would never be
 * found free.  The choice is random, so that one that stays locked does not hold up every call.
 */
static void
wait_for_one(const List *candidates)
{
	List	   *busy = NIL;
	Candidate  *chosen;

	foreach_ptr(Candidate, table, candidates)
	{
		if (OidIsValid(table->busy))
			busy = lappend(busy, table);
	}
	if (busy == NIL || holds_table_lock())
		return;
	chosen = list_nth(busy, pg_prng_uint64_range(&pg_global_prng_state, 0, list_length(busy) - 1));
	chosen->waits = true;
	try_candidate(chosen);
}

/* Mirrors the tables that are free, until must_stop(). */
static void
take_free_tables(SchemaCall *call, const List *candidates)
{
	foreach_ptr(Candidate, table, candidates)
	{
		if (table->is_settled)
			continue;
		if (must_stop(call))
			return;
		try_candidate(table);
	}
}

/* Adds the new mirrors to the function's result, and warns of the tables that are left. */
static void
report_candidates(const SchemaCall *call, const List *candidates)
{
	StringInfo	names = makeStringInfo();
	int			left = 0;

	foreach_ptr(const Candidate, table, candidates)
	{
		Datum		target = ObjectIdGetDatum(table->target);
		bool		is_null = false;

		if (OidIsValid(table->target))
			tuplestore_putvalues(call->result->setResult, call->result->setDesc, &target, &is_null);
		if (!table->is_settled)
			appendStringInfo(names, "%s%s", left++ > 0 ? ", " : "", quote_identifier(table->name));
	}
	if (left > 0)
		ereport(WARNING,
				errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				errmsg_plural("%d table is left for another call: %s",
							  "%d tables are left for another call: %s", left, left, names->data),
				errdetail("Locking more tables now could disturb other transactions."),
				errhint("Commit, and repeat the call in a transaction of its own."));
}

/* Does the task for as many tables of the schema in the first argument as possible. */
static void
run_call(SchemaCall *call, FunctionCallInfo fcinfo)
{
	List	   *candidates;

	call->schema = PG_GETARG_OID(0);
	call->result = (ReturnSetInfo *) fcinfo->resultinfo;
	InitMaterializedSRF(fcinfo, MAT_SRF_USE_EXPECTED_DESC);
	candidates = find_candidates(call);
	wait_for_one(candidates);
	take_free_tables(call, candidates);

	/* A brief lock, such as autovacuum's on a small table, has gone by now. */
	take_free_tables(call, candidates);
	report_candidates(call, candidates);
}

/*
 * Mirrors the tables of a schema that have no mirror yet, and returns the new foreign tables.
 * A fourth argument, if there is one, is the schema for those.
 */
Datum
lakefdw_mirror_schema(PG_FUNCTION_ARGS)
{
	static const SchemaTask task = {"mirroring table", has_mirror, can_be_mirrored, create_mirror};
	SchemaCall	call = {&task, .server = mirror_check_call(fcinfo, "lake.mirror_schema()")};

	call.options = PG_GETARG_DATUM(2);
	call.target_schema = PG_GETARG_OID(PG_NARGS() > 3 && !PG_ARGISNULL(3) ? 3 : 0);
	if (mirror_has_option(call.options, "table") || mirror_has_option(call.options, "location"))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("options \"table\" and \"location\" cannot be set for a whole schema"));
	run_call(&call, fcinfo);
	return (Datum) 0;
}

/* Sets the period of the histories of a schema's mirrored tables, and returns those that change. */
Datum
lakefdw_keep_schema_history(PG_FUNCTION_ARGS)
{
	static const SchemaTask task = {
		"keeping the history of table", has_period, can_have_history, keep_history
	};
	SchemaCall	call = {&task};

	change_check_command("lake.keep_schema_history()");
	arguments_require(fcinfo, 2);
	schema_check_usage(PG_GETARG_OID(0));
	call.period = PG_GETARG_INTERVAL_P(1);
	(void) history_period_is_zero(call.period);
	run_call(&call, fcinfo);
	return (Datum) 0;
}
