/*
 * The procedure lake.refresh_mirrors().
 */
#include "postgres.h"

#include "executor/spi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/snapmgr.h"

#include "pg/functions/change_table.h"
#include "pg/functions/mirror/refresh.h"
#include "pg/maintenance/maintenance_step.h"

PG_FUNCTION_INFO_V1(lakefdw_refresh_mirrors);

/* Refreshes one mirror, given its name. */
static void
refresh_one(void *arg)
{
	Mirror	   *mirror = mirror_find(arg);

	if (mirror == NULL || !has_privs_of_role(GetUserId(), mirror->owner) ||
		(mirror = refresh_lock(arg)) == NULL)
		return;
	SPI_connect();
	(void) refresh_mirror(mirror, GetTransactionSnapshot());
	SPI_finish();
}

Datum
lakefdw_refresh_mirrors(PG_FUNCTION_ARGS)
{
	ListCell   *cell;

	change_check_command("lake.refresh_mirrors()");
	if (fcinfo->context == NULL || castNode(CallContext, fcinfo->context)->atomic)
		ereport(ERROR,
				errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				errmsg("lake.refresh_mirrors() cannot run inside a transaction block or a function"));
	SPI_connect_ext(SPI_OPT_NONATOMIC);
	SPI_commit();
	foreach(cell, mirror_names())
	{
		ErrorData  *error = maintenance_step(GetUserId(), 0, refresh_one, lfirst(cell));

		if (error != NULL)
			ReThrowError(error);
	}
	SPI_finish();
	PG_RETURN_VOID();
}
