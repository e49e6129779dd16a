/*
 * The objects that make up a mirror, and the links between them.
 *
 * A definition in a table of ours would be missing from a schema-only dump, and would go
 * stale when a table is renamed.  So it consists of schema objects, which PostgreSQL maintains.
 *
 * 1. The source's triggers and the foreign table's option "mirror" name the queue.  Any role
 * can create such a trigger or option, so they prove nothing.
 *
 * 2. Two constraint triggers on the queue, which never fire, name the source and the foreign
 * table.  Only the queue's owner can create them, and it must own the other two tables.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/table.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_trigger.h"
#include "commands/trigger.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "rewrite/rewriteHandler.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "pg/config/option.h"
#include "pg/mirror/mirror.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

/* ---- links ---- */

Oid
mirror_link_function(void)
{
	return GetSysCacheOid3(PROCNAMEARGSNSP, Anum_pg_proc_oid, CStringGetDatum("lakefdw_mirror_link"),
						   PointerGetDatum(buildoidvector(NULL, 0)),
						   ObjectIdGetDatum(get_namespace_oid("lake", true)));
}

/* Takes note of a trigger on the queue, whose FROM clause names relid. */
static void
add_link(Mirror *mirror, const char *trigger, Oid relid)
{
	bool		is_keyed = strcmp(trigger, MIRROR_LINK_KEYS) == 0;

	if (is_keyed || strcmp(trigger, MIRROR_LINK_ROWS) == 0)
	{
		mirror->source = relid;
		mirror->has_key = is_keyed;
	}
	else if (strcmp(trigger, MIRROR_LINK_TARGET) == 0)
		mirror->target = relid;
}

static void
read_links(Mirror *mirror, const TriggerDesc *triggers)
{
	for (int i = 0; triggers != NULL && i < triggers->numtriggers; i++)
		add_link(mirror, triggers->triggers[i].tgname, triggers->triggers[i].tgconstrrelid);
}

Mirror *
mirror_peek(const char *name)
{
	Oid			relid = get_relname_relid(name, get_namespace_oid("lake", true));
	Mirror	   *mirror;
	Relation	rel;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;

	if (get_rel_relkind(relid) != RELKIND_RELATION)
		return NULL;
	mirror = palloc(sizeof *mirror);
	*mirror = (Mirror) {.name = pstrdup(name), .queue = relid, .owner = relation_owner(relid)};
	rel = table_open(TriggerRelationId, AccessShareLock);
	ScanKeyInit(&key, Anum_pg_trigger_tgrelid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(relid));
	scan = systable_beginscan(rel, TriggerRelidNameIndexId, true, NULL, 1, &key);
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_trigger link = (Form_pg_trigger) GETSTRUCT(tuple);

		add_link(mirror, NameStr(link->tgname), link->tgconstrrelid);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return mirror;
}

/* Locks only the queue, which is enough for a caller that has locked the source or the target. */
static Mirror *
read_mirror(const char *name)
{
	Oid			relid = get_relname_relid(name, get_namespace_oid("lake", true));
	Relation	queue = OidIsValid(relid) ? try_relation_open(relid, AccessShareLock) : NULL;
	Mirror	   *mirror = NULL;

	if (queue == NULL)
		return NULL;
	if (queue->rd_rel->relkind == RELKIND_RELATION)
	{
		mirror = palloc(sizeof *mirror);
		*mirror = (Mirror) {.name = pstrdup(name), .queue = relid, .owner = queue->rd_rel->relowner};
		read_links(mirror, queue->trigdesc);
	}
	relation_close(queue, NoLock);
	return mirror;
}

/* DDL locks the queue last, and would deadlock with a session that had begun with it. */
Mirror *
mirror_find(const char *name)
{
	const Mirror *mirror = mirror_peek(name);

	if (mirror != NULL && OidIsValid(mirror->target))
		LockRelationOid(mirror->target, AccessShareLock);
	return read_mirror(name);
}

const char *
mirror_option(Oid relid)
{
	return !is_lake_foreign_table(relid) ? NULL :
		options_find_local(GetForeignTable(relid)->options, "mirror");
}

Mirror *
mirror_get(Oid target)
{
	const char *name = mirror_option(target);
	Mirror	   *mirror = name == NULL ? NULL : mirror_peek(name);

	return mirror != NULL && mirror->target == target ? mirror : NULL;
}

bool
mirror_has_target(const Mirror *mirror)
{
	const char *option = mirror_option(mirror->target);

	return option != NULL && strcmp(option, mirror->name) == 0;
}

static _Noreturn void
throw_incomplete(const char *name, const char *detail)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("mirror \"%s\" is incomplete", name),
			errdetail_internal("%s", detail),
			errhint("Use lake.drop_mirror() to turn it into an ordinary lake table."));
}

void
mirror_check(const Mirror *mirror)
{
	const char *name = get_rel_name(mirror->target);

	if (!mirror_has_target(mirror))
		throw_incomplete(mirror->name, _("Its queue has no foreign table."));
	if (get_rel_relkind(mirror->source) != RELKIND_RELATION &&
		get_rel_relkind(mirror->source) != RELKIND_PARTITIONED_TABLE)
		throw_incomplete(name, _("It has no source."));
	if (relation_owner(mirror->source) != mirror->owner ||
		relation_owner(mirror->target) != mirror->owner)
		throw_incomplete(name, _("Its source, queue and foreign table have different owners."));
}

Mirror *
mirror_of_target(Oid relid, const char *name)
{
	Mirror	   *mirror = read_mirror(name);

	if (mirror == NULL || mirror->target != relid)
		throw_incomplete(get_rel_name(relid), _("It has no queue."));
	if (OidIsValid(mirror->source))
		LockRelationOid(mirror->source, AccessShareLock);
	mirror_check(mirror);
	return mirror;
}

List *
mirrors_of_source(Relation rel)
{
	const TriggerDesc *triggers = rel->trigdesc;
	List	   *names = NIL;
	List	   *mirrors = NIL;
	ListCell   *cell;

	/* Taking a lock can rebuild the descriptor. */
	for (int i = 0; triggers != NULL && i < triggers->numtriggers; i++)
	{
		const Trigger *trigger = &triggers->triggers[i];

		if (trigger->tgnargs == 1 && TRIGGER_FOR_ROW(trigger->tgtype) &&
			strcmp(trigger->tgname, mirror_trigger_name(trigger->tgargs[0], false)) == 0)
			names = lappend(names, pstrdup(trigger->tgargs[0]));
	}
	foreach(cell, names)
	{
		Mirror	   *mirror = read_mirror(lfirst(cell));

		if (mirror != NULL &&
			(mirror->source == RelationGetRelid(rel) ||
			 (rel->rd_rel->relispartition &&
			  list_member_oid(get_partition_ancestors(RelationGetRelid(rel)), mirror->source))))
			mirrors = lappend(mirrors, mirror);
	}
	return mirrors;
}

/*
 * Returns the OIDs of the triggers that depend on an object, but stops at limit.  The snapshot
 * may be NULL.
 */
static List *
dependent_triggers(Oid class_id, Oid object_id, Snapshot snapshot, int limit)
{
	Relation	rel = table_open(DependRelationId, AccessShareLock);
	List	   *triggers = NIL;
	ScanKeyData keys[2];
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&keys[0], Anum_pg_depend_refclassid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(class_id));
	ScanKeyInit(&keys[1], Anum_pg_depend_refobjid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(object_id));
	scan = systable_beginscan(rel, DependReferenceIndexId, true, snapshot, lengthof(keys), keys);
	while (list_length(triggers) < limit && (tuple = systable_getnext(scan)) != NULL)
	{
		Form_pg_depend dependency = (Form_pg_depend) GETSTRUCT(tuple);

		if (dependency->classid == TriggerRelationId)
			triggers = lappend_oid(triggers, dependency->objid);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return triggers;
}

/* Returns the name of the queue that a trigger is on, or NULL unless the trigger is a link. */
static char *
queue_of_link(Oid trigger)
{
	Relation	rel = table_open(TriggerRelationId, AccessShareLock);
	HeapTuple	tuple = get_catalog_object_by_oid(rel, Anum_pg_trigger_oid, trigger);
	Form_pg_trigger link = HeapTupleIsValid(tuple) ? (Form_pg_trigger) GETSTRUCT(tuple) : NULL;

	table_close(rel, AccessShareLock);
	return link != NULL && link->tgfoid == mirror_link_function() &&
		get_rel_namespace(link->tgrelid) == get_namespace_oid("lake", true) ?
		get_rel_name(link->tgrelid) : NULL;
}

bool
mirrors_exist(Snapshot snapshot)
{
	return dependent_triggers(ProcedureRelationId, mirror_link_function(), snapshot, 1) != NIL;
}

Mirror *
mirror_of_source(Oid relid)
{
	ListCell   *cell;

	foreach(cell, dependent_triggers(RelationRelationId, relid, NULL, INT_MAX))
	{
		const char *name = queue_of_link(lfirst_oid(cell));
		Mirror	   *mirror = name == NULL ? NULL : mirror_peek(name);

		if (mirror != NULL && mirror->source == relid)
			return mirror;
	}
	return NULL;
}

static int
compare_names(const ListCell *a, const ListCell *b)
{
	return strcmp(lfirst(a), lfirst(b));
}

List *
mirror_names(void)
{
	List	   *names = NIL;
	const char *previous = "";
	ListCell   *cell;

	foreach(cell, dependent_triggers(ProcedureRelationId, mirror_link_function(), NULL, INT_MAX))
	{
		char	   *name = queue_of_link(lfirst_oid(cell));

		if (name != NULL)
			names = lappend(names, name);
	}
	list_sort(names, compare_names);
	foreach(cell, names)
	{
		if (strcmp(lfirst(cell), previous) == 0)
			names = foreach_delete_current(names, cell);
		else
			previous = lfirst(cell);
	}
	return names;
}

char *
mirror_trigger_name(const char *name, bool is_truncate)
{
	return psprintf(is_truncate ? "lakefdw_%s_truncate" : "lakefdw_%s", name);
}

bool
mirror_is_tracking(const Mirror *mirror)
{
	Relation	source = table_open(mirror->source, NoLock);
	const char *name = mirror_trigger_name(mirror->name, false);
	bool		result = false;

	for (int i = 0; source->trigdesc != NULL && i < source->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &source->trigdesc->triggers[i];

		result |= strcmp(trigger->tgname, name) == 0 && trigger->tgenabled == TRIGGER_FIRES_ALWAYS;
	}
	table_close(source, NoLock);
	return result;
}

/* ---- generated SQL ---- */

List *
mirror_columns(Oid relid)
{
	Relation	rel = table_open(relid, AccessShareLock);
	List	   *names = NIL;

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), i);

		if (!column->attisdropped && strcmp(NameStr(column->attname), MIRROR_TIME_COLUMN) != 0)
			names = lappend(names, makeString(pstrdup(NameStr(column->attname))));
	}
	table_close(rel, NoLock);
	return names;
}

char *
mirror_quoted_name(Oid relid)
{
	return quote_qualified_identifier(get_namespace_name(get_rel_namespace(relid)),
									  get_rel_name(relid));
}

char *
mirror_column_list_sql(const List *columns)
{
	StringInfo	sql = makeStringInfo();
	ListCell   *cell;

	foreach(cell, columns)
		appendStringInfo(sql, "%s%s", sql->len > 0 ? ", " : "", quote_identifier(strVal(lfirst(cell))));
	return sql->data;
}

/* The operators are qualified, because those of an extension's type are not in pg_catalog. */
char *
mirror_same_key_sql(const Mirror *mirror, const char *left, const char *right)
{
	StringInfo	sql = makeStringInfo();
	ListCell   *cell;

	foreach(cell, mirror_columns(mirror->queue))
	{
		const char *name = strVal(lfirst(cell));
		const char *a = quote_qualified_identifier(left, name);
		const char *b = quote_qualified_identifier(right, name);
		Oid			type = get_atttype(mirror->queue, get_attnum(mirror->queue, name));
		HeapTuple	column = SearchSysCacheCopyAttName(mirror->source, name);

		appendStringInfoString(sql, sql->len > 0 ? " AND (" : "(");
		generate_operator_clause(sql, a, type, lookup_type_cache(type, TYPECACHE_EQ_OPR)->eq_opr,
								 b, type);
		if (HeapTupleIsValid(column) && !((Form_pg_attribute) GETSTRUCT(column))->attnotnull)
			appendStringInfo(sql, " OR %s IS NULL AND %s IS NULL", a, b);
		appendStringInfoChar(sql, ')');
	}
	return sql->data;
}

char *
mirror_source_rows_sql(const Mirror *mirror, const List *columns)
{
	return psprintf("SELECT %s FROM %s s", mirror_column_list_sql(columns),
					mirror_quoted_name(mirror->source));
}

/* A trigger does not see the values of virtual columns, so the queue lacks those. */
static char *
queued_values_sql(const Mirror *mirror, const List *columns)
{
	Relation	source = table_open(mirror->source, NoLock);
	StringInfo	sql = makeStringInfo();
	ListCell   *cell;

	foreach(cell, columns)
	{
		const char *name = strVal(lfirst(cell));
		AttrNumber	attnum = get_attnum(mirror->source, name);

		appendStringInfoString(sql, sql->len > 0 ? ", " : "");
		if (attnum > 0 &&
			compat_is_virtual_generated(TupleDescAttr(RelationGetDescr(source), attnum - 1)))
			appendStringInfo(sql, "%s AS ",
							 deparse_expression(build_column_default(source, attnum),
												deparse_context_for("s", mirror->source), true, true));
		appendStringInfoString(sql, quote_identifier(name));
	}
	table_close(source, NoLock);
	return sql->data;
}

/*
 * The statistics of a queue are never right, and a join that was planned for one row could take
 * quadratic time.  OFFSET forces one index lookup for each key, in the order of the keys.
 */
char *
mirror_queued_rows_sql(const Mirror *mirror, const List *columns)
{
	const char *queue = mirror_quoted_name(mirror->queue);
	const char *key = mirror_column_list_sql(mirror_columns(mirror->queue));

	if (!mirror->has_key)
		return psprintf("SELECT %s FROM ONLY %s s", queued_values_sql(mirror, columns), queue);
	return psprintf("SELECT s.* FROM (SELECT DISTINCT %s FROM ONLY %s ORDER BY %s) q,"
					" LATERAL (%s WHERE %s OFFSET 0) s",
					key, queue, key, mirror_source_rows_sql(mirror, columns),
					mirror_same_key_sql(mirror, "s", "q"));
}
