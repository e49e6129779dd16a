/*
 * Giving one relation the privileges of another.
 *
 * The system catalogs are updated directly, because GRANT cannot record another
 * role as the grantor, and REVOKE ... CASCADE depends on that.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "utils/acl.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/functions/load/copy_privileges.h"

/* Copies the ACL in the given column between rows of pg_class or pg_attribute. */
static void
copy_acl(HeapTuple from, HeapTuple to, int column, Relation target, AttrNumber attnum)
{
	Relation	catalog = table_open(to->t_tableOid, RowExclusiveLock);
	TupleDesc	desc = RelationGetDescr(catalog);
	bool		old_is_null;
	bool		new_is_null;
	Datum		old_acl = heap_getattr(to, column, desc, &old_is_null);
	Datum		new_acl = heap_getattr(from, column, desc, &new_is_null);
	Oid		   *old_roles;
	Oid		   *new_roles;
	int			old_count = aclmembers(old_is_null ? NULL : DatumGetAclP(old_acl), &old_roles);
	int			new_count = aclmembers(new_is_null ? NULL : DatumGetAclP(new_acl), &new_roles);

	if (!old_is_null || !new_is_null)
	{
		CatalogTupleUpdate(catalog, &to->t_self,
						   heap_modify_tuple_by_cols(to, desc, 1, &column, &new_acl, &new_is_null));
		updateAclDependencies(RelationRelationId, RelationGetRelid(target), attnum,
							  target->rd_rel->relowner, old_count, old_roles, new_count, new_roles);
	}
	table_close(catalog, RowExclusiveLock);
}

void
copy_privileges(Oid source, Oid target)
{
	Relation	rel = table_open(target, NoLock);

	copy_acl(SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(source)),
			 SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(target)), Anum_pg_class_relacl, rel, 0);
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		const char *name = NameStr(TupleDescAttr(RelationGetDescr(rel), i)->attname);
		HeapTuple	from = SearchSysCacheCopyAttName(source, name);

		if (HeapTupleIsValid(from))
			copy_acl(from, SearchSysCacheCopyAttName(target, name),
					 Anum_pg_attribute_attacl, rel, i + 1);
	}
	table_close(rel, NoLock);
	CommandCounterIncrement();
}
