/*
 * Transparent tables that have lost their key in this transaction.
 *
 * Migration tools drop a primary key and add its successor in separate statements.  In between, the
 * table is locked exclusively, so only this transaction sees it without a key.  Its statements then
 * count every old row as cold, as they do during a restore.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "pg/mirror/missing_key.h"
#include "pg/transaction/xact.h"
#include "pg/util/compat.h"

/* The foreign tables of those mirrors, in the TopTransactionContext of that transaction */
static List *targets = NIL;
static FullTransactionId transaction;

/* A mirror that is being restored is exempt, since a dump can create the key after the trigger. */
static bool
lacks_key(const Mirror *mirror)
{
	return mirror != NULL && mirror_is_transparent(mirror) && !mirror->has_key &&
		mirror->phase == MIRROR_TIERED;
}

[[noreturn]] static void
refuse(const Mirror *mirror, const char *hint)
{
	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("transparent table \"%s\" must have a primary key",
				   get_rel_name(mirror->source)),
			errhint("%s", hint));
	pg_unreachable();
}

/* Empties the list if it is that of an earlier transaction. */
static void
forget_earlier_targets(void)
{
	if (!FullTransactionIdEquals(transaction, GetTopFullTransactionIdIfAny()))
		targets = NIL;
}

/* Implements xact_check_hook.  Reading the definitions again accounts for savepoints. */
static void
check_targets(void)
{
	forget_earlier_targets();
	foreach_oid(target, targets)
	{
		const Mirror *mirror = mirror_get(target);

		if (lacks_key(mirror))
			refuse(mirror, _("To replace the key, drop and add it in one transaction."));
	}
}

void
missing_key_check(const Mirror *mirror, const Mirror *old)
{
	MemoryContext caller;

	if (!lacks_key(mirror))
		return;
	if (old == NULL || !mirror_is_transparent(old) || old->phase != MIRROR_TIERED)
		refuse(mirror,
			   _("Add a primary key, or specify transparent => false to keep the cold rows only in the mirror."));
	forget_earlier_targets();
	transaction = GetTopFullTransactionId();
	caller = MemoryContextSwitchTo(TopTransactionContext);
	targets = list_append_unique_oid(targets, mirror->target);
	MemoryContextSwitchTo(caller);
	xact_check_hook = check_targets;
}
