/*
 * Maps PostgreSQL's privileges on a foreign table to fields of the lake table.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_inherits.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/rls.h"
#include "utils/typcache.h"

#include "base/roaring/bitmap.h"
#include "base/roaring/bitmap_build.h"
#include "compute/transform.h"
#include "pg/config/option.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/privilege.h"
#include "pg/relation/replica.h"
#include "pg/util/audit.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/redaction.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "table/format.h"
#include "types/type.h"

/* Adds a table's direct parents to relids, unless it is being detached. */
static List *
add_parents(List *relids, Oid relid)
{
	SysScanDesc scan = system_scan(InheritsRelationId, InheritsRelidSeqnoIndexId,
								   Anum_pg_inherits_inhrelid, relid, NULL);
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
	{
		Form_pg_inherits form = (Form_pg_inherits) GETSTRUCT(tuple);

		if (!form->inhdetachpending)
			relids = list_append_unique_oid(relids, form->inhparent);
	}
	return relids;
}

/*
 * Returns the table and its ancestors, except those whose row-level security
 * applies to the role.
 */
static List *
unfiltered_tables(Oid relid, Oid role)
{
	List	   *family = list_make1_oid(relid);
	List	   *result = NIL;

	for (int i = 0; i < list_length(family); i++)
	{
		Oid			member = list_nth_oid(family, i);

		family = add_parents(family, member);
		if (check_enable_rls(member, role, true) != RLS_ENABLED)
			result = lappend_oid(result, member);
	}
	return result;
}

/* Does the role have SELECT on the named column in any of the tables? */
static bool
may_select_in_any(const List *relids, const char *column, Oid role)
{
	foreach_oid(relid, relids)
	{
		AttrNumber	attnum = get_attnum(relid, column);

		if (attnum != InvalidAttrNumber &&
			(pg_class_aclcheck(relid, role, ACL_SELECT) == ACLCHECK_OK ||
			 pg_attribute_aclcheck(relid, attnum, role,
								   ACL_SELECT) == ACLCHECK_OK))
			return true;
	}
	return false;
}

Oid
privilege_protected_source(Oid relid)
{
	Oid			source = replica_table.source(relid);

	return source == relid || check_enable_rls(source, InvalidOid, true) != RLS_NONE ?
		source : InvalidOid;
}

static bool
bypasses_policies(Oid role, void *relid)
{
	return privilege_is_owner(*(Oid *) relid, role) || has_bypassrls_privilege(role);
}

static bool
is_superuser_role(Oid role, void *unused)
{
	return superuser_arg(role);
}

bool
privilege_hides_rows(Oid relid, Oid role)
{
	Oid			source = privilege_protected_source(relid);

	/* A log has deleted rows of tables whose policies can cover their owner. */
	if (OidIsValid(source) && source == relid && replica_table.is_log(relid))
		return !superuser_arg(OidIsValid(role) ? role : GetUserId()) ||
			!identity_callers_satisfy(is_superuser_role, NULL);

	/*
	 * The owner of a schema or type must not lift the policies by dropping
	 * the source.  With FORCE, they also covered the owner's views and
	 * functions.
	 */
	if (OidIsValid(source) && source == relid)
		return !bypasses_policies(OidIsValid(role) ? role : GetUserId(), &relid) ||
			!identity_callers_satisfy(bypasses_policies, &relid);
	return check_enable_rls(source, role, true) == RLS_ENABLED;
}

void
privilege_check_rows(Oid relid, Oid role)
{
	Oid			source;

	if (!privilege_hides_rows(relid, role))
		return;
	source = privilege_protected_source(relid);
	if (replica_table.is_log(relid))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied for table %s", get_rel_name(relid)),
				errdetail("It holds the history of ordinary tables."),
				errhint("Their owner can read that with lake.transactions() and lake.changes()."));
	if (source == relid)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied for mirror %s", get_rel_name(relid)),
				errdetail("Its source is gone, and may have had row-level security."),
				errhint("Its owner can turn it into an ordinary lake table with lake.drop_mirror()."));
	ereport(ERROR,
			errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			errmsg("permission denied for mirror %s", get_rel_name(relid)),
			errdetail("Row-level security applies to its source \"%s\".", get_rel_name(source)),
			replica_table.has_own_rows(relid) ?
			errhint("Query the source instead.  It has the cold rows too once its owner calls lake.set_tiering() with transparent => true.  Only a role that bypasses its policies can change them.") :
			errhint("Query the source instead."));
}

bool
privilege_reads_column(Oid relid, AttrNumber attnum, Oid role)
{
	return (pg_class_aclcheck(relid, role, ACL_SELECT) == ACLCHECK_OK ||
			may_select_in_any(unfiltered_tables(relid, role),
							  get_attname(relid, attnum, false), role)) &&
		!privilege_hides_rows(relid, role);
}

static bool
may_select_all(Oid relid, Oid role)
{
	Relation	rel;
	List	   *tables;
	bool		result = true;

	if (pg_class_aclcheck(relid, role, ACL_SELECT) == ACLCHECK_OK)
		return true;
	tables = unfiltered_tables(relid, role);
	rel = table_open(relid, NoLock);
	for (int i = 0; result && i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(RelationGetDescr(rel), i);

		result = attribute->attisdropped ||
			may_select_in_any(tables, NameStr(attribute->attname), role);
	}
	table_close(rel, NoLock);
	return result;
}

bool
privilege_reads_table(Oid relid, Oid role)
{
	return may_select_all(relid, role) && !privilege_hides_rows(relid, role);
}

/* ---- fields ---- */

/*
 * Adds a field, and the nested fields that the declared type shows: a
 * composite type may leave some out, whereas jsonb shows all of them.
 */
static void
add_field(LakeBitmap *fields, const LakeField *field, Oid declared)
{
	const LakeType *type = field->type;
	Oid			element = get_base_element_type(declared);
	TupleDesc	desc;

	bitmap_add(fields, field->id);
	declared = getBaseType(OidIsValid(element) ? element : declared);
	if (type->kind == LAKE_LIST || !type_is_rowtype(declared))
	{
		for (int i = 0; i < type->field_count; i++)
			add_field(fields, &type->fields[i], declared);
		return;
	}
	desc = lookup_rowtype_tupdesc(declared, -1);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);
		const LakeField *member = attribute->attisdropped ? NULL :
			binding_find_member(type, NameStr(attribute->attname));

		if (member != NULL)
			add_field(fields, member, attribute->atttypid);
	}
	ReleaseTupleDesc(desc);
}

/*
 * Returns a scope that searches all schemas, because lake.at can read a
 * declared column even after the lake table has dropped it.
 */
static ColumnScope
widest_scope(const LakeRelation *relation)
{
	const LakeTable *table = relation->table;
	ColumnScope scope = {
		.table = table,
		.relation_name = relation->name,
		.ids = binding_id_state(table, relation->options->table_uuid),
		.declared = table->format->resolve(lake_arena_of(CurrentMemoryContext),
										   table, relation->store,
										   &relation->options->selector).schema,
		.read = relation->schema,
		.in_history = true,
	};

	return scope;
}

const LakeBitmap *
privilege_readable_fields(const LakeRelation *relation, Oid role)
{
	LakeBitmap *fields;
	ColumnScope scope;
	List	   *tables;
	Relation	rel;

	if (privilege_is_owner(relation->relid, role))
		return NULL;
	fields = bitmap_create(lake_arena_of(CurrentMemoryContext));
	scope = widest_scope(relation);
	tables = unfiltered_tables(relation->relid, role);
	rel = table_open(relation->relid, NoLock);
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(RelationGetDescr(rel), i);
		ColumnKey	key = {.attribute = NameStr(attribute->attname)};
		const LakeField *field;

		if (attribute->attisdropped || compat_is_virtual_generated(attribute) ||
			!may_select_in_any(tables, key.attribute, role))
			continue;
		options_get_column(relation->relid, attribute->attnum, &key.column_name,
						   &key.field_id);

		/* A replica's new column must not expose an old field of its name. */
		if (relation->is_replica && key.field_id < 0 && key.column_name == NULL)
			continue;
		field = binding_find_field(&scope, &key, true);
		if (field != NULL)
			add_field(fields, field, attribute->atttypid);
	}
	table_close(rel, NoLock);
	return fields;
}

bool
privilege_has_field(const LakeBitmap *readable, int32 field_id)
{
	return readable == NULL || field_id > LAKE_MAX_USER_FIELD_ID ||
		(field_id >= 0 && bitmap_contains(readable, field_id));
}

static bool
has_fields(const LakeBitmap *readable, const LakeField *fields, int count)
{
	for (int i = 0; i < count; i++)
	{
		if (fields[i].is_generated)
			continue;
		if (!privilege_has_field(readable, fields[i].id) ||
			!has_fields(readable, fields[i].type->fields, fields[i].type->field_count))
			return false;
	}
	return true;
}

bool
privilege_reads_fields(const LakeRelation *relation)
{
	const LakeSchema *schema = relation->table->schema;

	return privilege_reads_table(relation->relid, GetUserId()) &&
		has_fields(privilege_readable_fields(relation, GetUserId()), schema->fields,
				   schema->field_count);
}

void
privilege_check_comparison(const LakeRelation *relation)
{
	if (!privilege_reads_fields(relation))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied for foreign table %s", relation->name),
				errdetail("This operation compares rows, which requires the SELECT privilege on all columns of the lake table."));
	audit_access(relation->relid, ACL_SELECT);
}

static bool
has_sources(const LakeBitmap *readable, const LakePartitionSpec *spec)
{
	for (int i = 0; i < spec->field_count; i++)
	{
		if (!privilege_has_field(readable, spec->fields[i].source_id))
			return false;
	}
	return true;
}

bool
privilege_reads_partitions(const LakeRelation *relation, Oid role)
{
	int			count = relation->table->spec_count;
	const LakePartitionSpec *specs = relation->table->specs;
	const LakePartitionSpec *own = relation->snapshot == NULL ? NULL : relation->snapshot->spec;
	const LakeBitmap *readable;

	if (count == 1 && specs[0].field_count == 0 && (own == NULL || own->field_count == 0))
		return true;
	readable = privilege_readable_fields(relation, role);
	for (int i = 0; i < count; i++)
	{
		if (!has_sources(readable, &specs[i]))
			return false;
	}
	return own == NULL || has_sources(readable, own);
}

/* ---- errors ---- */

/* Can the role read all values that an error message might reveal? */
static bool
may_see_errors(Oid role, void *arg)
{
	const LakeRelation *relation = arg;

	return privilege_reads_table(relation->relid, role) &&
		privilege_reads_partitions(relation, role);
}

void
privilege_protect_errors(const LakeRelation *relation)
{
	if (redaction_is_active())
		return;
	if (!identity_callers_satisfy(may_see_errors, (void *) relation) ||
		(InLocalUserIdChange() && !may_see_errors(GetUserId(), (void *) relation)))
		redaction_start();
}
