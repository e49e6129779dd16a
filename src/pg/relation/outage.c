/*
 * Tolerating an outage of a lake table that a statement may never read.
 *
 * A lookup in a heap partition also plans and starts the scans of its lake
 * siblings, if only the executor can prune them.  An unreachable catalog would
 * fail that lookup, and an unresponsive one would hold it up until its timeout.
 *
 * Invariants:
 *
 * 1. Only work ahead of a table's first row may fail quietly.  The planner then uses
 * stored estimates, and the executor opens the table when it needs a row.  That
 * attempt has the server's usual timeouts and retries, and reports any error.
 *
 * 2. Errors that concern the session, such as a cancel or a serialization failure,
 * are never suppressed.
 *
 * 3. Once a server has been unreachable, the session makes no quiet attempt on it
 * for up to PAUSE_MS.  A table that is certainly needed is always tried.
 */
#include "postgres.h"

#include "access/xact.h"
#include "storage/proc.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"

#include "pg/relation/outage.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

#define MAX_WAIT_MS 2000

/* Without a pause, each statement would wait again for each partition. */
#define PAUSE_MS 30000

/* The servers that were unreachable, and when to forget them */
static List *paused_servers = NIL;
static TimestampTz pause_end;

static bool
is_paused(Oid server)
{
	if (paused_servers != NIL && GetCurrentTimestamp() >= pause_end)
	{
		list_free(paused_servers);
		paused_servers = NIL;
	}
	return list_member_oid(paused_servers, server);
}

static void
pause_server(Oid server)
{
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);

	if (paused_servers == NIL)
		pause_end = TimestampTzPlusMilliseconds(GetCurrentTimestamp(), PAUSE_MS);
	paused_servers = lappend_oid(paused_servers, server);
	MemoryContextSwitchTo(caller);
}

/* Leaves most of statement_timeout for the statement's real work. */
int
outage_max_wait_ms(void)
{
	return StatementTimeout > 0 ? Min(StatementTimeout / 4 + 1, MAX_WAIT_MS) : MAX_WAIT_MS;
}

bool
outage_try(Oid server, TableNeed need, void (*function) (void *arg), void *arg)
{
	ErrorData  *error;

	/*
	 * Before PostgreSQL 17, a parallel operation cannot have subtransactions.
	 * A function that it calls therefore does not touch a partition early.
	 */
	if (need == NEED_POSSIBLE && IsInParallelMode())
		return false;
	if (need == NEED_CERTAIN || IsInParallelMode())
	{
		function(arg);
		return true;
	}
	if (is_paused(server))
		return false;
	error = lake_try_briefly(function, arg, need == NEED_POSSIBLE ? outage_max_wait_ms() : -1);
	if (error == NULL)
		return true;
	ereport(DEBUG1, errmsg_internal("continuing without a lake table: %s", error->message));
	if (error->sqlerrcode == lake_error_sqlstate(LAKE_ERROR_CONNECTION))
		pause_server(server);
	return false;
}
