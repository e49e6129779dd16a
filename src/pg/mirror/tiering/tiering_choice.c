/*
 * Telling the user what tiering changes for the application.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/table.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/mirror/tiering/tiering_choice.h"
#include "pg/util/compat.h"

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
