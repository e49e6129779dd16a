/*
 * How the functions that undo changes reach the ordinary tables that have a history.
 */
#include "postgres.h"

#include "utils/lsyscache.h"

#include "pg/functions/change_table.h"
#include "pg/history/common/local_undo.h"
#include "pg/relation/replica.h"

LocalUndoHooks local_undo;

bool
local_undo_applies(FunctionCallInfo fcinfo)
{
	return !PG_ARGISNULL(0) && replica_table.has_history(PG_GETARG_OID(0));
}

Datum
local_undo_rollback(FunctionCallInfo fcinfo, TimestampTz time)
{
	static const int64 no_ids[] = {-1, -1};
	LocalRange	range = {list_make1_oid(PG_GETARG_OID(0)), .is_rollback = true};

	change_check_command(psprintf("lake.%s()", get_func_name(fcinfo->flinfo->fn_oid)));
	range.selection.since = time;
	(void) local_undo.apply(local_undo.select(&range, &(SelectedCommits) {0}), RESOLVE_OVERWRITE);
	return change_result(fcinfo, no_ids, lengthof(no_ids));
}
