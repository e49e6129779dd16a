/*
 * Keeping another role's code away from the session's cursors.
 *
 * Even in a security-restricted operation, PL/pgSQL can read the caller's cursor, or replace it
 * with a query that the caller's next FETCH would run.  But a failed portal cannot be run, and a
 * pinned one cannot be closed.  An abort handles both states before our callbacks undo them.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/memutils.h"
#include "utils/portal.h"

#include "pg/util/cursor_guard.h"

typedef struct GuardedCursor
{
	Portal		portal;
	PortalData	before;
	SubTransactionId subtransaction;
} GuardedCursor;

static List *guarded = NIL;		/* a stack, in TopMemoryContext */
static MemoryContext portals = NULL;

/* Returns the portal that a child of that context belongs to, if it is waiting for a FETCH. */
static Portal
idle_portal(MemoryContext context)
{
	Portal		portal = GetPortalByName(context->ident);

	if (portal == NULL || portal->portalContext != context)
		portal = GetPortalByName("");
	return portal != NULL && portal->status == PORTAL_READY ? portal : NULL;
}

static void
release_cursors(int mark, SubTransactionId since)
{
	while (list_length(guarded) > mark &&
		   ((GuardedCursor *) llast(guarded))->subtransaction >= since)
	{
		GuardedCursor *cursor = llast(guarded);

		/* An abort has shut down the cursors that it owns. */
		if (cursor->portal->cleanup == cursor->before.cleanup)
			cursor->portal->status = PORTAL_READY;
		cursor->portal->portalPinned = cursor->before.portalPinned;
		cursor->portal->autoHeld = cursor->before.autoHeld;
		guarded = list_delete_last(guarded);
		pfree(cursor);
	}
}

static void
end_transaction(XactEvent event, void *arg)
{
	if (event == XACT_EVENT_COMMIT || event == XACT_EVENT_ABORT ||
		event == XACT_EVENT_PARALLEL_ABORT)
		release_cursors(0, InvalidSubTransactionId);
}

static void
end_subtransaction(SubXactEvent event, SubTransactionId id, SubTransactionId parent, void *arg)
{
	if (event == SUBXACT_EVENT_ABORT_SUB)
		release_cursors(0, id);
}

int
cursor_guard_begin(void)
{
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	int			mark = list_length(guarded);

	if (portals == NULL)
	{
		RegisterXactCallback(end_transaction, NULL);
		RegisterSubXactCallback(end_subtransaction, NULL);
		for (portals = TopMemoryContext->firstchild;
			 strcmp(portals->name, "TopPortalContext") != 0;)
			portals = portals->nextchild;
	}
	for (MemoryContext context = portals->firstchild; context != NULL; context = context->nextchild)
	{
		Portal		portal = idle_portal(context);

		if (portal == NULL)
			continue;
		guarded = lappend(guarded, palloc(sizeof(GuardedCursor)));
		*(GuardedCursor *) llast(guarded) = (GuardedCursor) {portal, *portal,
															 GetCurrentSubTransactionId()};
		portal->status = PORTAL_FAILED;
		portal->portalPinned = true;

		/* Maintenance commits, which fails for any other pinned portal. */
		portal->autoHeld |= portal->createSubid == InvalidSubTransactionId;

		/* A subtransaction would take the portal's resources with it. */
		portal->activeSubid = portal->createSubid;
	}
	MemoryContextSwitchTo(caller);
	return mark;
}

void
cursor_guard_end(int mark)
{
	for (MemoryContext context = portals->firstchild; context != NULL; context = context->nextchild)
	{
		if (IsTransactionState() && idle_portal(context) != NULL)
			ereport(ERROR,
					errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("cannot leave a cursor open within security-restricted operation"));
	}
	release_cursors(mark, InvalidSubTransactionId);
}
