/*
 * Keeping the grants on one foreign table within those on another.
 *
 * A description only limits what default privileges give.  It never grants anything, because a
 * privilege may have been revoked from all tables while its own did not exist.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/json_writer.h"
#include "base/text.h"
#include "pg/util/ddl_command.h"
#include "pg/util/grant_limit.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

#define DESCRIPTION_VERSION 1

typedef struct NamedPrivilege
{
	AclMode		mode;
	const char *name;
} NamedPrivilege;

/* The privileges that give access to rows.  A description stores their modes. */
static const NamedPrivilege privileges[] = {
	{ACL_SELECT, "SELECT"}, {ACL_INSERT, "INSERT"}, {ACL_UPDATE, "UPDATE"}, {ACL_DELETE, "DELETE"},
	{ACL_TRUNCATE, "TRUNCATE"}, {ACL_REFERENCES, "REFERENCES"}, {ACL_TRIGGER, "TRIGGER"}
};

static const Acl *
table_acl(Oid relid)
{
	bool		is_null;
	Datum		acl = SysCacheGetAttr(RELOID, system_cached_row(RELOID, relid),
									  Anum_pg_class_relacl, &is_null);

	return is_null ? acldefault(OBJECT_TABLE, relation_owner(relid)) : DatumGetAclP(acl);
}

/* No role can have the name "public". */
static const char *
grantee_name(Oid grantee)
{
	return grantee == ACL_ID_PUBLIC ? "public" : GetUserNameFromId(grantee, false);
}

const char *
grant_limit_describe(Oid relid)
{
	const Acl  *acl = table_acl(relid);
	LakeJson   *root = json_new_object(lake_current_arena());
	LakeJson   *grants;

	json_add_int(root, "version", DESCRIPTION_VERSION);
	grants = json_add_array(root, "grants");
	for (int i = 0; i < ACL_NUM(acl); i++)
	{
		LakeJson   *grant = json_push_object(grants);

		json_add_string(grant, "role", name_to_lake(grantee_name(ACL_DAT(acl)[i].ai_grantee)));
		json_add_int(grant, "privileges", (int64) ACLITEM_GET_PRIVS(ACL_DAT(acl)[i]));
	}
	return json_to_cstring(lake_current_arena(), root);
}

/* Returns what the grants of a description give to a role by its name, or to PUBLIC. */
static AclMode
described_privileges(LakeJson *grants, const char *role)
{
	AclMode		mode = ACL_NO_RIGHTS;

	for (size_t i = 0; i < json_array_count(grants, "grants"); i++)
	{
		LakeJson   *grant = json_array_at(grants, i);
		const char *grantee = json_get_string(grant, "role");

		if (strcmp(grantee, name_to_lake(role)) == 0 || strcmp(grantee, "public") == 0)
			mode |= (AclMode) json_get_int64(grant, "privileges");
	}
	return mode;
}

bool
grant_limit_apply(Oid relid, const char *description)
{
	LakeJson   *root = json_parse(lake_current_arena(), text_as_bytes(description), "grants");
	const Acl  *acl = table_acl(relid);
	bool		has_revoked = false;

	if (json_get_int32(root, "version") != DESCRIPTION_VERSION)
		elog(ERROR, "description of grants has an unknown version");
	for (int i = 0; i < ACL_NUM(acl); i++)
	{
		const AclItem *item = &ACL_DAT(acl)[i];
		const char *role = grantee_name(item->ai_grantee);
		AclMode		excess = ACLITEM_GET_PRIVS(*item) &
			~described_privileges(json_get(root, "grants"), role);

		for (size_t j = 0; j < lengthof(privileges); j++)
		{
			if (item->ai_grantee == relation_owner(relid) || (excess & privileges[j].mode) == 0)
				continue;
			ddl_run(psprintf("REVOKE %s ON %s FROM %s", privileges[j].name, ddl_quoted_name(relid),
							 quote_identifier(role)));
			has_revoked = true;
		}
	}
	return has_revoked;
}

static bool
covers_acl(Oid wider, const Acl *acl)
{
	for (int i = 0; i < ACL_NUM(acl); i++)
	{
		const AclItem *item = &ACL_DAT(acl)[i];
		AclMode		mode = ACLITEM_GET_PRIVS(*item);
		bool		is_missing = false;

		if (pg_class_aclcheck_ext(wider, item->ai_grantee, mode, &is_missing) != ACLCHECK_OK ||
			pg_class_aclmask(wider, item->ai_grantee, mode, ACLMASK_ALL) != mode)
			return false;
	}
	return true;
}

bool
grant_limit_covers(Oid wider, Oid relid)
{
	Form_pg_class table = (Form_pg_class) GETSTRUCT(system_cached_row(RELOID, relid));

	for (AttrNumber attnum = 1; attnum <= table->relnatts; attnum++)
	{
		HeapTuple	column = SearchSysCacheCopyAttNum(relid, attnum);
		bool		is_null = true;
		Datum		acl = column == NULL ? 0 :
			SysCacheGetAttr(ATTNUM, column, Anum_pg_attribute_attacl, &is_null);

		if (!is_null && !covers_acl(wider, DatumGetAclP(acl)))
			return false;
	}
	return covers_acl(wider, table_acl(relid));
}
