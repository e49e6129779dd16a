/*
 * Telling our caches about invalidations of the relation cache.
 *
 * The server has only ten slots for such callbacks, which it shares with all extensions, and it
 * ends a session that needs more.  So all of our caches share one.
 */
#include "postgres.h"

#include "pg/util/relcache_listener.h"

static RelcacheCallbackFunction listeners[32];
static int	listener_count = 0;

static void
call_listeners(Datum arg, Oid relid)
{
	for (int i = 0; i < listener_count; i++)
		listeners[i] (arg, relid);
}

void
relcache_listen(RelcacheCallbackFunction listener)
{
	if (listener_count == lengthof(listeners))
		elog(FATAL, "too many listeners to the relation cache");
	if (listener_count == 0)
		CacheRegisterRelcacheCallback(call_listeners, 0);
	listeners[listener_count++] = listener;
}
