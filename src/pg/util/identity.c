/*
 * Running code as another role, and finding the role on whose behalf code runs.
 *
 * An administrator's command can evaluate code that a table's owner has supplied, such as
 * a constraint or an index expression.  Run as the administrator, that code would have
 * their privileges.  Run merely under the owner's name, it could still leave a setting or
 * a temporary object behind that the administrator's next statement uses.
 *
 * Invariants:
 *
 * 1. No other module changes the current user or asks for the outer one; "make lint"
 * checks that.
 *
 * 2. Every switch begins a security-restricted operation, and its end discards the
 * settings that were changed.
 *
 * 3. Work that lakefdw starts runs as an owner, and calls only built-in and C functions, and the
 * event triggers that a superuser has installed.  No hook sees the functions that the server has
 * cached, so user_code.c hides those from the planner.
 *
 * 4. A user's statement switches only to a role whose privileges the user already has.
 *
 * 5. If the role that an operation runs as cannot be determined,
 * identity_callers_satisfy() returns false.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "commands/extension.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/portal.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/system_scan.h"

/* ---- protecting the session's cursors ---- */

/*
 * Even in a security-restricted operation, PL/pgSQL can read the caller's cursor, or replace it
 * with a query that the caller's next FETCH would run.  But a failed portal cannot be run, and a
 * pinned one cannot be closed.  An abort handles both states before our callbacks undo them.
 */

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

/* Makes the open cursors unusable until cursor_guard_end() gets the result, or until an abort. */
static int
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

/* Undoes that.  Raises 42501 if a cursor that was opened in between is still open. */
static void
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

/* ---- switching roles ---- */

/*
 * Our flag in the server's security context.  Nested operations inherit it there, and an abort
 * resets it together with the user.
 */
#define SECURITY_NO_USER_CODE 0x4000

/* Takes the place of that flag during an event trigger */
#define SECURITY_IN_EVENT_TRIGGER 0x8000

/* Further restricts SECURITY_NO_USER_CODE to immutable functions */
#define SECURITY_ONLY_IMMUTABLE 0x2000

void
setting_override(const char *name, const char *value)
{
	(void) set_config_option(name, value, PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true,
							 0, false);
}

uint64		identity_objects_created = 0;

static SavedIdentity
begin_operation(Oid role)
{
	SavedIdentity saved = {
		.command = GetCurrentCommandId(false), .objects_created = identity_objects_created
	};

	GetUserIdAndSecContext(&saved.user, &saved.security_context);

	/*
	 * Clearing SECURITY_LOCAL_USERID_CHANGE tells identity_callers_satisfy()
	 * that the current user is the role that the operation runs as.
	 */
	SetUserIdAndSecContext(role, (saved.security_context | SECURITY_RESTRICTED_OPERATION) &
						   ~SECURITY_LOCAL_USERID_CHANGE);
	saved.cursors = cursor_guard_begin();
	saved.guc_nest_level = NewGUCNestLevel();
	return saved;
}

SavedIdentity
identity_restrict(Oid role)
{
	SavedIdentity saved;

	if (!OidIsValid(role))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_TABLE),
				errmsg("table was concurrently dropped"));
	saved = begin_operation(role);
	setting_override("search_path", "pg_catalog, pg_temp");
	return saved;
}

/*
 * Fixing search_path is not enough in another role's session.  A function's own SET clause puts
 * pg_temp first again, and PL/pgSQL keeps the types that it has found under an earlier path.
 */
SavedIdentity
identity_begin_work(Oid owner)
{
	SavedIdentity saved = identity_restrict(owner);

	(void) identity_forbid_user_code(true);
	return saved;
}

static bool
has_privileges_of(Oid role, void *owner)
{
	return has_privs_of_role(role, *(Oid *) owner);
}

bool
identity_callers_have(Oid role)
{
	return identity_callers_satisfy(has_privileges_of, &role);
}

bool
identity_has_other_caller(void)
{
	return InLocalUserIdChange() || !identity_callers_have(GetUserId());
}

bool
identity_forbids_user_code(void)
{
	Oid			user;
	int			context;

	GetUserIdAndSecContext(&user, &context);
	return (context & SECURITY_NO_USER_CODE) != 0;
}

bool
identity_forbid_user_code(bool forbid)
{
	Oid			user;
	int			context;

	if (identity_forbids_user_code() == forbid)
		return forbid;
	GetUserIdAndSecContext(&user, &context);
	SetUserIdAndSecContext(user, context ^ SECURITY_NO_USER_CODE);

	/* Discard the constraints of domains, in which functions may be inlined. */
	if (forbid)
		CallSyscacheCallbacks(CONSTROID, 0);
	return !forbid;
}

bool
identity_trusts_function(Oid function)
{
	Oid			language = function < FirstNormalObjectId ? InvalidOid :
		GetSysCacheOid1(PROCOID, Anum_pg_proc_prolang, ObjectIdGetDatum(function));

	return !OidIsValid(language) || language == INTERNALlanguageId || language == ClanguageId;
}

/*
 * A superuser has chosen to run an event trigger in all DDL, so our commands fire it too, whatever
 * its language.  Our own triggers stay restricted, because they evaluate the owner's expressions.
 */
static bool
is_exempt_trigger(Oid function)
{
	return GetSysCacheOid1(PROCOID, Anum_pg_proc_prorettype, ObjectIdGetDatum(function)) ==
		EVENT_TRIGGEROID &&
		!(identity_trusts_function(function) &&
		  getExtensionOfObject(ProcedureRelationId, function) ==
		  get_extension_oid("lakefdw", true));
}

bool
identity_must_watch(Oid function)
{
	return identity_forbids_user_code() &&
		(!identity_trusts_function(function) || is_exempt_trigger(function));
}

void
identity_watch_function(Oid function, bool is_start)
{
	Oid			user;
	int			context;

	GetUserIdAndSecContext(&user, &context);
	if ((context & (is_start ? SECURITY_NO_USER_CODE : SECURITY_IN_EVENT_TRIGGER)) == 0)
		return;
	if (is_exempt_trigger(function))
	{
		/*
		 * The server has restored the context, maybe that of an outer
		 * trigger.
		 */
		if (!is_start &&
			((Form_pg_proc) GETSTRUCT(system_cached_row(PROCOID, function)))->prosecdef)
			return;
		context &= ~(SECURITY_NO_USER_CODE | SECURITY_IN_EVENT_TRIGGER);
		SetUserIdAndSecContext(user, context |
							   (is_start ? SECURITY_IN_EVENT_TRIGGER : SECURITY_NO_USER_CODE));
	}
	else if (is_start && !identity_trusts_function(function))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot run user-defined function %s here", get_func_name(function)),
				errdetail("lakefdw calls only built-in and C functions when it maintains a table or a mirror, or applies the DDL of a security-definer function."),
				errhint("Use built-in functions, or add a plain column and fill it with UPDATE."));
}

SavedIdentity
identity_begin_parsing(Oid owner)
{
	SavedIdentity saved = identity_begin_work(owner);
	int			context;

	GetUserIdAndSecContext(&owner, &context);
	SetUserIdAndSecContext(owner, context | SECURITY_ONLY_IMMUTABLE);
	return saved;
}

void
identity_check_volatility(Oid function)
{
	Oid			user;
	int			context;

	GetUserIdAndSecContext(&user, &context);
	if ((context & SECURITY_ONLY_IMMUTABLE) != 0 && (context & SECURITY_NO_USER_CODE) != 0 &&
		func_volatile(function) != PROVOLATILE_IMMUTABLE)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot run function %s here", get_func_name(function)),
				errdetail("lakefdw calls only immutable functions when it restores a definition."));
}

bool
identity_is_confined_to(Oid role)
{
	return role == GetUserId() &&
		(role == GetAuthenticatedUserId() || InLocalUserIdChange() ||
		 InSecurityRestrictedOperation());
}

/*
 * A user without the owner's privileges could gain them, for example through a temporary view that
 * the owner's functions find in place of their table.  The members of a superuser's role do not
 * inherit that attribute.
 */
SavedIdentity
identity_reduce(Oid owner)
{
	Oid			role;

	if (!OidIsValid(owner) || superuser_arg(owner))
		return (SavedIdentity) {InvalidOid};
	role = has_privs_of_role(GetUserId(), owner) ? owner : GetUserId();
	return identity_is_confined_to(role) ? (SavedIdentity) {InvalidOid} : begin_operation(role);
}

Oid
identity_owner_of_domains(const List *types)
{
	List	   *owners = NIL;
	Oid			role = GetUserId();
	ListCell   *cell;

	foreach(cell, types)
	{
		Oid			owner = GetSysCacheOid1(TYPEOID, Anum_pg_type_typowner,
											ObjectIdGetDatum(lfirst_oid(cell)));

		if ((get_typtype(lfirst_oid(cell)) != TYPTYPE_DOMAIN &&
			 !type_is_rowtype(lfirst_oid(cell))) ||
			superuser_arg(owner))
			continue;
		owners = lappend_oid(owners, owner);
		if (compat_can_act_as(role, owner))
			role = owner;
		else if (has_privs_of_role(role, owner))
			ereport(ERROR,
					errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("role \"%s\" must be able to SET ROLE \"%s\" to check type %s",
						   GetUserNameFromId(role, false),
						   GetUserNameFromId(owner, false), format_type_be(lfirst_oid(cell))));
	}

	/*
	 * Anyone can combine its own domain with that of a role that it wants to
	 * become.
	 */
	foreach(cell, owners)
	{
		if (role != GetUserId() && !compat_can_act_as(lfirst_oid(cell), role))
			ereport(ERROR,
					errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("cannot check type %s, because its parts belong to unrelated roles",
						   format_type_be(linitial_oid(types))),
					errhint("Use SET ROLE, or give those types one owner."));
	}
	if (owners == NIL)
		role = InvalidOid;
	list_free(owners);
	return role;
}

/*
 * A security-restricted operation cannot create a temporary table.  But it can create a
 * temporary function, and in some releases a type, which the caller's statements would find.
 */
void
identity_check_temporary_objects(CommandId start)
{
	SysScanDesc scan = system_scan_dependents(NamespaceRelationId,
											  LookupNamespaceNoError("pg_temp"), SnapshotSelf);
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		if (TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)) &&
			HeapTupleHeaderGetCmin(row->t_data) >= start)
			ereport(ERROR,
					errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("cannot create temporary objects within security-restricted operation"));
	}
}

void
identity_restore(const SavedIdentity *saved)
{
	if (!OidIsValid(saved->user))
		return;
	if (saved->objects_created != identity_objects_created && IsTransactionState())
		identity_check_temporary_objects(saved->command);
	cursor_guard_end(saved->cursors);
	AtEOXact_GUC(false, saved->guc_nest_level);
	SetUserIdAndSecContext(saved->user, saved->security_context);
}

/*
 * The outer user is not enough.  ANALYZE, REINDEX and the like run the code of a
 * table's owner, and in a background process the outer user is a superuser.  If that
 * code has called a SECURITY DEFINER function, PostgreSQL no longer tells which role
 * the operation runs as, so it could be any.
 */
bool
identity_callers_satisfy(bool (*test) (Oid role, void *arg), void *arg)
{
	if (InSecurityRestrictedOperation() && (InLocalUserIdChange() || !test(GetUserId(), arg)))
		return false;
	return test(GetOuterUserId(), arg);
}
