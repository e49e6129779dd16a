/*
 * Telling the user what tiering changes for the application.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_rewrite.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/mirror/tiering/tiering_choice.h"
#include "pg/util/compat.h"
#include "pg/util/system_scan.h"

/* Returns the OIDs of the views and materialized views that name a table. */
static List *
dependent_views(Oid relid)
{
	Relation	depend = table_open(DependRelationId, AccessShareLock);
	List	   *views = NIL;
	ScanKeyData keys[2];
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&keys[0], Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(RelationRelationId));
	ScanKeyInit(&keys[1], Anum_pg_depend_refobjid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(relid));
	scan = systable_beginscan(depend, DependReferenceIndexId, true, NULL, lengthof(keys), keys);
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_depend form = (Form_pg_depend) GETSTRUCT(tuple);
		HeapTuple	rule = form->classid != RewriteRelationId ? NULL :
			system_row(RewriteRelationId, RewriteOidIndexId, form->objid, NULL);

		if (rule != NULL && ((Form_pg_rewrite) GETSTRUCT(rule))->ev_type - '0' == CMD_SELECT)
			views = list_append_unique_oid(views, ((Form_pg_rewrite) GETSTRUCT(rule))->ev_class);
	}
	systable_endscan(scan);
	table_close(depend, AccessShareLock);
	list_sort(views, list_oid_cmp);
	return views;
}

void
tiering_require_choice(Oid source)
{
	Relation	rel = table_open(source, NoLock);
	StringInfo	objects = makeStringInfo();

	if (rel->rd_rel->relrowsecurity)
		appendStringInfoString(objects, _("row-level security policies"));
	table_close(rel, NoLock);
	foreach_oid(view, dependent_views(source))
	{
		const char *name = getObjectDescription(&(ObjectAddress) {RelationRelationId, view}, true);

		if (name != NULL)
			appendStringInfo(objects, "%s%s", objects->len > 0 ? ", " : "", name);
	}
	if (objects->len > 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("tiering table \"%s\" would hide its old rows from objects that depend on it",
					   get_rel_name(source)),
				errdetail("These would see only the hot rows: %s.", objects->data),
				errhint("Specify transparent => true to keep all rows under the table's name, or transparent => false to accept that."));
}

/*
 * Did the server derive a foreign key from another one of these tables?  It does so for each
 * partition of the referencing and of the referenced table.
 */
static bool
is_derived_key(Oid constraint, const List *tables)
{
	Oid			parent = GetSysCacheOid1(CONSTROID, Anum_pg_constraint_conparentid,
										 ObjectIdGetDatum(constraint));
	Oid			table = GetSysCacheOid1(CONSTROID, Anum_pg_constraint_conrelid,
										ObjectIdGetDatum(parent));

	return list_member_oid(tables, table);
}

/*
 * Warns of the constraints of one table, unless they are copies of those of another.  tables lists
 * the source, followed by its partitions.
 */
static void
warn_of_own_constraints(Oid table, const List *tables)
{
	Relation	rel = table_open(table, NoLock);
	bool		is_source = table == linitial_oid(tables);

	foreach_oid(relid, RelationGetIndexList(rel))
	{
		Relation	index = index_open(relid, AccessShareLock);

		if ((index->rd_index->indisunique || index->rd_index->indisexclusion) &&
			(is_source || !index->rd_rel->relispartition))
			ereport(WARNING,
					errmsg("constraint \"%s\" and ON CONFLICT will cover only the hot rows of table \"%s\"",
						   RelationGetRelationName(index), RelationGetRelationName(rel)));
		index_close(index, AccessShareLock);
	}
	foreach_node(ForeignKeyCacheInfo, key, copyObjectImpl(RelationGetFKeyList(rel)))
	{
		if (!is_derived_key(key->conoid, tables))
			ereport(WARNING,
					errmsg("foreign key \"%s\" will cover only the hot rows of table \"%s\"",
						   get_constraint_name(key->conoid), RelationGetRelationName(rel)));
	}
	table_close(rel, NoLock);
}

void
tiering_warn_of_constraints(Oid source)
{
	List	   *tables = find_all_inheritors(source, AccessShareLock, NULL);

	foreach_oid(table, tables)
		warn_of_own_constraints(table, tables);
}
