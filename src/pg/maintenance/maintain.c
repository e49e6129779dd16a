/*
 * The procedure lake.maintain(), and the worker's pass over a database.
 *
 * Each step has a time limit, but a role can have any number of tables, and an outage
 * affects all tables of a server.  The worker therefore shares out its time.
 *
 * 1. The targets that have been due for the longest come first.
 * 2. Once an owner's targets have taken OWNER_LIMIT_MS, the rest wait for the next pass.
 * 3. So do the rest of its targets on a server, once one of them has stalled.  Those of
 *    other owners do not, because an owner can make its own tables stall.
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/sequence.h"
#include "postmaster/interrupt.h"
#include "storage/lock.h"
#include "utils/builtins.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/config/guc.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/maintenance/maintain.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/maintenance/maintenance_run.h"
#include "pg/maintenance/maintenance_step.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

PG_FUNCTION_INFO_V1(lakefdw_maintain);

#define OWNER_LIMIT_MS 60000

typedef struct OwnerTime
{
	Oid			owner;			/* hash key */
	int64		used_us;
	List	   *stalled_servers;
} OwnerTime;

/* Calls maintenance_run() in a memory context of its own. */
static MaintenanceResult
run_in_context(MaintenanceTarget *target, MaintenanceMode mode)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake maintenance",
												  ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	MaintenanceResult result = maintenance_run(target, mode);

	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	return result;
}

/* list_sort comparator */
static int
compare_due_times(const ListCell *a, const ListCell *b)
{
	const MaintenanceTarget *left = lfirst(a);
	const MaintenanceTarget *right = lfirst(b);

	if (left->poll_at != right->poll_at)
		return left->poll_at < right->poll_at ? -1 : 1;
	return oid_cmp(&right->relid, &left->relid);
}

void
maintain_automatically(void)
{
	HASHCTL		control = {.keysize = sizeof(Oid), .entrysize = sizeof(OwnerTime)};
	HTAB	   *owners = hash_create("lake owners", 16, &control, HASH_ELEM | HASH_BLOBS);
	List	   *targets;

	maintenance_begin();
	targets = maintenance_targets();
	list_sort(targets, compare_due_times);
	foreach_ptr(MaintenanceTarget, target, targets)
	{
		TimestampTz start = GetCurrentTimestamp();
		bool		found;
		OwnerTime  *time = hash_search(owners, &target->owner, HASH_ENTER, &found);

		if (!found)
			*time = (OwnerTime) {target->owner};
		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
		}
		if (!lake_auto_maintenance)
			break;
		if (time->used_us > OWNER_LIMIT_MS * INT64CONST(1000) ||
			list_member_oid(time->stalled_servers, target->server))
			continue;
		SetCurrentStatementStartTimestamp();
		if (run_in_context(target, MAINTAIN_AUTOMATIC).has_stalled)
			time->stalled_servers = lappend_oid(time->stalled_servers, target->server);
		time->used_us += GetCurrentTimestamp() - start;

		/* The owner's functions must leave nothing to those of the next. */
		LockReleaseSession(USER_LOCKMETHOD);
		ResetSequenceCaches();
	}
	maintenance_end();
	hash_destroy(owners);
}

/* Raises an error unless the user may maintain this table. */
static void
check_named_table(Oid relid)
{
	LakeTableOptions options;

	inspect_check_lake_table(relid);
	if (!compat_may_maintain(relid, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_FOREIGN_TABLE, get_rel_name(relid));
	options_get_table(relid, &options);
	if (get_rel_persistence(relid) == RELPERSISTENCE_TEMP)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot maintain temporary foreign table \"%s\"", get_rel_name(relid)));
	if (!maintenance_can_commit(&options))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot maintain foreign table \"%s\"", get_rel_name(relid)),
				errdetail("Only tables in a catalog can be maintained."));
	if (!maintenance_is_possible(&options))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot maintain foreign table \"%s\"", get_rel_name(relid)),
				errdetail("Its options select a version other than the head of branch \"main\"."));
}

/* May the user maintain the target?  It may have been dropped. */
static bool
may_maintain(const MaintenanceTarget *target)
{
	return has_privs_of_role(GetUserId(), target->owner) ||
		(is_lake_foreign_table(target->relid) &&
		 compat_may_maintain(target->relid, GetUserId()));
}

/*
 * Maintains one table and its server's queue, or all permitted tables if relid is invalid.
 * Returns whether there was any work or error.
 */
static bool
maintain_targets(Oid relid, MaintenanceMode mode)
{
	bool		is_named = OidIsValid(relid);
	Oid			server = InvalidOid;
	const char *name = NULL;
	int			failure = 0;
	bool		has_reported = false;

	catalog_identity_check();
	maintenance_begin();
	foreach_ptr(MaintenanceTarget, target, maintenance_targets())
	{
		MaintenanceResult result = {0};

		if (is_named && target->relid == relid)
		{
			/*
			 * The owner of the database must not expire another role's
			 * snapshots.
			 */
			server = target->server;
			name = target->name;
			result = run_in_context(target, may_maintain(target) ? mode : MAINTAIN_ENABLED);
			failure = result.failure;
		}
		else if ((!is_named || (!OidIsValid(target->relid) && target->server == server)) &&
				 may_maintain(target))
			result = run_in_context(target, MAINTAIN_ENABLED);
		has_reported |= result.has_reported;
	}
	if (failure != 0)
		ereport(ERROR,
				errcode(failure),
				errmsg("could not complete maintenance of %s", name),
				errhint("See lake.maintenance_log."));
	maintenance_end();
	return has_reported;
}

/* VACUUM is run from habit, so it must not expire the history that another engine looks after. */
void
maintain_for_vacuum(Oid relid)
{
	(void) maintain_targets(relid, MAINTAIN_VACUUM);
}

Datum
lakefdw_maintain(PG_FUNCTION_ARGS)
{
	change_check_writable("lake.maintain()");
	if (fcinfo->context == NULL || castNode(CallContext, fcinfo->context)->atomic)
		ereport(ERROR,
				errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				errmsg("lake.maintain() cannot run inside a transaction block or a function"));
	if (!PG_ARGISNULL(0))
		check_named_table(PG_GETARG_OID(0));
	if (!maintain_targets(PG_ARGISNULL(0) ? InvalidOid : PG_GETARG_OID(0), MAINTAIN_NAMED))
		ereport(NOTICE, errmsg("no maintenance is due"));
	PG_RETURN_VOID();
}
