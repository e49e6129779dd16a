/*
 * Creating and dropping the queue and the triggers of a mirror.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_inherits.h"
#include "commands/defrem.h"
#include "commands/trigger.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "pg/commands/column_field.h"
#include "pg/functions/load/new_table.h"
#include "pg/functions/mirror/mirror_objects.h"
#include "pg/mirror/mirror_state.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"

/* The names of the triggers contain that of the queue, and must not be truncated. */
#define MAX_NAME_PREFIX 32

/* Would a lookup by the type's own equality use the index, and is the type stored as a scalar? */
static bool
is_usable_key_column(Relation source, Relation index, int position)
{
	AttrNumber	attnum = index->rd_index->indkey.values[position];
	Form_pg_attribute column = TupleDescAttr(RelationGetDescr(source), attnum - 1);
	Oid			type = getBaseType(column->atttypid);

	return !type_is_array(type) && !type_is_rowtype(type) &&
		index->rd_indcollation[position] == column->attcollation &&
		index->rd_opfamily[position] == lookup_type_cache(type, TYPECACHE_BTREE_OPFAMILY)->btree_opf;
}

List *
mirror_choose_key(Oid source)
{
	Relation	rel = table_open(source, NoLock);
	List	   *key = NIL;
	ListCell   *cell;

	foreach(cell, RelationGetIndexList(rel))
	{
		Relation	index = index_open(lfirst_oid(cell), AccessShareLock);
		Form_pg_index form = index->rd_index;
		bool		is_usable = form->indisvalid &&
			(form->indisprimary || (form->indisreplident && key == NIL));
		List	   *names = NIL;

		for (int i = 0; is_usable && i < form->indnkeyatts; i++)
		{
			is_usable = is_usable_key_column(rel, index, i);
			names = lappend(names, makeString(get_attname(source, form->indkey.values[i], false)));
		}
		if (is_usable)
			key = names;
		index_close(index, AccessShareLock);
	}
	table_close(rel, NoLock);
	return key;
}

/* The source enforces a domain's constraints, and its older rows need not satisfy them. */
char *
mirror_describe_columns(Oid source, const List *columns)
{
	StringInfo	definitions = makeStringInfo();
	ListCell   *cell;

	foreach(cell, columns)
	{
		const char *name = strVal(lfirst(cell));
		Form_pg_attribute column =
			(Form_pg_attribute) GETSTRUCT(SearchSysCacheCopyAttName(source, name));

		column->atttypid = getBaseTypeAndTypmod(column->atttypid, &column->atttypmod);
		new_table_add_column(definitions, column, column_declared_dimensions(source, name));
	}
	return definitions->data;
}

char *
mirror_choose_name(Oid source)
{
	char	   *prefix = get_rel_name(source);

	prefix[pg_mbcliplen(prefix, strlen(prefix), MAX_NAME_PREFIX)] = '\0';
	return ChooseRelationName(prefix, NULL, "queue", get_namespace_oid("lake", false), false);
}

static void
create_link(const char *queue, const char *name, Oid relid)
{
	new_table_execute(psprintf("CREATE CONSTRAINT TRIGGER %s AFTER UPDATE OR DELETE ON %s FROM %s"
							   " FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_mirror_link()",
							   name, queue, mirror_quoted_name(relid)));
}

/* Default privileges would show the source's keys or rows to other roles. */
static void
revoke_all(Oid relid)
{
	bool		is_null;
	Datum		acl = SysCacheGetAttr(RELOID, SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(relid)),
									  Anum_pg_class_relacl, &is_null);
	Oid		   *roles;
	int			count = aclmembers(is_null ? NULL : DatumGetAclP(acl), &roles);

	for (int i = -1; !is_null && i < count; i++)
	{
		if (i < 0 || roles[i] != relation_owner(relid))
			new_table_execute(psprintf("REVOKE ALL ON %s FROM %s", mirror_quoted_name(relid),
									   i < 0 ? "PUBLIC" :
									   quote_identifier(GetUserNameFromId(roles[i], false))));
	}
}

/*
 * The queue is kept out of the source's schema, where tools would take it for one of the
 * application's tables.  Only a superuser can create it in ours.
 */
void
mirror_create_queue(const char *name, Oid source, Oid target, const List *key)
{
	const char *queue = quote_qualified_identifier("lake", name);
	const char *columns = mirror_describe_columns(source, key != NIL ? key : mirror_columns(source));
	SavedIdentity caller = identity_switch(BOOTSTRAP_SUPERUSERID);

	new_table_execute(psprintf("CREATE TABLE %s (" MIRROR_TIME_COLUMN " timestamptz, %s) USING heap"
							   " WITH (autovacuum_vacuum_scale_factor = 0, vacuum_truncate = on)",
							   queue, columns));
	revoke_all(get_relname_relid(name, get_namespace_oid("lake", false)));
	new_table_execute(psprintf("ALTER TABLE %s OWNER TO %s", queue,
							   quote_identifier(GetUserNameFromId(relation_owner(source), false))));
	create_link(queue, key != NIL ? MIRROR_LINK_KEYS : MIRROR_LINK_ROWS, source);
	create_link(queue, MIRROR_LINK_TARGET, target);
	identity_restore(&caller);
}

static void
create_trigger(const Mirror *mirror, Oid relid, bool is_truncate)
{
	const char *name = mirror_trigger_name(mirror->name, is_truncate);
	const char *table = mirror_quoted_name(relid);

	if (!OidIsValid(get_trigger_oid(relid, name, true)))
		new_table_execute(psprintf("CREATE TRIGGER %s %s ON %s FOR EACH %s"
								   " EXECUTE FUNCTION lake.lakefdw_mirror_change(%s)",
								   quote_identifier(name),
								   is_truncate ? "BEFORE TRUNCATE" : "AFTER INSERT OR UPDATE OR DELETE",
								   table, is_truncate ? "STATEMENT" : "ROW",
								   quote_literal_cstr(mirror->name)));
	/* Logical replication applies changes with session_replication_role set. */
	new_table_execute(psprintf("ALTER TABLE %s ENABLE ALWAYS TRIGGER %s", table,
							   quote_identifier(name)));
}

/* Returns the source and its partitions, which are locked. */
static List *
source_tables(const Mirror *mirror, LOCKMODE mode)
{
	return get_rel_relkind(mirror->source) != RELKIND_PARTITIONED_TABLE ?
		list_make1_oid(mirror->source) : find_all_inheritors(mirror->source, mode, NULL);
}

/* Partitions inherit only row triggers.  They can have other owners than the source. */
void
mirror_create_triggers(const Mirror *mirror)
{
	SavedIdentity caller = identity_switch(BOOTSTRAP_SUPERUSERID);
	ListCell   *cell;

	create_trigger(mirror, mirror->source, false);
	foreach(cell, source_tables(mirror, ShareRowExclusiveLock))
	{
		if (get_rel_relkind(lfirst_oid(cell)) == RELKIND_RELATION)
			create_trigger(mirror, lfirst_oid(cell), true);
	}
	identity_restore(&caller);
}

static void
drop_trigger(const Mirror *mirror, Oid relid, bool is_truncate)
{
	const char *name = mirror_trigger_name(mirror->name, is_truncate);

	if (OidIsValid(get_trigger_oid(relid, name, true)))
		new_table_execute(psprintf("DROP TRIGGER %s ON %s", quote_identifier(name),
								   mirror_quoted_name(relid)));
}

void
mirror_drop_objects(const Mirror *mirror)
{
	SavedIdentity caller = identity_switch(BOOTSTRAP_SUPERUSERID);
	ListCell   *cell;

	if (OidIsValid(mirror->source))
	{
		drop_trigger(mirror, mirror->source, false);
		foreach(cell, source_tables(mirror, AccessExclusiveLock))
			drop_trigger(mirror, lfirst_oid(cell), true);
	}
	if (OidIsValid(mirror->queue))
	{
		new_table_execute(psprintf("DROP TABLE %s", mirror_quoted_name(mirror->queue)));
		mirror_state_replace(mirror->name, NULL, NULL);
	}
	identity_restore(&caller);
	if (OidIsValid(mirror->target))
		new_table_execute(psprintf("ALTER TABLE %s OPTIONS (DROP mirror)",
								   mirror_quoted_name(mirror->target)));
}
