/*
 * Injection points: named places where a test can suspend a session to
 * reproduce a race deterministically.  Only the test library contains them.
 *
 * At the point selected by lakefdw.injection_point, a session waits until the
 * test releases the advisory lock hashtext(name).  This is an ordinary lock
 * wait, which appears in pg_locks and can be canceled.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_collation.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"

#include "pg/testing/fault_injection.h"
#include "pg/testing/injection_point.h"

static char *active_point = "";
static const char *deferred = NULL;

bool
injection_point_is(const char *name)
{
	return strcmp(active_point, name) == 0;
}

static void
wait_for_lock(int64 key)
{
	LOCKTAG		tag;

	SET_LOCKTAG_ADVISORY(tag, MyDatabaseId, (uint32) ((uint64) key >> 32),
						 (uint32) key, 1);
	(void) LockAcquire(&tag, ExclusiveLock, false, false);
	LockRelease(&tag, ExclusiveLock, false);
}

static void
wait_without_timeout(int64 key)
{
	int			nest_level = NewGUCNestLevel();

	(void) set_config_option("lock_timeout", "0", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE,
							 true, 0, false);
	wait_for_lock(key);
	AtEOXact_GUC(true, nest_level);
}

void
injection_point_table(Oid relid)
{
	wait_without_timeout(relid);
}

void
injection_point(const char *name)
{
	int32		key;

	if (!injection_point_is(name))
		return;
	key = DatumGetInt32(DirectFunctionCall1Coll(hashtext, C_COLLATION_OID,
												CStringGetTextDatum(name)));
	if (strcmp(name, "before-parse") != 0)
	{
		wait_for_lock(key);
		return;
	}

	/* Synchronization parses its commands under a short lock_timeout. */
	wait_without_timeout(key);

	/*
	 * Any new lock on a relation would also make the parser see what was
	 * renamed.
	 */
	AcceptInvalidationMessages();
}

void
injection_point_defer(const char *name)
{
	deferred = name;
}

/*
 * Runs the deferred point.  This callback is registered first, so runs last.
 */
static void
before_commit_record(XactEvent event, void *arg)
{
	const char *name = deferred;

	deferred = NULL;
	if (event == XACT_EVENT_PRE_COMMIT && name != NULL)
		injection_point(name);
}

void
injection_points_init(void)
{
	DefineCustomStringVariable("lakefdw.injection_point",
							   "Sets the injection point at which this session waits.",
							   NULL, &active_point, "", PGC_SUSET, 0,
							   NULL, NULL, NULL);
	RegisterXactCallback(before_commit_record, NULL);
	fault_injection_init();
}
