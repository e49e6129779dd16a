/*
 * The procedure lake.maintain(), and the worker's pass over a database.
 */
#include "postgres.h"

#include "access/xact.h"
#include "executor/spi.h"
#include "foreign/fdwapi.h"
#include "postmaster/interrupt.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/config/guc.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/maintenance/maintain.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/maintenance/maintenance_run.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

PG_FUNCTION_INFO_V1(lakefdw_maintain);

/* Calls maintenance_run() in a memory context of its own. */
static int
run_in_context(MaintenanceTarget *target, MaintenanceMode mode)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake maintenance",
												  ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	int			failure = maintenance_run(target, mode);

	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	return failure;
}

void
maintain_automatically(void)
{
	ListCell   *cell;

	SPI_connect_ext(SPI_OPT_NONATOMIC);
	SPI_commit();
	foreach(cell, maintenance_targets())
	{
		if (ConfigReloadPending)
		{
			ConfigReloadPending = false;
			ProcessConfigFile(PGC_SIGHUP);
		}
		if (!lake_auto_maintenance)
			break;
		SetCurrentStatementStartTimestamp();
		(void) run_in_context(lfirst(cell), MAINTAIN_AUTOMATIC);
	}
	SPI_finish();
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
	if (options.format != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot maintain foreign table \"%s\"", get_rel_name(relid)),
				errdetail("Only Iceberg tables in a catalog can be maintained."));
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

/* Maintains one table and its server's queue, or all permitted tables. */
Datum
lakefdw_maintain(PG_FUNCTION_ARGS)
{
	bool		is_named = !PG_ARGISNULL(0);
	Oid			relid = is_named ? PG_GETARG_OID(0) : InvalidOid;
	Oid			server = InvalidOid;
	const char *name = NULL;
	int			failure = 0;
	ListCell   *cell;

	change_check_command("lake.maintain()");
	if (fcinfo->context == NULL || castNode(CallContext, fcinfo->context)->atomic)
		ereport(ERROR,
				errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				errmsg("lake.maintain() cannot run inside a transaction block or a function"));
	if (is_named)
		check_named_table(relid);
	catalog_identity_check();
	SPI_connect_ext(SPI_OPT_NONATOMIC);
	SPI_commit();
	foreach(cell, maintenance_targets())
	{
		MaintenanceTarget *target = lfirst(cell);

		if (!may_maintain(target))
			continue;
		if (is_named && target->relid == relid)
		{
			server = target->server;
			name = target->name;
			failure = run_in_context(target, MAINTAIN_NAMED);
		}
		else if (!is_named || (!OidIsValid(target->relid) && target->server == server))
			(void) run_in_context(target, MAINTAIN_ENABLED);
	}
	if (failure != 0)
		ereport(ERROR,
				errcode(failure),
				errmsg("could not complete maintenance of %s", name),
				errhint("See lake.maintenance_log."));
	SPI_finish();
	PG_RETURN_VOID();
}
