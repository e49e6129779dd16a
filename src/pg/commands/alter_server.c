/*
 * Protection of user mappings against changes to their server.
 *
 * A server's owner cannot read the user mappings of other roles, but could
 * have them sent to a host of its choice.  The validator sees neither the
 * server nor its old options, so the check is made in an object access hook.
 * Calling the validator has loaded the library by then.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_user_mapping.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/commands/alter_server.h"
#include "pg/config/connection_option.h"
#include "pg/config/option_value.h"
#include "pg/util/lake_objects.h"

static object_access_hook_type previous_hook = NULL;

static List *
options_of(Relation catalog, HeapTuple tuple, AttrNumber column)
{
	bool		is_null;
	Datum		options = heap_getattr(tuple, column, RelationGetDescr(catalog), &is_null);

	return is_null ? NIL : untransformRelOptions(options);
}

/* Returns the options that the current command has stored. */
static List *
new_options(Oid server_oid)
{
	Relation	catalog = table_open(ForeignServerRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;
	List	   *options;

	ScanKeyInit(&key, Anum_pg_foreign_server_oid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(server_oid));
	scan = systable_beginscan(catalog, ForeignServerOidIndexId, true, SnapshotSelf, 1, &key);
	tuple = systable_getnext(scan);
	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "could not find tuple for foreign server %u", server_oid);
	options = options_of(catalog, tuple, Anum_pg_foreign_server_srvoptions);
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return options;
}

/* Returns a changed option that affects who receives requests, or NULL. */
static const char *
changed_destination(List *before, List *after)
{
	for (const ConnectionOption *option = connection_options; option->name != NULL; option++)
	{
		const char *old_value = options_find(before, option->name);
		const char *new_value = options_find(after, option->name);

		if (!connection_option_is_destination(option))
			continue;
		if (old_value == NULL || new_value == NULL ? old_value != new_value :
			strcmp(old_value, new_value) != 0)
			return option->name;
	}
	return NULL;
}

/*
 * Does a user mapping give credentials that the current user, as the server's
 * owner, does not have anyway?  The owner can read the PUBLIC mapping.
 */
static bool
has_foreign_credentials(Oid server_oid)
{
	Relation	catalog = table_open(UserMappingRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(catalog, InvalidOid, false, NULL, 0, NULL);
	HeapTuple	tuple;
	bool		found = false;

	while (!found && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_user_mapping mapping = (Form_pg_user_mapping) GETSTRUCT(tuple);
		List	   *options;

		if (mapping->umserver != server_oid)
			continue;
		options = options_of(catalog, tuple, Anum_pg_user_mapping_umoptions);
		found = connection_ambient_option(options) != NULL ||
			(options != NIL && OidIsValid(mapping->umuser) &&
			 !has_privs_of_role(GetUserId(), mapping->umuser));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return found;
}

/* object_access_hook.  The system cache still has the old row at this point. */
static void
object_accessed(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
				void *arg)
{
	const ForeignServer *server;
	const char *option;

	if (previous_hook != NULL)
		previous_hook(access, class_id, object_id, sub_id, arg);
	if (access != OAT_POST_ALTER || class_id != ForeignServerRelationId ||
		superuser() || !is_lake_server(object_id))
		return;
	server = GetForeignServer(object_id);
	option = changed_destination(server->options, new_options(object_id));
	if (option != NULL && has_foreign_credentials(object_id))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied to change option \"%s\" of server \"%s\"",
						option, server->servername),
				 errdetail("The change could send the credentials of other roles to a different host."),
				 errhint("Drop their user mappings first, or make the change as a superuser.")));
}

void
alter_server_init(void)
{
	previous_hook = object_access_hook;
	object_access_hook = object_accessed;
}
