/*
 * Listing and revoking the privileges on a relation, its columns and its owned sequences.
 *
 * The system catalogs are updated directly, because REVOKE affects only the current user's grants.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/grants.h"
#include "pg/util/lake_objects.h"
#include "pg/util/system_scan.h"

/* An access control list that is not null */
typedef struct StoredAcl
{
	Oid			relid;
	AttrNumber	attnum;			/* 0 for the whole relation */
	HeapTuple	row;			/* of pg_class or pg_attribute */
	int			column;			/* the position of the list in that row */
	Acl		   *acl;
} StoredAcl;

static List *
stored_acls(Oid relid)
{
	List	   *result = NIL;

	foreach_oid(part, lcons_oid(relid, getOwnedSequences(relid)))
	{
		HeapTuple	table = system_cached_row(RELOID, part);

		for (int i = FirstLowInvalidHeapAttributeNumber + 1;
			 i <= ((Form_pg_class) GETSTRUCT(table))->relnatts; i++)
		{
			HeapTuple	row = i == 0 ? table : SearchSysCacheCopyAttNum(part, i);
			int			column = i == 0 ? Anum_pg_class_relacl : Anum_pg_attribute_attacl;
			bool		is_null = true;
			Datum		acl = row == NULL ? 0 :
				SysCacheGetAttr(i == 0 ? RELOID : ATTNUM, row, column, &is_null);

			if (is_null)
				continue;
			result = lappend(result, palloc(sizeof(StoredAcl)));
			*(StoredAcl *) llast(result) = (StoredAcl) {part, i, row, column, DatumGetAclP(acl)};
		}
	}
	return result;
}

static void
describe_grant(StringInfo out, const StoredAcl *stored, const AclItem *item, bool is_grantable)
{
	/* Indexed by the bits of AclMode */
	static const char *const names[] = {
		"INSERT", "SELECT", "UPDATE", "DELETE", "TRUNCATE", "REFERENCES", "TRIGGER",
		[8] = "USAGE",
		[14] = "MAINTAIN"
	};
	const char *separator = out->len > 0 ? "; " : "";
	AclMode		grantable = ACLITEM_GET_GOPTIONS(*item);
	AclMode		privileges = is_grantable ? grantable : ACLITEM_GET_PRIVS(*item) & ~grantable;

	if (privileges == 0)
		return;
	for (int i = 0; i < lengthof(names); i++)
	{
		if (names[i] == NULL || (privileges & (1 << i)) == 0)
			continue;
		appendStringInfo(out, "%s%s", separator, names[i]);
		if (stored->attnum != 0)
			appendStringInfo(out, " (%s)",
							 quote_identifier(get_attname(stored->relid, stored->attnum, false)));
		separator = ", ";
	}
	appendStringInfo(out, " ON %s TO %s", ddl_quoted_name(stored->relid),
					 item->ai_grantee == ACL_ID_PUBLIC ? "PUBLIC" :
					 quote_identifier(GetUserNameFromId(item->ai_grantee, false)));
	if (is_grantable)
		appendStringInfoString(out, " WITH GRANT OPTION");
}

char *
relation_describe_grants(Oid relid)
{
	StringInfo	out = makeStringInfo();

	foreach_ptr(StoredAcl, stored, stored_acls(relid))
	{
		for (int i = 0; i < ACL_NUM(stored->acl); i++)
		{
			if (ACL_DAT(stored->acl)[i].ai_grantee != relation_owner(stored->relid))
			{
				describe_grant(out, stored, &ACL_DAT(stored->acl)[i], false);
				describe_grant(out, stored, &ACL_DAT(stored->acl)[i], true);
			}
		}
	}
	return out->len > 0 ? out->data : NULL;
}

void
relation_revoke_all(Oid relid)
{
	CommandCounterIncrement();
	foreach_ptr(StoredAcl, stored, stored_acls(relid))
	{
		Relation	catalog = table_open(stored->row->t_tableOid, RowExclusiveLock);
		Datum		value = 0;
		bool		is_null = true;
		Oid		   *roles;
		int			count = aclmembers(stored->acl, &roles);

		CatalogTupleUpdate(catalog, &stored->row->t_self,
						   heap_modify_tuple_by_cols(stored->row, RelationGetDescr(catalog), 1,
													 &stored->column, &value, &is_null));
		updateAclDependencies(RelationRelationId, stored->relid, stored->attnum,
							  relation_owner(stored->relid), count, roles, 0, NULL);
		table_close(catalog, RowExclusiveLock);
	}
	CommandCounterIncrement();
}
