/*
 * Creating and dropping the queue and the triggers of a mirror.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/nbtree.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "commands/trigger.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "tcop/tcopprot.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "pg/commands/column_field.h"
#include "pg/commands/ddl_definition.h"
#include "pg/functions/load/new_table.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_state.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/try.h"

/* The names of the triggers contain that of the queue, and must not be truncated. */
#define MAX_NAME_PREFIX 32

/*
 * Any table's owner can bring us here, so neither that role's choice of a tablespace nor an event
 * trigger's function may benefit.  Only event triggers that are enabled ALWAYS still fire.
 */
static SavedIdentity
become_superuser(void)
{
	SavedIdentity caller = identity_switch(BOOTSTRAP_SUPERUSERID);

	(void) set_config_option("default_tablespace", "", PGC_SUSET, PGC_S_SESSION, GUC_ACTION_SAVE,
							 true, 0, false);
	(void) set_config_option("session_replication_role", "replica", PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, 0, false);
	return caller;
}

/* Would a lookup by the type's own equality use the index, and is the type stored as a scalar? */
static bool
is_usable_key_column(Relation source, Relation index, int position)
{
	AttrNumber	attnum = index->rd_index->indkey.values[position];
	Form_pg_attribute column = TupleDescAttr(RelationGetDescr(source), attnum - 1);
	Oid			type = getBaseType(column->atttypid);

	/* Some servers claim that equal values of this type have equal images. */
	if (type == BPCHAROID && column->atttypmod < 0 && !index->rd_index->indimmediate)
		return false;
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

		/*
		 * A deferred constraint lets 1.00 be queued beside an unchanged 1.0,
		 * which a scan would then find in both the lake and the source.
		 */
		is_usable = is_usable && (form->indimmediate || _bt_allequalimage(index, false));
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
	ddl_run_following(psprintf("CREATE CONSTRAINT TRIGGER %s AFTER UPDATE OR DELETE ON %s FROM %s"
							   " FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_mirror_link()",
							   name, queue, ddl_quoted_name(relid)));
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
			ddl_run_following(psprintf("REVOKE ALL ON %s FROM %s", mirror_quoted_name(relid),
									   i < 0 ? "PUBLIC" :
									   quote_identifier(GetUserNameFromId(roles[i], false))));
	}
}

static List *
stored_columns(Oid source)
{
	List	   *names = mirror_columns(source);
	ListCell   *cell;

	foreach(cell, names)
	{
		HeapTuple	column = SearchSysCacheCopyAttName(source, strVal(lfirst(cell)));

		if (compat_is_virtual_generated((Form_pg_attribute) GETSTRUCT(column)))
			names = foreach_delete_current(names, cell);
	}
	return names;
}

/* Whoever can read every table can also read the partitions of a source without its policies. */
void
mirror_protect_queue(Oid source, Oid queue)
{
	Form_pg_class row = (Form_pg_class) GETSTRUCT(SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(source)));

	if (row->relkind == RELKIND_RELATION)
		mirror_alter(queue, psprintf("%s ROW LEVEL SECURITY, %s ROW LEVEL SECURITY",
									 row->relrowsecurity ? "ENABLE" : "DISABLE",
									 row->relforcerowsecurity ? "FORCE" : "NO FORCE"));
}

/*
 * The queue is kept out of the source's schema, where tools would take it for one of the
 * application's tables.  Only a superuser can create it in ours.
 */
void
mirror_create_queue(const char *name, Oid source, Oid target, const List *key)
{
	const char *queue = quote_qualified_identifier("lake", name);
	SavedIdentity caller = become_superuser();
	const char *columns = mirror_describe_columns(source, key != NIL ? key : stored_columns(source));

	ddl_run_following(psprintf("CREATE TABLE %s (" MIRROR_TIME_COLUMN " timestamptz%s%s) USING heap"
							   " WITH (autovacuum_vacuum_scale_factor = 0, vacuum_truncate = on)",
							   queue, columns[0] == '\0' ? "" : ", ", columns));
	revoke_all(get_relname_relid(name, get_namespace_oid("lake", false)));
	ddl_run_following(psprintf("ALTER TABLE %s OWNER TO %s", queue,
							   quote_identifier(GetUserNameFromId(relation_owner(source), false))));
	create_link(queue, key != NIL ? MIRROR_LINK_KEYS : MIRROR_LINK_ROWS, source);
	create_link(queue, MIRROR_LINK_TARGET, target);
	ddl_run_following(psprintf("CREATE TRIGGER keep_entries BEFORE TRUNCATE ON %s"
							   " EXECUTE FUNCTION lake.lakefdw_mirror_link()", queue));
	mirror_protect_queue(source, get_relname_relid(name, get_namespace_oid("lake", false)));

	/*
	 * A subscriber queues the source's rows itself, and must not add the
	 * publisher's entries.
	 */
	ddl_run_following(psprintf("CREATE TRIGGER discard_row BEFORE INSERT ON %s"
							   " FOR EACH ROW EXECUTE FUNCTION lake.lakefdw_discard_row()", queue));
	ddl_run_following(psprintf("ALTER TABLE %s ENABLE REPLICA TRIGGER discard_row", queue));
	identity_restore(&caller);
}

void
mirror_replace_queue(const Mirror *mirror, const List *key)
{
	SavedIdentity caller = become_superuser();

	ddl_run_following(psprintf("DROP TABLE %s", mirror_quoted_name(mirror->queue)));
	mirror_create_queue(mirror->name, mirror->source, mirror->target, key);
	identity_restore(&caller);
}

/* ---- columns ---- */

/* Whoever may drop a type or a schema can change the source, without owning these tables. */
void
mirror_alter(Oid relid, const char *action)
{
	SavedIdentity caller = become_superuser();

	ddl_run_following(psprintf("ALTER TABLE %s %s", ddl_quoted_name(relid), action));
	identity_restore(&caller);
}

static bool
is_bare_foreign_table(Oid relid)
{
	Relation	rel = table_open(relid, AccessExclusiveLock);
	bool		is_bare = rel->rd_rel->relkind == RELKIND_FOREIGN_TABLE && rel->rd_att->constr == NULL &&
		!rel->rd_rel->relhassubclass && RelationGetStatExtList(rel) == NIL;

	table_close(rel, NoLock);
	return is_bare;
}

/*
 * Runs ADD or ALTER ... TYPE with the OID of the type that the source's column has.  Another session
 * could give the type's name to a domain, whose default and constraints would then run as the
 * superuser.
 */
static void
alter_with_type(Oid relid, const char *action, Oid source, const char *name)
{
	const char *sql = psprintf("ALTER TABLE %s %s", ddl_quoted_name(relid), action);
	Node	   *statement = linitial_node(RawStmt, pg_parse_query(sql))->stmt;
	AlterTableCmd *command = linitial(castNode(AlterTableStmt, statement)->cmds);
	TypeName   *type = castNode(ColumnDef, command->def)->typeName;
	Oid			collation;

	get_atttypetypmodcoll(source, get_attnum(source, name), &type->typeOid, &type->typemod, &collation);
	type->typeOid = getBaseTypeAndTypmod(type->typeOid, &type->typemod);
	type->names = type->typmods = NIL;
	ddl_run_following_parsed(sql, statement);
}

/* A change of type runs the functions of any constraint, index or child that the owner has added. */
void
mirror_copy_column(Oid source, Oid relid, const char *name)
{
	bool		is_new = get_attnum(relid, name) == InvalidAttrNumber;
	SavedIdentity caller = is_new || is_bare_foreign_table(relid) ? become_superuser() :
		identity_switch(relation_owner(relid));
	List	   *names = list_make1(makeString(pstrdup(name)));
	const char *definition = mirror_describe_columns(source, names);
	const char *quoted = quote_identifier(name);

	if (is_new)
		alter_with_type(relid, psprintf("ADD %s", definition), source, name);
	else if (strcmp(definition, mirror_describe_columns(relid, names)) != 0)
		alter_with_type(relid, psprintf("ALTER %s TYPE%s", quoted, definition + strlen(quoted)),
						source, name);
	identity_restore(&caller);
}

/* ---- triggers ---- */

/* Returns pg_trigger.tgenabled, or 0 if the table has no such trigger. */
static char
trigger_state(Oid relid, const char *name)
{
	HeapTuple	row = ddl_catalog_row(TriggerRelationId, TriggerOidIndexId,
									  get_trigger_oid(relid, name, true), NULL);

	return row == NULL ? 0 : ((Form_pg_trigger) GETSTRUCT(row))->tgenabled;
}

static void
create_trigger(const Mirror *mirror, Oid relid, bool is_truncate)
{
	const char *name = mirror_trigger_name(mirror->name, is_truncate);
	char		state = trigger_state(relid, name);

	if (state == TRIGGER_FIRES_ALWAYS || (state == 0 && !is_truncate && relid != mirror->source))
		return;
	if (state == 0)
		ddl_run_following(psprintf("CREATE TRIGGER %s %s ON %s FOR EACH %s"
								   " EXECUTE FUNCTION lake.lakefdw_mirror_change(%s)",
								   quote_identifier(name),
								   is_truncate ? "BEFORE TRUNCATE" : "AFTER INSERT OR UPDATE OR DELETE",
								   ddl_quoted_name(relid), is_truncate ? "STATEMENT" : "ROW",
								   quote_literal_cstr(mirror->name)));
	/* Logical replication applies changes with session_replication_role set. */
	mirror_alter(relid, psprintf("ENABLE ALWAYS TRIGGER %s", quote_identifier(name)));
}

/* Partitions inherit only row triggers.  They can have other owners than the source. */
void
mirror_create_triggers(const Mirror *mirror, Oid relid)
{
	SavedIdentity caller = become_superuser();
	ListCell   *cell;

	foreach(cell, mirror_source_tables(relid, AccessShareLock))
	{
		create_trigger(mirror, lfirst_oid(cell), false);
		if (get_rel_relkind(lfirst_oid(cell)) == RELKIND_RELATION)
			create_trigger(mirror, lfirst_oid(cell), true);
	}
	identity_restore(&caller);
}

static void
drop_trigger(const Mirror *mirror, Oid relid, bool is_truncate)
{
	const char *name = mirror_trigger_name(mirror->name, is_truncate);

	if (trigger_state(relid, name) != 0)
		ddl_run_following(psprintf("DROP TRIGGER %s ON %s", quote_identifier(name),
								   ddl_quoted_name(relid)));
}

void
mirror_drop_triggers(const Mirror *mirror, Oid relid)
{
	SavedIdentity caller = become_superuser();
	List	   *tables = mirror_source_tables(relid, AccessExclusiveLock);
	ListCell   *cell;

	drop_trigger(mirror, relid, false);
	foreach(cell, tables)
		drop_trigger(mirror, lfirst_oid(cell), true);
	identity_restore(&caller);
}

/* ---- all objects ---- */

/* lake_try callback.  An ordinary foreign table cannot be read while a column has no field. */
static void
drop_new_columns(void *arg)
{
	Oid			target = ((const Mirror *) arg)->target;
	ListCell   *cell;

	foreach(cell, mirror_columns(target))
	{
		const char *name = strVal(lfirst(cell));

		if (GetForeignColumnOptions(target, get_attnum(target, name)) == NIL)
			mirror_alter(target, psprintf("DROP %s", quote_identifier(name)));
	}
}

void
mirror_set_option(Oid target, const char *name, const char *value)
{
	ddl_store_table_options(target, ddl_with_option(GetForeignTable(target)->options, name, value));
	CommandCounterIncrement();
}

void
mirror_drop_objects(const Mirror *mirror)
{
	static const char *const options[] = {"mirror", "tiering_column", "keep_local", "keep_lake"};
	SavedIdentity caller = become_superuser();

	if (OidIsValid(mirror->target))
		LockRelationOid(mirror->target, AccessExclusiveLock);
	if (OidIsValid(relation_owner(mirror->source)))
		mirror_drop_triggers(mirror, mirror->source);
	if (OidIsValid(mirror->queue))
		ddl_run_following(psprintf("DROP TABLE %s", mirror_quoted_name(mirror->queue)));

	/* Any role can give a foreign table the name of another's queue. */
	if (mirror_peek(mirror->name) == NULL)
		mirror_state_replace(mirror->name, NULL, NULL);
	if (mirror_has_target(mirror))
	{
		(void) lake_try(drop_new_columns, unconstify(Mirror *, mirror));
		for (int i = 0; i < lengthof(options); i++)
			mirror_set_option(mirror->target, options[i], NULL);
	}
	identity_restore(&caller);
	CommandCounterIncrement();
}
