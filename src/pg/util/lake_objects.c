/*
 * Identifying the servers and foreign tables that belong to lakefdw.
 *
 * Our hooks and event triggers run this code for statements that have nothing to
 * do with the lake, so it has to be cheap and must not raise errors.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "catalog/objectaccess.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_foreign_data_wrapper.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/relcache_listener.h"
#include "pg/util/system_scan.h"

/*
 * Partitioned tables known to have no lake partition, in CacheMemoryContext.
 * Attaching a table invalidates only its direct parent, so any relcache
 * invalidation makes the whole list stale.
 */
static List *plain_parents = NIL;
static bool plain_parents_valid = false;

/* Returns an OID column of a catalog row, or InvalidOid if there is no row. */
static Oid
referenced_oid(int cache, AttrNumber column, Oid key)
{
	return GetSysCacheOid1(cache, column, ObjectIdGetDatum(key));
}

/*
 * Compare the handler's symbol name.  Calling the handler instead would load
 * the libraries of other wrappers.
 */
bool
is_lake_server(Oid server_oid)
{
	Oid			wrapper = referenced_oid(FOREIGNSERVEROID,
										 Anum_pg_foreign_server_srvfdw, server_oid);
	Oid			handler = referenced_oid(FOREIGNDATAWRAPPEROID,
										 Anum_pg_foreign_data_wrapper_fdwhandler,
										 wrapper);
	HeapTuple	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(handler));
	Datum		symbol;
	bool		is_null;
	bool		result;

	if (!HeapTupleIsValid(tuple))
		return false;
	symbol = SysCacheGetAttr(PROCOID, tuple, Anum_pg_proc_prosrc, &is_null);
	result = !is_null &&
		strcmp(TextDatumGetCString(symbol), "lakefdw_handler") == 0;
	ReleaseSysCache(tuple);
	return result;
}

List *
foreign_tables_list(Oid server_oid)
{
	List	   *servers = OidIsValid(server_oid) ? list_make1_oid(server_oid) : lake_servers_list();
	SysScanDesc scan = system_scan_all(ForeignTableRelationId, NULL);
	List	   *relids = NIL;
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
	{
		Form_pg_foreign_table form = (Form_pg_foreign_table) GETSTRUCT(tuple);

		if (list_member_oid(servers, form->ftserver))
			relids = lappend_oid(relids, form->ftrelid);
	}
	list_sort(relids, list_oid_cmp);
	return relids;
}

bool
is_lake_foreign_table(Oid relid)
{
	Oid			server_oid = referenced_oid(FOREIGNTABLEREL,
											Anum_pg_foreign_table_ftserver, relid);

	return OidIsValid(server_oid) && is_lake_server(server_oid);
}

bool
foreign_table_has_option(Oid relid, const char *name)
{
	HeapTuple	tuple = SearchSysCache1(FOREIGNTABLEREL, ObjectIdGetDatum(relid));
	size_t		length = strlen(name);
	Datum		options;
	Datum	   *items;
	int			count = 0;
	bool		is_null;
	bool		found = false;

	if (!HeapTupleIsValid(tuple))
		return false;
	options = SysCacheGetAttr(FOREIGNTABLEREL, tuple, Anum_pg_foreign_table_ftoptions, &is_null);
	if (!is_null)
		deconstruct_array(DatumGetArrayTypeP(options), TEXTOID, -1, false, TYPALIGN_INT,
						  &items, NULL, &count);
	for (int i = 0; i < count && !found; i++)
	{
		const char *item = VARDATA_ANY(DatumGetPointer(items[i]));

		found = VARSIZE_ANY_EXHDR(DatumGetPointer(items[i])) > length && item[length] == '=' &&
			memcmp(item, name, length) == 0;
	}
	ReleaseSysCache(tuple);
	return found;
}

/* Unlike has_subclass(), this accepts a relation that no longer exists. */
static bool
may_have_children(Oid relid)
{
	HeapTuple	tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	bool		result;

	if (!HeapTupleIsValid(tuple))
		return false;
	result = ((Form_pg_class) GETSTRUCT(tuple))->relhassubclass;
	ReleaseSysCache(tuple);
	return result;
}

/* Without locks, find_all_inheritors() fails if a child is dropped meanwhile. */
List *
with_descendants(const List *relids)
{
	List	   *all = list_copy(relids);
	List	   *expanded = NIL;

	for (int i = 0; i < list_length(all); i++)
	{
		Oid			relid = list_nth_oid(all, i);

		if (!may_have_children(relid) || list_member_oid(expanded, relid))
			continue;
		expanded = lappend_oid(expanded, relid);
		all = list_concat(all, relation_children(relid, NULL));
	}
	list_sort(all, list_oid_cmp);
	list_deduplicate_oid(all);
	return all;
}

/* Relcache invalidation callback. */
static void
invalidate_plain_parents(Datum arg, Oid relid)
{
	plain_parents_valid = false;
}

bool
has_lake_partition(Oid relid)
{
	static bool has_callback = false;
	MemoryContext caller;

	if (!has_callback)
		relcache_listen(invalidate_plain_parents);
	has_callback = true;
	if (!plain_parents_valid)
	{
		list_free(plain_parents);
		plain_parents = NIL;
		plain_parents_valid = true;
	}
	if (list_member_oid(plain_parents, relid))
		return false;

	foreach_oid(member, with_descendants(list_make1_oid(relid)))
	{
		if (is_lake_foreign_table(member))
			return true;
	}
	caller = MemoryContextSwitchTo(CacheMemoryContext);
	plain_parents = lappend_oid(plain_parents, relid);
	MemoryContextSwitchTo(caller);
	return false;
}

Oid
relation_owner(Oid relid)
{
	return GetSysCacheOid1(RELOID, Anum_pg_class_relowner, ObjectIdGetDatum(relid));
}

bool
relation_exists(Oid relid)
{
	return OidIsValid(relation_owner(relid));
}

bool
privilege_is_owner(Oid relid, Oid role)
{
	Oid			owner = relation_owner(relid);

	return OidIsValid(owner) && has_privs_of_role(role, owner);
}

void
privilege_check_owner(Oid relid)
{
	const char *name = get_rel_name(relid);

	if (name == NULL)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_TABLE),
				errmsg("relation with OID %u does not exist", relid));
	if (!privilege_is_owner(relid, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, get_relkind_objtype(get_rel_relkind(relid)), name);
}

void
privilege_lock_own_table(Oid relid, LOCKMODE mode)
{
	privilege_check_owner(relid);
	LockRelationOid(relid, mode);
	privilege_check_owner(relid);
}

void
privilege_check_execute(Oid function)
{
	AclResult	result = compat_function_aclcheck(function, GetUserId());

	if (result != ACLCHECK_OK)
		aclcheck_error(result,
					   get_func_prokind(function) == PROKIND_AGGREGATE ? OBJECT_AGGREGATE :
					   OBJECT_FUNCTION,
					   get_func_name(function));
	InvokeFunctionExecuteHook(function);
}

bool
server_is_selected(const char *requested, const char *name)
{
	const ForeignServer *server;

	if (requested != NULL)
		return strcmp(requested, name) == 0;
	if (superuser())
		return true;
	server = GetForeignServerByName(name, true);
	return server != NULL && has_privs_of_role(GetUserId(), server->owner);
}

List *
lake_servers_list(void)
{
	SysScanDesc scan = system_scan_all(ForeignServerRelationId, NULL);
	List	   *oids = NIL;
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
	{
		Oid			oid = ((Form_pg_foreign_server) GETSTRUCT(tuple))->oid;

		if (is_lake_server(oid))
			oids = lappend_oid(oids, oid);
	}
	list_sort(oids, list_oid_cmp);
	return oids;
}

static int
compare_names(const ListCell *a, const ListCell *b)
{
	return strcmp(NameStr(((Form_pg_class) lfirst(a))->relname),
				  NameStr(((Form_pg_class) lfirst(b))->relname));
}

static List *
list_relations(Oid schema)
{
	SysScanDesc scan = system_scan_dependents(NamespaceRelationId, schema, NULL);
	List	   *forms = NIL;
	List	   *relids = NIL;
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_depend member = (Form_pg_depend) GETSTRUCT(row);

		if (member->classid == RelationRelationId &&
			(row = system_row(RelationRelationId, ClassOidIndexId, member->objid, NULL)) != NULL)
			forms = lappend(forms, GETSTRUCT(row));
	}
	list_sort(forms, compare_names);
	foreach_ptr(FormData_pg_class, form, forms)
	{
		if (form->relkind != RELKIND_SEQUENCE && form->relnamespace == schema)
			relids = lappend_oid(relids, form->oid);
	}
	return relids;
}

/* While we wait, a table can be replaced by one that is not on the list. */
List *
schema_lock_relations(Oid schema, LOCKMODE mode)
{
	List	   *locked = NIL;
	List	   *relids;

	while (!equal(relids = list_relations(schema), locked))
	{
		foreach_oid(relid, relids)
			LockRelationOid(relid, is_lake_foreign_table(relid) ? mode : AccessShareLock);
		locked = relids;
	}
	return locked;
}

void
schema_check_usage(Oid schema)
{
	if (get_namespace_name(schema) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_SCHEMA),
				errmsg("schema with OID %u does not exist", schema));
	if (compat_namespace_aclcheck(schema, GetUserId(), ACL_USAGE) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_SCHEMA, get_namespace_name(schema));
}
