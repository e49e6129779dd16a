/*
 * Finding the tables that a change of a type affects.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/ddl/ddl_event.h"
#include "pg/ddl/type_users.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/system_scan.h"

static List *
add_type_users(List *relids, Oid type_oid)
{
	SysScanDesc scan = system_scan_dependents(TypeRelationId, type_oid, NULL);
	HeapTuple	tuple;

	check_stack_depth();
	while ((tuple = system_next(scan)) != NULL)
	{
		Form_pg_depend user = (Form_pg_depend) GETSTRUCT(tuple);

		if (user->classid == TypeRelationId)
			relids = add_type_users(relids, user->objid);
		else if (user->classid == RelationRelationId &&
				 !list_member_oid(relids, user->objid))
			relids = add_type_users(lappend_oid(relids, user->objid),
									get_rel_type_id(user->objid));
	}
	return relids;
}

List *
type_users(Oid type_oid)
{
	List	   *relids = add_type_users(NIL, type_oid);

	/*
	 * The order of pg_depend changes with vacuuming; that of locks and errors
	 * must not.
	 */
	list_sort(relids, list_oid_cmp);
	return relids;
}

/* Exponentially many paths can lead to a type, so each is visited once. */
static List *
find_range_users(List *relids, Oid type_oid, List **visited)
{
	SysScanDesc scan;
	HeapTuple	tuple;

	check_stack_depth();
	CHECK_FOR_INTERRUPTS();
	if (list_member_oid(*visited, type_oid))
		return relids;
	*visited = lappend_oid(*visited, type_oid);
	if (type_is_range(type_oid))
		return add_type_users(relids, type_oid);
	scan = system_scan_dependents(TypeRelationId, type_oid, NULL);
	while ((tuple = system_next(scan)) != NULL)
	{
		Form_pg_depend user = (Form_pg_depend) GETSTRUCT(tuple);

		if (user->classid == TypeRelationId)
			relids = find_range_users(relids, user->objid, visited);
		else if (user->classid == RelationRelationId && user->objsubid > 0)
			relids = find_range_users(relids, get_rel_type_id(user->objid), visited);
	}
	return relids;
}

List *
range_users(Oid type_oid)
{
	List	   *visited = NIL;

	return find_range_users(NIL, type_oid, &visited);
}

/*
 * Files store labels, so after a rename their rows would become unreadable, or
 * change meaning if the label is reused.  The table of any role prevents the
 * rename, just as it prevents changing the type of an attribute.  A mirror is
 * copied again instead.
 */
void
check_enum_change(const AlterEnumStmt *statement)
{
	Oid			type_oid;

	if (statement->oldVal == NULL)
		return;
	type_oid = ddl_event_target();
	foreach_oid(relid, type_users(type_oid))
	{
		if (is_lake_foreign_table(relid) && !replica_table.is_replica(relid))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot rename a value of type %s because foreign table \"%s\" uses it",
						   format_type_be(type_oid), get_rel_name(relid)),
					errdetail("The files of a lake table store the labels of an enum."),
					errhint("Add the new label with ADD VALUE, and update the rows."));
	}
}

/*
 * Scans enforce even a NOT VALID constraint, so it counts, except in a dump,
 * which turns off check_function_bodies.
 */
Oid
constrained_domain(const AlterDomainStmt *statement)
{
	/* ADD CONSTRAINT, SET NOT NULL and VALIDATE CONSTRAINT */
	if (strchr("COV", statement->subtype) == NULL ||
		(statement->subtype == 'C' && session_skips_validation() &&
		 castNode(Constraint, statement->def)->skip_validation))
		return InvalidOid;
	return ddl_event_target();
}
