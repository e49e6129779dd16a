/*
 * Creating, altering and dropping the queue and the foreign table of a mirror.
 *
 * A queue is a member of the extension, so that only a superuser can touch it and pg_dump skips it.
 * The server would let only that role alter it too, so we replace it instead.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/heap.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_am.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "catalog/toasting.h"
#include "commands/comment.h"
#include "commands/defrem.h"
#include "commands/event_trigger.h"
#include "commands/extension.h"
#include "commands/tablecmds.h"
#include "mb/pg_wchar.h"
#include "parser/parse_coerce.h"
#include "storage/lmgr.h"
#include "tcop/utility.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/datum/text_form.h"
#include "pg/ddl/table/column_field.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/functions/load/new_table.h"
#include "pg/mirror/history_setup.h"
#include "pg/mirror/mirror_objects.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/lake_objects.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

/* The names of the triggers contain that of the queue, and must not be truncated. */
#define MAX_NAME_PREFIX 32

Oid
mirror_unusable_key(const Mirror *mirror, bool only_if_new)
{
	Relation	rel = table_open(mirror->source, AccessShareLock);
	Oid			found = InvalidOid;

	foreach_oid(oid, RelationGetIndexList(rel))
	{
		HeapTuple	index = system_cached_row(INDEXRELID, oid);
		Form_pg_index form = (Form_pg_index) GETSTRUCT(index);
		bool		is_key = form->indisvalid && (form->indisprimary || form->indisreplident);
		TransactionId writer = HeapTupleHeaderGetXmin(index->t_data);

		if (is_key && (!only_if_new || TransactionIdIsCurrentTransactionId(writer)))
			found = oid;
	}
	table_close(rel, NoLock);
	return mirror_choose_key(mirror) == NIL ? found : InvalidOid;
}

void
mirror_check_tiering_key(const Mirror *mirror, bool only_if_new)
{
	Oid			index = mirror->tiering_column == NULL ?
		InvalidOid : mirror_unusable_key(mirror, only_if_new);

	if (OidIsValid(index))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot tier table \"%s\" with key \"%s\"",
					   get_rel_name(mirror->source), get_rel_name(index)),
				errdetail("Cold rows cannot be found by this key, so a new row could duplicate one."),
				errhint("Use a key that is not deferrable, on scalar columns with their default ordering."));
}

bool
mirror_has_key(const Mirror *mirror, const List *key)
{
	List	   *columns = mirror->has_key ? mirror_columns(mirror->queue) : NIL;

	return mirror->has_key == (key != NIL) && list_difference(key, columns) == NIL &&
		list_difference(columns, key) == NIL;
}

/*
 * Describes each column with its base type.  The source enforces a domain's constraints, and its
 * older rows need not satisfy them.
 */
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
	Oid			schema = get_namespace_oid(PRIVATE_SCHEMA, false);

	prefix[pg_mbcliplen(prefix, strlen(prefix), MAX_NAME_PREFIX)] = '\0';
	for (int i = 0;; i++)
	{
		char	   *name = makeObjectName(prefix, NULL, i == 0 ? "queue" : psprintf("queue%d", i));

		/* A detached mirror has no queue, but keeps its name. */
		if (!OidIsValid(get_relname_relid(name, schema)) && !mirror_name_is_used(name))
			return name;
	}
}

ColumnDef *
mirror_define_column(Oid source, const char *name)
{
	Oid			type;
	int32		typmod;
	Oid			collation;
	ColumnDef  *column;
	int			dimensions = 0;

	if (get_attnum(source, name) <= 0)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_COLUMN),
				errmsg("column \"%s\" of relation \"%s\" does not exist",
					   name, get_rel_name(source)));
	get_atttypetypmodcoll(source, get_attnum(source, name), &type, &typmod, &collation);
	type = getBaseTypeAndTypmod(type, &typmod);
	column = makeColumnDef(name, type, typmod, collation);
	if (type_is_array(type))
		dimensions = Max(column_declared_dimensions(source, name), 1);
	for (int i = 0; i < dimensions; i++)
		column->typeName->arrayBounds = lappend(column->typeName->arrayBounds, makeInteger(-1));
	return column;
}

/* Sets one column in a copy of a row of a system catalog, and stores the row. */
static void
update_catalog(Oid relid, HeapTuple row, int attnum, Datum value)
{
	Relation	catalog = table_open(relid, RowExclusiveLock);
	bool		is_null = false;

	CatalogTupleUpdate(catalog, &row->t_self,
					   heap_modify_tuple_by_cols(row, RelationGetDescr(catalog), 1, &attnum,
												 &value, &is_null));
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
}

/* ---- the queue ---- */

/*
 * Returns the columns of a queue without a key: those of the source that the foreign table has too,
 * except for virtual generated ones.
 */
static List *
stored_columns(const Mirror *mirror)
{
	List	   *names = list_intersection(mirror_columns(mirror->source),
										  mirror_columns(mirror->target));
	ListCell   *cell;

	foreach(cell, names)
	{
		HeapTuple	column = SearchSysCacheCopyAttName(mirror->source, strVal(lfirst(cell)));

		if (compat_is_virtual_generated((Form_pg_attribute) GETSTRUCT(column)))
			names = foreach_delete_current(names, cell);
	}
	return names;
}

/*
 * Returns the descriptor of a queue for these columns of the source.  A column whose type is not
 * built in is packed into a bytea.
 */
static TupleDesc
describe_queue(Oid source, const List *columns)
{
	TupleDesc	desc = CreateTemplateTupleDesc(list_length(columns) + 1);

	TupleDescInitEntry(desc, 1, MIRROR_TIME_COLUMN, TIMESTAMPTZOID, -1, 0);
	for (AttrNumber attnum = 2; attnum <= desc->natts; attnum++)
	{
		const ColumnDef *column = mirror_define_column(source,
													   strVal(list_nth(columns, attnum - 2)));

		if (column->typeName->typeOid >= FirstGenbkiObjectId)
			column = makeColumnDef(column->colname, BYTEAOID, -1, InvalidOid);
		TupleDescInitEntry(desc, attnum, column->colname, column->typeName->typeOid,
						   column->typeName->typemod, 0);
		TupleDescInitEntryCollation(desc, attnum, column->collOid);
	}
	TupleDescFinalize(desc);
	return desc;
}

/* Creates a queue in the private schema, as a member of the extension, and returns its OID. */
static Oid
create_queue_table(TupleDesc desc, const char *name)
{
	Oid			schema = get_namespace_oid(PRIVATE_SCHEMA, false);
	Datum		options[] = {
		CStringGetTextDatum("autovacuum_vacuum_scale_factor=0"),
		CStringGetTextDatum("vacuum_truncate=on")
	};
	ObjectAddress extension = {ExtensionRelationId, get_extension_oid("lakefdw", false)};
	Oid			relid;

	relid = heap_create_with_catalog(name, schema, InvalidOid, InvalidOid, InvalidOid, InvalidOid,
									 relation_owner(get_relname_relid("mirrors", schema)),
									 HEAP_TABLE_AM_OID, desc, NIL, RELKIND_RELATION,
									 RELPERSISTENCE_PERMANENT, false, false, ONCOMMIT_NOOP,
									 PointerGetDatum(construct_array(options,
																	 lengthof(options), TEXTOID,
																	 -1, false, TYPALIGN_INT)),
									 false, false, true, InvalidOid, NULL);
	CommandCounterIncrement();
	NewRelationCreateToastTable(relid, 0);
	if (!creating_extension)
		recordDependencyOn(&(ObjectAddress) {RelationRelationId, relid}, &extension,
						   DEPENDENCY_EXTENSION);

	/*
	 * Enable row-level security, or pg_read_all_data would see what the
	 * source's policies hide.
	 */
	update_catalog(RelationRelationId, SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(relid)),
				   Anum_pg_class_relrowsecurity, BoolGetDatum(true));

	/* Disable statistics, which would describe entries that are long gone. */
	for (AttrNumber attnum = 2; attnum <= desc->natts; attnum++)
		update_catalog(AttributeRelationId, SearchSysCacheCopyAttNum(relid, attnum),
					   Anum_pg_attribute_attstattarget, Int16GetDatum(0));
	mirror_seal_queue(relid);
	return relid;
}

/*
 * Records the type of each packed column of a new queue, in a comment and as a dependency.
 * Dropping the type with CASCADE must drop the packed column, as it does that of the source.
 */
static void
record_packed_types(const Mirror *mirror)
{
	foreach_ptr(const String, name, mirror_columns(mirror->queue))
	{
		AttrNumber	attnum = get_attnum(mirror->queue, name->sval);
		Oid			type = mirror_column_type(mirror->source, name->sval);

		if (type == get_atttype(mirror->queue, attnum))
			continue;
		CreateComments(mirror->queue, RelationRelationId, attnum,
					   psprintf(MIRROR_PACKED_COMMENT, type));
		recordDependencyOn(&(ObjectAddress) {RelationRelationId, mirror->queue, attnum},
						   &(ObjectAddress) {TypeRelationId, type}, DEPENDENCY_NORMAL);
	}
	CommandCounterIncrement();
}

static void
throw_damaged_queue(const Mirror *mirror)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("queue of mirror \"%s\" has been altered or dropped",
				   get_rel_name(mirror->target)),
			errhint("Use lake.abandon_mirror() to turn the mirror into an ordinary lake table."));
}

/*
 * Copies the entries of an old queue to the mirror's new one, and casts their values to its types.
 * A column that the old queue lacks is null.
 */
static void
copy_entries(Mirror *mirror, Oid old)
{
	List	   *columns = mirror_columns(mirror->queue);
	StringInfo	sql = makeStringInfo();
	QueryScope	scope = {0};
	ListCell   *cell;

	if (get_rel_relkind(old) != RELKIND_RELATION || find_inheritance_children(old, NoLock) != NIL)
		throw_damaged_queue(mirror);
	foreach(cell, columns)
	{
		const char *name = strVal(lfirst(cell));
		Oid			from = mirror_column_type(old, name);
		Oid			to = mirror_column_type(mirror->queue, name);
		Node	   *value;

		if (OidIsValid(from))
			value = coerce_to_target_type(NULL, internal_column("q", name, from), from, to, -1,
										  COERCION_IMPLICIT, COERCE_IMPLICIT_CAST, -1);
		else
			value = (Node *) makeNullConst(to, -1, InvalidOid);

		if (value == NULL)
			throw_damaged_queue(mirror);
		appendStringInfo(sql, "%s%s AS %s", sql->len > 0 ? ", " : "",
						 internal_expression(&scope, value), quote_identifier(name));
	}
	PushActiveSnapshot(GetLatestSnapshot());
	(void) mirror_run_query(mirror,
							internal_select(&scope, psprintf("SELECT %s FROM %s q", sql->data,
															 mirror_table_sql(&scope, old)),
											mirror_column_types(mirror->queue, columns)),
							mirror_queue_receive, mirror);
	PopActiveSnapshot();
}

/*
 * Drops a queue, if it exists.  The drop cascades, because a member of pg_read_all_data could
 * otherwise block it with a view on the queue.
 */
static void
drop_queue(Oid relid)
{
	if (relation_exists(relid))
		performDeletion(&(ObjectAddress) {RelationRelationId, relid}, DROP_CASCADE,
						PERFORM_DELETION_INTERNAL | PERFORM_DELETION_QUIETLY |
						PERFORM_DELETION_SKIP_EXTENSIONS);
}

/*
 * Creates the new queue under a provisional name, drops the old one, and renames the new one.  The
 * queue keeps the mirror's name if possible, since subscribers to all tables match it by name.
 */
void
mirror_create_queue(Mirror *mirror, const List *key, bool keeps_entries)
{
	Oid			schema = get_namespace_oid(PRIVATE_SCHEMA, false);
	Oid			old = mirror->queue;
	TieringState tiering = mirror_state_read(mirror->target, NULL).tiering;
	TupleDesc	desc;
	const char *provisional_name;

	if (OidIsValid(old))
		LockRelationOid(old, AccessExclusiveLock);

	/*
	 * Make older snapshots fail, as after the DROP of a partition.  They need
	 * the old queue's entries to find the cold rows.
	 */
	tiering.drops++;
	if (mirror_has_cold_rows(mirror) && (mirror->has_key || !keeps_entries))
		mirror_state_set_tiering(mirror->target, &tiering);
	mirror_require_columns(mirror, key);
	mirror->has_key = key != NIL;
	provisional_name = ChooseRelationName(mirror->name, NULL, "new", schema, false);
	desc = describe_queue(mirror->source, mirror->has_key ? key : stored_columns(mirror));
	mirror->queue = create_queue_table(desc, provisional_name);
	record_packed_types(mirror);
	if (keeps_entries)
		copy_entries(mirror, old);
	drop_queue(old);

	/*
	 * Use only a name of the usual form.  A label can be forged, and must not
	 * take the name of a future table of ours.
	 */
	if (strstr(mirror->name, "_queue") != NULL &&
		!OidIsValid(get_relname_relid(mirror->name, schema)))
		RenameRelationInternal(mirror->queue, mirror->name, true, false);
	mirror_store(mirror);
}

/* ---- the foreign table ---- */

/*
 * Runs one subcommand of ALTER TABLE on the foreign table, as the mirror's owner.  Whoever may drop
 * a type can change the source without owning it, and a change of type can run functions that the
 * owner has attached to the foreign table.
 */
static void
alter_target(const Mirror *mirror, AlterTableCmd command)
{
	AlterTableStmt *statement = makeNode(AlterTableStmt);
	AlterTableUtilityContext context = {
		.pstmt = makeNode(PlannedStmt), .queryString = "", .relid = mirror->target
	};
	SavedIdentity caller;
	bool		has_events;

	LockRelationOid(mirror->target, AccessExclusiveLock);
	caller = mirror_become_owner(mirror);
	statement->relation = makeRangeVar(NULL, get_rel_name(mirror->target), -1);
	statement->cmds = list_make1(&command);
	statement->objtype = OBJECT_TABLE;
	has_events = EventTriggerBeginCompleteQuery();
	PG_TRY();
	{
		EventTriggerInhibitCommandCollection();
		AlterTable(statement, AccessExclusiveLock, &context);
	}
	PG_FINALLY();
	{
		if (has_events)
			EventTriggerEndCompleteQuery();
	}
	PG_END_TRY();
	identity_restore(&caller);
	CommandCounterIncrement();
}

void
mirror_copy_column(const Mirror *mirror, const char *name)
{
	ColumnDef  *column = mirror_define_column(mirror->source, name);
	AlterTableCmd command = {
		.type = T_AlterTableCmd,
		.subtype = AT_AlterColumnType,
		.name = column->colname,
		.def = (Node *) column
	};

	if (get_attnum(mirror->target, name) == InvalidAttrNumber)
		command.subtype = AT_AddColumn;
	else if (equal(column, mirror_define_column(mirror->target, name)))
		return;

	/*
	 * Reject a type that refreshes would reject, since a tiered mirror cannot
	 * omit the column.
	 */
	if (mirror->tiering_column != NULL)
		text_form_check_ranges(mirror_column_type(mirror->source, name));
	alter_target(mirror, command);
}

void
mirror_drop_column(const Mirror *mirror, const char *name, DropBehavior behavior)
{
	ObjectAddress queued = {RelationRelationId, mirror->queue, get_attnum(mirror->queue, name)};
	AlterTableCmd command = {
		.type = T_AlterTableCmd,
		.subtype = AT_DropColumn,
		.name = pstrdup(name),
		.behavior = behavior
	};

	/*
	 * Drop the queue's column now.  The same command may add a column of this
	 * name, which must not get the queued values.
	 */
	if (queued.objectSubId > 0)
		performDeletion(&queued, DROP_CASCADE,
						PERFORM_DELETION_INTERNAL | PERFORM_DELETION_QUIETLY);
	alter_target(mirror, command);
}

/*
 * Renames the column by updating pg_attribute, because the server's function would look the table
 * up by its name.
 */
void
mirror_rename_column(const Mirror *mirror, const char *from, const char *to)
{
	ListCell   *cell;

	foreach(cell, lappend_oid(find_all_inheritors(mirror->target, NoLock, NULL), mirror->queue))
	{
		HeapTuple	column;

		LockRelationOid(lfirst_oid(cell), AccessExclusiveLock);
		if (lfirst_oid(cell) != mirror->queue)
			privilege_check_owner(lfirst_oid(cell));
		column = SearchSysCacheCopyAttName(lfirst_oid(cell), from);
		if (column != NULL && ((Form_pg_attribute) GETSTRUCT(column))->attinhcount > 1)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_TABLE_DEFINITION),
					errmsg("cannot rename inherited column \"%s\"", from));
		if (column != NULL)
			update_catalog(AttributeRelationId, column, Anum_pg_attribute_attname,
						   DirectFunctionCall1(namein, CStringGetDatum(to)));
	}
}

/* ---- all objects ---- */

/*
 * lake_try callback: drops the columns of the Mirror arg that no refresh has given a field yet.  An
 * ordinary foreign table cannot be read while it has such a column.
 */
static void
drop_new_columns(void *arg)
{
	const Mirror *mirror = arg;
	ListCell   *cell;

	foreach(cell, mirror_columns(mirror->target))
	{
		const char *name = strVal(lfirst(cell));
		List	   *options = GetForeignColumnOptions(mirror->target,
													  get_attnum(mirror->target, name));

		if (options == NIL || options_find(options, "missing_value") != NULL)
			mirror_drop_column(mirror, name, DROP_RESTRICT);
	}
}

/*
 * Gives each column without a binding a field id that does not exist.  A view can have kept
 * drop_new_columns() from dropping the column, which must not be matched by name with another
 * column's field.
 */
static void
unbind_new_columns(Oid target)
{
	foreach_ptr(const String, name, mirror_columns(target))
	{
		AttrNumber	attnum = get_attnum(target, name->sval);
		List	   *options = GetForeignColumnOptions(target, attnum);

		if (options_find(options, "field_id") == NULL &&
			options_find(options, "column_name") == NULL)
			ddl_store_column_options(target, attnum,
									 ddl_with_option(options, "field_id",
													 psprintf("%d",
															  LAKE_MAX_USER_FIELD_ID - attnum)));
	}
}

void
mirror_warn_detached(const Mirror *mirror, const char *reason)
{
	ereport(WARNING,
			errmsg("mirror \"%s\" is detached from its source", get_rel_name(mirror->target)),
			errdetail_internal("%s", reason),
			mirror_attach_hint(mirror->target));
}

void
mirror_detach(Mirror *mirror, const char *reason)
{
	mirror_check_not_nested();
	mirror_lock_definition(mirror);
	history_detach(mirror);
	drop_queue(mirror->queue);
	if (relation_exists(mirror->source))
		CacheInvalidateRelcacheByRelid(mirror->source);

	/*
	 * Forget the boundary of a dump that has not been checked, since it may
	 * be too low.
	 */
	if (mirror->phase == MIRROR_RESTORED)
		mirror_state_replace(mirror->target, NULL, NULL);
	mirror->phase = MIRROR_DETACHED;
	mirror->source = mirror->queue = InvalidOid;
	mirror_store(mirror);
	mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	CommandCounterIncrement();
	if (reason != NULL)
		mirror_warn_detached(mirror, reason);
}

/* Does the target's column have the base type, modifier and collation of the source's? */
static bool
columns_match(Oid target, Oid source, const char *name)
{
	const ColumnDef *copy;
	const ColumnDef *original;

	if (get_atttype(target, get_attnum(target, name)) != mirror_column_type(source, name))
		return false;
	copy = mirror_define_column(target, name);
	original = mirror_define_column(source, name);
	return copy->typeName->typemod == original->typeName->typemod &&
		copy->collOid == original->collOid;
}

const char *
mirror_find_difference(Oid target, Oid source, bool is_tiered)
{
	static const char *const options[] = {"format", "primary_key", "snapshot", "as_of", "ref"};
	Relation	rel = table_open(target, NoLock);
	bool		has_constraints = rel->rd_att->constr != NULL;

	table_close(rel, NoLock);
	if (relation_owner(target) != relation_owner(source))
		return _("The tables have different owners.");

	/* The rows that a scan takes from the source are not checked. */
	if (has_constraints || has_superclass(target))
		return _("A mirror cannot have constraints, defaults or parents.");
	for (int i = 0; i < lengthof(options); i++)
	{
		if (options_find(GetForeignTable(target)->options, options[i]) != NULL)
			return psprintf(_("A mirror cannot have the option \"%s\"."), options[i]);
	}

	/*
	 * Compare the source's columns if tiered, and else only the mirror's; see
	 * own_columns.c.  With another type modifier, a refresh could round the
	 * values.
	 */
	foreach_ptr(const String, column, mirror_columns(is_tiered ? source : target))
	{
		if (!columns_match(target, source, column->sval))
			return psprintf(_("Column \"%s\" differs between the tables."), column->sval);
	}
	return NULL;
}

void
mirror_drop_objects(Oid target)
{
	Mirror	   *mirror;

	mirror_check_not_nested();
	LockRelationOid(target, AccessExclusiveLock);
	if ((mirror = mirror_get(target)) == NULL)
		return;
	if (relation_exists(mirror->source))
		mirror_drop_triggers(mirror, mirror_source_tables(mirror->source, AccessExclusiveLock));
	history_end(mirror);
	drop_queue(mirror->queue);
	mirror_state_replace(target, NULL, NULL);
	(void) lake_try(drop_new_columns, mirror);
	unbind_new_columns(target);
	mirror_store(&(Mirror) {.target = target, .source = mirror->source, .phase = MIRROR_ENDED});
}
