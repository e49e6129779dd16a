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
 * settings that were changed.  One that can gain privileges also fixes search_path.
 *
 * 3. The role is the current user or the owner of an object.  The identity_reduce functions
 * switch only to one whose privileges the user already has.
 *
 * 4. If the role that an operation runs as cannot be determined,
 * identity_callers_satisfy() returns false.
 *
 * 5. Only built-in and C functions, and event triggers, run with borrowed privileges, which the
 * session lacks.  No hook sees the functions that the server has cached, so internal_plan() calls
 * identity_check_query(), and the planner calls identity_hides_statistics() and mirror_hide_indexes().
 */
#include "postgres.h"

#include "access/hash.h"
#include "access/htup_details.h"
#include "access/nbtree.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_partitioned_table.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/util/compat.h"
#include "pg/util/cursor_guard.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/system_scan.h"

/*
 * Our flag in the server's security context.  Nested operations inherit it there, and an abort
 * resets it together with the user.
 */
#define SECURITY_BORROWED_PRIVILEGES 0x4000

/* Takes the place of that flag during an event trigger */
#define SECURITY_SUSPENDED_BORROWING 0x8000

void
setting_override(const char *name, const char *value)
{
	(void) set_config_option(name, value, PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
}

uint64		identity_objects_created = 0;

static SavedIdentity
begin_operation(Oid role)
{
	SavedIdentity saved = {.command = GetCurrentCommandId(false), .objects_created = identity_objects_created};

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

static SavedIdentity
identity_switch(Oid role)
{
	SavedIdentity saved = begin_operation(role);

	setting_override("search_path", "pg_catalog, pg_temp");
	return saved;
}

SavedIdentity
identity_as_owner(Oid relid)
{
	Oid			owner = relation_owner(relid);

	if (!OidIsValid(owner))
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_TABLE),
				errmsg("relation with OID %u does not exist", relid));
	return identity_switch(owner);
}

static bool
has_privileges_of(Oid role, void *owner)
{
	return has_privs_of_role(role, *(Oid *) owner);
}

bool
identity_has_other_caller(void)
{
	Oid			user = GetUserId();

	return InLocalUserIdChange() || !identity_callers_satisfy(has_privileges_of, &user);
}

static void
begin_borrowing(void)
{
	Oid			user;
	int			context;

	GetUserIdAndSecContext(&user, &context);
	SetUserIdAndSecContext(user, context | SECURITY_BORROWED_PRIVILEGES);

	/*
	 * Discard the constraints of domains, whose SQL functions may have been
	 * inlined under another search_path.
	 */
	CallSyscacheCallbacks(CONSTROID, 0);
}

/*
 * Fixing search_path is not enough in a less privileged role's session.  A function's own SET clause
 * puts pg_temp first again, and PL/pgSQL keeps the types that it has found under an earlier path.
 * That also holds within a SECURITY DEFINER function, whose author has not chosen to run such code.
 */
SavedIdentity
identity_borrow(Oid relid)
{
	Oid			owner = relation_owner(relid);
	bool		is_borrowed = !has_privs_of_role(GetUserId(), owner) || !identity_callers_satisfy(has_privileges_of, &owner);
	SavedIdentity saved = identity_as_owner(relid);

	if (is_borrowed)
		begin_borrowing();
	return saved;
}

void
identity_run_for_caller(void (*work) (void *arg), void *arg)
{
	Oid			user;
	int			context;

	GetUserIdAndSecContext(&user, &context);
	if (!identity_callers_satisfy(has_privileges_of, &user))
		begin_borrowing();
	work(arg);
	SetUserIdAndSecContext(user, context);
}

bool
identity_is_borrowing(void)
{
	Oid			user;
	int			context;

	GetUserIdAndSecContext(&user, &context);
	return (context & SECURITY_BORROWED_PRIVILEGES) != 0;
}

bool
identity_trusts_function(Oid function)
{
	Oid			language = function < FirstNormalObjectId ? InvalidOid :
		GetSysCacheOid1(PROCOID, Anum_pg_proc_prolang, ObjectIdGetDatum(function));

	return !OidIsValid(language) || language == INTERNALlanguageId || language == ClanguageId;
}

/* The hook also prevents inlining, which would resolve the names in a function's body. */
bool
identity_needs_fmgr_hook(Oid function)
{
	return identity_is_borrowing() && !identity_trusts_function(function);
}

static bool
check_function(Oid function, void *context)
{
	if (identity_needs_fmgr_hook(function))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot run function %s with privileges that the caller lacks", get_func_name(function)),
				errhint("Run the command as the table's owner, outside any SECURITY DEFINER function."));
	return false;
}

/* A superuser has chosen to run an event trigger in all DDL, so the command that we follow fires it too. */
void
identity_watch_function(Oid function, bool is_start)
{
	Oid			user;
	int			context;

	GetUserIdAndSecContext(&user, &context);
	if ((context & (is_start ? SECURITY_BORROWED_PRIVILEGES : SECURITY_SUSPENDED_BORROWING)) == 0)
		return;
	if (GetSysCacheOid1(PROCOID, Anum_pg_proc_prorettype, ObjectIdGetDatum(function)) == EVENT_TRIGGEROID &&
		!identity_trusts_function(function))
	{
		context &= ~(SECURITY_BORROWED_PRIVILEGES | SECURITY_SUSPENDED_BORROWING);
		SetUserIdAndSecContext(user, context | (is_start ? SECURITY_SUSPENDED_BORROWING : SECURITY_BORROWED_PRIVILEGES));
	}
	else if (is_start)
		(void) check_function(function, NULL);
}

/* An estimate can call a type's cached support functions, and any role can supply a range's subtype_diff. */
bool
identity_hides_statistics(Oid type)
{
	return identity_is_borrowing() && OidIsValid(type) && getBaseType(type) >= FirstNormalObjectId;
}

static bool
check_expression(Node *node, void *context)
{
	return node != NULL &&
		(check_functions_in_node(node, check_function, NULL) || expression_tree_walker(node, check_expression, NULL));
}

/*
 * The relation cache keeps a partition key's support functions, and its expressions with their SQL
 * functions inlined under the search_path of whichever role first used the table.  No hook sees those.
 */
static void
check_partition_key(Oid relid)
{
	HeapTuple	key = SearchSysCacheCopy1(PARTRELID, ObjectIdGetDatum(relid));
	bool		is_null;
	Datum		value;
	const		oidvector *classes;

	if (!HeapTupleIsValid(key))
		return;
	value = SysCacheGetAttr(PARTRELID, key, Anum_pg_partitioned_table_partexprs, &is_null);
	if (!is_null)
		(void) check_expression(stringToNode(TextDatumGetCString(value)), NULL);
	classes = (oidvector *) DatumGetPointer(SysCacheGetAttr(PARTRELID, key, Anum_pg_partitioned_table_partclass, &is_null));
	for (int i = 0; i < classes->dim1; i++)
	{
		Oid			family = get_opclass_family(classes->values[i]);
		Oid			type = get_opclass_input_type(classes->values[i]);

		(void) check_function(get_opfamily_proc(family, type, type, BTORDER_PROC), NULL);
		(void) check_function(get_opfamily_proc(family, type, type, HASHEXTENDED_PROC), NULL);
	}
}

void
identity_check_query(Query *query)
{
	List	   *tables;
	List	   *functions;
	bool		has_policies;

	if (!identity_is_borrowing())
		return;
	extract_query_dependencies((Node *) query, &tables, &functions, &has_policies);
	foreach_oid(relid, tables)
	{
		foreach_oid(table, list_concat(find_all_inheritors(relid, AccessShareLock, NULL), get_partition_ancestors(relid)))
			check_partition_key(table);
	}
}

SavedIdentity
identity_as_server_owner(Oid server)
{
	return identity_switch(GetForeignServer(server)->owner);
}

SavedIdentity
identity_restrict(void)
{
	return identity_switch(GetUserId());
}

bool
identity_is_confined_to(Oid role)
{
	return role == GetUserId() &&
		(role == GetAuthenticatedUserId() || InLocalUserIdChange() || InSecurityRestrictedOperation());
}

SavedIdentity
identity_confine(void)
{
	return identity_is_confined_to(GetUserId()) ? (SavedIdentity) {InvalidOid} : begin_operation(GetUserId());
}

/* The members of a superuser's role do not inherit that attribute. */
static SavedIdentity
reduce_to(Oid role)
{
	if (!OidIsValid(role) || superuser_arg(role))
		return (SavedIdentity) {InvalidOid};
	if (role == GetUserId() || !has_privs_of_role(GetUserId(), role))
		return identity_confine();
	return begin_operation(role);
}

SavedIdentity
identity_reduce_for_table(Oid relid)
{
	return reduce_to(relation_owner(relid));
}

SavedIdentity
identity_reduce_for_domains(const List *types)
{
	List	   *owners = NIL;
	Oid			role = GetUserId();
	ListCell   *cell;

	foreach(cell, types)
	{
		Oid			owner = GetSysCacheOid1(TYPEOID, Anum_pg_type_typowner, ObjectIdGetDatum(lfirst_oid(cell)));

		if ((get_typtype(lfirst_oid(cell)) != TYPTYPE_DOMAIN && !type_is_rowtype(lfirst_oid(cell))) ||
			superuser_arg(owner))
			continue;
		owners = lappend_oid(owners, owner);
		if (compat_can_act_as(role, owner))
			role = owner;
		else if (has_privs_of_role(role, owner))
			ereport(ERROR,
					errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("role \"%s\" must be able to SET ROLE \"%s\" to check type %s", GetUserNameFromId(role, false),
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
	return reduce_to(role);
}

/*
 * A security-restricted operation cannot create a temporary table.  But it can create a
 * temporary function, and in some releases a type, which the caller's statements would find.
 */
void
identity_check_temporary_objects(CommandId start)
{
	SysScanDesc scan = system_scan_dependents(NamespaceRelationId, LookupNamespaceNoError("pg_temp"),
											  SnapshotSelf);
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
