/*
 * Reading table definitions from the system catalogs, and storing options.
 *
 * The definition before a command is read with a snapshot whose command id is
 * set back.  That covers every way in which a command can reach a table,
 * without interpreting parse trees or keeping state between event triggers.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_description.h"
#include "catalog/pg_foreign_table.h"
#include "commands/defrem.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/ddl/table/ddl_definition.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/trusted_constraint.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

const char *ddl_following_command = NULL;
Oid			ddl_detached_table;

EventTriggerData *
ddl_event_data(FunctionCallInfo fcinfo)
{
	if (!CALLED_AS_EVENT_TRIGGER(fcinfo))
		ereport(ERROR,
				errcode(ERRCODE_E_R_I_E_EVENT_TRIGGER_PROTOCOL_VIOLATED),
				errmsg("function \"%s\" was not called by an event trigger",
					   get_func_name(fcinfo->flinfo->fn_oid)));
	return (EventTriggerData *) fcinfo->context;
}

Datum
ddl_event_handle(FunctionCallInfo fcinfo, void (*handler) (void *trigger))
{
	bool		was_forbidden = identity_forbids_user_code();

	(void) identity_forbid_user_code(was_forbidden || !identity_callers_have(GetUserId()));
	handler(ddl_event_data(fcinfo));
	(void) identity_forbid_user_code(was_forbidden);
	PG_RETURN_NULL();
}

List *
ddl_row_options(int cache_id, HeapTuple tuple, AttrNumber attnum)
{
	bool		is_null;
	Datum		array = SysCacheGetAttr(cache_id, tuple, attnum, &is_null);

	return is_null ? NIL : untransformRelOptions(array);
}

List *
ddl_table_options(Oid relid, Snapshot snapshot)
{
	HeapTuple	tuple = system_row(ForeignTableRelationId, ForeignTableRelidIndexId, relid,
								   snapshot);

	return tuple == NULL ? NIL :
		ddl_row_options(FOREIGNTABLEREL, tuple, Anum_pg_foreign_table_ftoptions);
}

/*
 * Returns a column's default or generation expression, without the cast to the
 * column's type, which ALTER COLUMN TYPE replaces.
 */
static Node *
read_expression(Oid relid, AttrNumber attnum, Snapshot snapshot)
{
	Relation	catalog = table_open(AttrDefaultRelationId, AccessShareLock);
	Node	   *expression = NULL;
	ScanKeyData keys[2];
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&keys[0], Anum_pg_attrdef_adrelid, BTEqualStrategyNumber,
				F_OIDEQ, ObjectIdGetDatum(relid));
	ScanKeyInit(&keys[1], Anum_pg_attrdef_adnum, BTEqualStrategyNumber,
				F_INT2EQ, Int16GetDatum(attnum));
	scan = systable_beginscan(catalog, AttrDefaultIndexId, true, snapshot, 2,
							  keys);
	tuple = systable_getnext(scan);
	if (HeapTupleIsValid(tuple))
	{
		bool		is_null;
		Datum		tree = heap_getattr(tuple, Anum_pg_attrdef_adbin,
										RelationGetDescr(catalog), &is_null);

		expression = stringToNode(TextDatumGetCString(tree));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return strip_implicit_coercions(expression);
}

/* Reads a relation's constraints and first count columns, as visible to snapshot. */
static void
read_columns(TableDefinition *definition, Oid relid, int count, Snapshot snapshot)
{
	SysScanDesc scan = system_scan(AttributeRelationId, AttributeRelidNumIndexId,
								   Anum_pg_attribute_attrelid, relid, snapshot);
	ColumnDefinition *columns = palloc0_array(ColumnDefinition, count);
	Bitmapset  *unvalidated = NULL;
	HeapTuple	tuple;

	definition->columns = columns;
	definition->constraints = trusted_constraints(relid, snapshot, &unvalidated);
	while ((tuple = system_next(scan)) != NULL)
	{
		Form_pg_attribute attribute = (Form_pg_attribute) GETSTRUCT(tuple);
		ColumnDefinition *column;

		if (attribute->attnum <= 0 || attribute->attnum > count || attribute->attisdropped)
			continue;
		column = &columns[attribute->attnum - 1];
		column->key.attribute = pstrdup(NameStr(attribute->attname));
		column->type_oid = attribute->atttypid;
		column->typmod = attribute->atttypmod;
		column->collation = attribute->attcollation;
		if (compat_is_virtual_generated(attribute))
		{
			column->virtual_value = read_expression(relid, attribute->attnum, snapshot);
			continue;
		}
		column->is_stored = true;
		column->options = ddl_row_options(ATTNUM, tuple, Anum_pg_attribute_attfdwoptions);
		column->not_null = attribute->attnotnull && !bms_is_member(attribute->attnum, unvalidated);
		if (attribute->attgenerated == ATTRIBUTE_GENERATED_STORED)
			column->generation = read_expression(relid, attribute->attnum,
												 snapshot);
		else if (attribute->atthasdef)
			column->default_value = read_expression(relid, attribute->attnum,
													snapshot);
	}
}

/* Sets the comments of a relation and of its first count columns. */
static void
read_comments(TableDefinition *definition, Oid relid, int count, Snapshot snapshot)
{
	SysScanDesc scan = system_scan(DescriptionRelationId, DescriptionObjIndexId,
								   Anum_pg_description_objoid, relid, snapshot);
	HeapTuple	tuple;

	while ((tuple = system_next(scan)) != NULL)
	{
		int			attnum = ((Form_pg_description) GETSTRUCT(tuple))->objsubid;
		bool		is_null;
		Datum		comment = heap_getattr(tuple, Anum_pg_description_description,
										   RelationGetDescr(scan->heap_rel), &is_null);

		if (((Form_pg_description) GETSTRUCT(tuple))->classoid != RelationRelationId)
			continue;
		if (attnum == 0)
			definition->comment = TextDatumGetCString(comment);
		else if (attnum > 0 && attnum <= count)
			definition->columns[attnum - 1].comment = TextDatumGetCString(comment);
	}
}

TableChange *
ddl_read_change(Oid relid, CommandId start)
{
	TableChange *change = palloc0(sizeof *change);
	HeapTuple	tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	Form_pg_class form;
	Snapshot	snapshot;

	change->relid = relid;
	change->start = start;
	if (!HeapTupleIsValid(tuple))
		return change;
	form = (Form_pg_class) GETSTRUCT(tuple);
	change->column_count = form->relnatts;
	change->name = psprintf("%s.%s", get_namespace_name(form->relnamespace),
							NameStr(form->relname));
	ReleaseSysCache(tuple);

	/* The snapshot is a private copy, so its command id may be changed. */
	PushCopiedSnapshot(GetLatestSnapshot());
	snapshot = GetActiveSnapshot();
	change->after.options = ddl_table_options(relid, snapshot);
	read_columns(&change->after, relid, change->column_count, snapshot);
	read_comments(&change->after, relid, change->column_count, snapshot);
	snapshot->curcid = start;
	change->before.options = ddl_table_options(relid, snapshot);
	read_columns(&change->before, relid, change->column_count, snapshot);
	read_comments(&change->before, relid, change->column_count, snapshot);
	PopActiveSnapshot();
	return change;
}

/* Has the command given a relation a new parent, or a new child? */
static bool
has_new_relative(Oid relid, bool is_parent, CommandId start)
{
	List	   *(*relatives) (Oid, Snapshot) = is_parent ? relation_parents : relation_children;
	int			added;

	PushCopiedSnapshot(GetLatestSnapshot());
	added = list_length(relatives(relid, GetActiveSnapshot()));
	GetActiveSnapshot()->curcid = start;
	added -= list_length(relatives(relid, GetActiveSnapshot()));
	PopActiveSnapshot();
	return added > 0;
}

List *
ddl_new_bound(Relation rel, CommandId start)
{
	Oid			child = RelationGetRelid(rel);
	List	   *ancestors = rel->rd_rel->relispartition ? get_partition_ancestors(child) : NIL;

	foreach_oid(parent, ancestors)
	{
		if (has_new_relative(child, true, start))
			return trusted_bound(rel, TRUSTED_BOUND);
		if (get_default_partition_oid(parent) == child && has_new_relative(parent, false, start))
		{
			/*
			 * PostgreSQL does not reset the cached constraints below the
			 * default partition.
			 */
			CacheInvalidateRelcache(rel);
			for (int i = 0; i < foreach_current_index(parent); i++)
				CacheInvalidateRelcacheByRelid(list_nth_oid(ancestors, i));
			CommandCounterIncrement();
			return trusted_bound(rel, TRUSTED_DEFAULT_BOUND);
		}
		child = parent;
	}
	return NIL;
}

bool
ddl_changes_row_type(const TableChange *change)
{
	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *before = &change->before.columns[i];
		const ColumnDefinition *after = &change->after.columns[i];

		if (before->is_stored != after->is_stored || ddl_retypes_column(change, i) ||
			(after->is_stored &&
			 strcmp(before->key.attribute, after->key.attribute) != 0))
			return true;
	}
	return false;
}

TableChange *
ddl_read_statement(Oid relid, const Node *statement, CommandId start)
{
	TableChange *change = ddl_read_change(relid, start);
	const AlterTableStmt *alter = (const AlterTableStmt *) statement;

	if (!IsA(statement, AlterTableStmt))
		return change;
	foreach_ptr(const AlterTableCmd, command, alter->cmds)
	{
		AttrNumber	attnum = compat_is_set_expression(command) ?
			get_attnum(relid, command->name) : 0;

		if (attnum > 0 &&
			(alter->relation->inh || RangeVarGetRelid(alter->relation, NoLock, true) == relid))
			change->before.columns[attnum - 1].generation =
				change->before.columns[attnum - 1].virtual_value = NULL;
	}
	return change;
}

bool
ddl_may_reuse_name(const TableChange *change)
{
	bool		has_dropped = false;

	for (int i = 0; i < change->column_count; i++)
	{
		const char *old_name = change->before.columns[i].key.attribute;
		const char *name = change->after.columns[i].key.attribute;

		if (name == NULL)
			has_dropped = true;
		else if (old_name == NULL ? has_dropped : strcmp(old_name, name) != 0)
			return true;
	}
	return false;
}

bool
ddl_retypes_any_column(const TableChange *change)
{
	for (int i = 0; i < change->column_count; i++)
	{
		if (ddl_retypes_column(change, i))
			return true;
	}
	return false;
}

bool
ddl_retypes_column(const TableChange *change, int index)
{
	const ColumnDefinition *before = &change->before.columns[index];
	const ColumnDefinition *after = &change->after.columns[index];

	return before->is_stored && after->is_stored &&
		(before->type_oid != after->type_oid || before->typmod != after->typmod ||
		 after->using_clause != NULL);
}

bool
ddl_changes_annotations(const TableChange *change)
{
	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *before = &change->before.columns[i];
		const ColumnDefinition *after = &change->after.columns[i];

		if (!equal(before->default_value, after->default_value) ||
			!equal(before->generation, after->generation) ||
			!strings_equal(before->comment, after->comment))
			return true;
	}
	return !strings_equal(change->before.comment, change->after.comment);
}

const ColumnDefinition *
ddl_newly_generated(const TableChange *change)
{
	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *after = &change->after.columns[i];

		if (after->generation != NULL &&
			!equal(change->before.columns[i].generation, after->generation))
			return after;
	}
	return NULL;
}

bool
ddl_changes_definition(const TableChange *change)
{
	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *before = &change->before.columns[i];
		const ColumnDefinition *after = &change->after.columns[i];

		if (before->not_null != after->not_null ||
			!equal(before->options, after->options))
			return true;
	}
	return ddl_changes_row_type(change) ||
		!equal(change->before.options, change->after.options);
}

const char *
ddl_get_option(List *options, const char *name)
{
	ListCell   *cell;

	foreach(cell, options)
	{
		if (strcmp(lfirst_node(DefElem, cell)->defname, name) == 0)
			return defGetString(lfirst(cell));
	}
	return NULL;
}

bool
ddl_sets_option(List *before, List *after, const char *name)
{
	const char *old_value = ddl_get_option(before, name);
	const char *value = ddl_get_option(after, name);

	return value != NULL && (old_value == NULL || strcmp(old_value, value) != 0);
}

List *
ddl_with_option(List *options, const char *name, const char *value)
{
	List	   *result = NIL;
	List	   *pending = value == NULL ? NIL :
		list_make1(makeDefElem(pstrdup(name),
						   (Node *) makeString(pstrdup(value)), -1));
	ListCell   *cell;

	foreach(cell, options)
	{
		if (strcmp(lfirst_node(DefElem, cell)->defname, name) != 0)
			result = lappend(result, lfirst(cell));
		else
		{
			result = list_concat(result, pending);
			pending = NIL;
		}
	}
	return list_concat(result, pending);
}

/* Updates the options column of a catalog tuple, if they have changed, in the current command. */
static void
store_options(Oid relid, Oid catalog_oid, int cache_id, HeapTuple tuple, int attnum, List *options)
{
	Relation	catalog = table_open(catalog_oid, RowExclusiveLock);

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for foreign table %u", relid);
	if (!equal(ddl_row_options(cache_id, tuple, attnum), options))
	{
		Datum		array = transformGenericOptions(catalog_oid, (Datum) 0,
													options, InvalidOid);
		bool		is_null = options == NIL;

		tuple = heap_modify_tuple_by_cols(tuple, RelationGetDescr(catalog), 1,
										  &attnum, &array, &is_null);
		CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
		CacheInvalidateRelcacheByRelid(relid);
	}
	table_close(catalog, RowExclusiveLock);
}

void
ddl_store_table_options(Oid relid, List *options)
{
	LakeTableOptions before;
	LakeTableOptions after;

	/* A managed table stays so when we rename it or learn its UUID. */
	options_parse_identity(GetForeignTable(relid)->options, &before);
	options_parse_identity(options, &after);
	before.relid = after.relid = relid;
	if (managed_is_recorded(&before) && !managed_is_recorded(&after))
	{
		if (!strings_equal(before.table_uuid, after.table_uuid))
			managed_check_uuid(relid, &after, after.table_uuid);
		managed_record(relid, &after);
	}
	store_options(relid, ForeignTableRelationId, FOREIGNTABLEREL,
				  SearchSysCacheCopy1(FOREIGNTABLEREL, ObjectIdGetDatum(relid)),
				  Anum_pg_foreign_table_ftoptions, options);
	CommandCounterIncrement();
}

void
ddl_update_column_options(Oid relid, AttrNumber attnum, List *options)
{
	store_options(relid, AttributeRelationId, ATTNUM,
				  SearchSysCacheCopyAttNum(relid, attnum),
				  Anum_pg_attribute_attfdwoptions, options);
}

void
ddl_store_column_options(Oid relid, AttrNumber attnum, List *options)
{
	ddl_update_column_options(relid, attnum, options);
	CommandCounterIncrement();
}

/* Runs a command that follows another change, and that nothing must follow in turn. */
static void
ddl_run_following(const char *sql)
{
	const char *outer = ddl_following_command;

	PG_TRY();
	{
		ddl_following_command = sql;
		ddl_run(sql);
	}
	PG_FINALLY();
	{
		ddl_following_command = outer;
	}
	PG_END_TRY();
}

void
ddl_follow_lake(Oid relid, bool only, const char *action)
{
	/* Only this command tag may rewrite a heap child. */
	ddl_run_following(psprintf("ALTER TABLE %s%s %s", only ? "ONLY " : "",
							   ddl_quoted_name(relid), action));
}

void
ddl_follow_drop(Oid relid)
{
	ddl_run_following(psprintf("DROP FOREIGN TABLE %s RESTRICT", ddl_quoted_name(relid)));
}

bool
ddl_is_following_lake(void)
{
	return ddl_following_command != NULL;
}

void
ddl_push_snapshot(void)
{
	CommandCounterIncrement();
	PushCopiedSnapshot(GetActiveSnapshot());
	UpdateActiveSnapshotCommandId();
}
