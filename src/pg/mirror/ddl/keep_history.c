/*
 * lake.keep_history().
 */
#include "postgres.h"

#include "fmgr.h"
#include "utils/lsyscache.h"
#include "utils/timestamp.h"

#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/mirror/create_mirror.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/mirror_source.h"

PG_FUNCTION_INFO_V1(lakefdw_keep_history);

/* Sets how long the changes of a mirrored table are kept. */
Datum
lakefdw_keep_history(PG_FUNCTION_ARGS)
{
	const Mirror *mirror;

	change_check_command("lake.keep_history()");
	arguments_require(fcinfo, 2);
	mirror_lock_own_table(PG_GETARG_OID(0), AccessShareLock);
	if (mirror_get(PG_GETARG_OID(0)) == NULL && mirror_of_source(PG_GETARG_OID(0)) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("table \"%s\" has no mirror", get_rel_name(PG_GETARG_OID(0))),
				errhint("An ordinary table needs one for its history, so call lake.mirror() first.  A lake table always has a history."));
	mirror = mirror_of_argument(PG_GETARG_OID(0));
	mirror_lock_own_table(mirror->target, ShareUpdateExclusiveLock);
	mirror = mirror_of_target(mirror->target);
	(void) mirror_source_tables(mirror->source, ShareRowExclusiveLock);
	history_keep(mirror, PG_GETARG_INTERVAL_P(1));
	PG_RETURN_VOID();
}
