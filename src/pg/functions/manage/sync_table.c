/*
 * lake.sync_table(), which alters a foreign table to follow changes that were
 * made to the schema of its lake table.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/heap.h"
#include "catalog/objectaddress.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "parser/parse_coerce.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/csv_json/text_format.h"
#include "pg/datum/typemap.h"
#include "pg/ddl/ddl_directories.h"
#include "pg/ddl/ddl_seen.h"
#include "pg/ddl/import.h"
#include "pg/ddl/table/ddl_bind.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/manage/sync_table.h"
#include "pg/functions/manage/type_drift.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/replica.h"
#include "pg/relation/seen_check.h"
#include "pg/relation/seen_columns.h"
#include "pg/transaction/lock.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_sync_table);

typedef struct SchemaSync
{
	Oid			relid;
	bool		is_trial;		/* only find out what there is to do? */
	const LakeSchema *previous; /* set only by sync_all_columns() */
	bool		is_requested;	/* has lake.sync_table() named the table? */
	bool		defines_table;	/* is it managed, and shares its schema? */
	bool		needs_change;
	const SeenColumns *new_record;	/* set by a trial if the stored one
									 * differs */
	List	   *actions;		/* ColumnActions */
	const ColumnScope *scope;
	const char *uuid;			/* of the lake table, or "" */
	bool		is_replaced;	/* does the lake table have a new UUID? */
	int			schema_count;
	const LakeSchema *const *schemas;	/* current and earlier ones */
	int			column_count;
	ColumnDefinition *columns;	/* as bound before any change */
	const SeenColumns *seen;	/* likewise */
	Bitmapset  *bound;			/* indexes of the fields that have a column */
} SchemaSync;

/* Records an action; see ColumnAction. */
static void
report(SchemaSync *sync, const char *action, const char *column, const char *detail)
{
	ColumnAction row = {action, column, detail};

	if (sync->previous != NULL && strcmp(action, "skip") == 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("foreign table \"%s\" cannot follow the change of column \"%s\": %s",
					   get_rel_name(sync->relid), column, detail));
	sync->actions = lappend_copy(sync->actions, row);
}

/* Runs an action of ALTER FOREIGN TABLE, unless this is a trial. */
static void
alter_table(SchemaSync *sync, const char *action)
{
	sync->needs_change = true;
	if (!sync->is_trial)
		ddl_follow_lake(sync->relid, false, action);
}

/* Runs "verb column rest" as such an action. */
static void
alter_column(SchemaSync *sync, int index, const char *verb, const char *rest)
{
	alter_table(sync, psprintf("%s %s %s", verb,
							   quote_identifier(get_attname(sync->relid, index + 1, false)), rest));
}

typedef struct ColumnCommand
{
	SchemaSync *sync;
	int			index;
	const char *verb;
	const char *rest;
} ColumnCommand;

/* lake_try callback */
static void
run_column_command(void *arg)
{
	const ColumnCommand *command = arg;

	alter_column(command->sync, command->index, command->verb, command->rest);
}

/*
 * Like alter_column(), but reports the column and returns false if the server refuses, as it does
 * if a view depends on the column.  That must not keep the other columns outdated.
 */
static bool
try_alter_column(SchemaSync *sync, int index, const char *verb, const char *rest)
{
	ColumnCommand command = {sync, index, verb, rest};
	ErrorData  *error = NULL;

	if (sync->is_trial || sync->previous != NULL)
		run_column_command(&command);
	else
		error = lake_try(run_column_command, &command);
	if (error == NULL)
		return true;
	if (error_concerns_server(error) || error->sqlerrcode == ERRCODE_INSUFFICIENT_PRIVILEGE)
		ReThrowError(error);
	report(sync, "skip", get_attname(sync->relid, index + 1, false), error_text(error));
	return false;
}

/* Drops or reports the columns whose field no longer exists. */
static void
drop_columns(SchemaSync *sync, bool is_allowed)
{
	for (int i = 0; i < sync->column_count; i++)
	{
		const ColumnDefinition *column = &sync->columns[i];

		if (!column->is_stored || column->field != NULL)
			continue;
		if (!is_allowed)
			report(sync, "skip", column->key.attribute, "not in the lake table");
		else if (try_alter_column(sync, i, "DROP COLUMN", ""))
			report(sync, "drop", column->key.attribute, NULL);
	}
}

static bool
is_inherited(Oid relid, AttrNumber attnum)
{
	HeapTuple	row = SearchSysCacheCopyAttNum(relid, attnum);

	return row != NULL && ((Form_pg_attribute) GETSTRUCT(row))->attinhcount > 0;
}

/*
 * Returns the new name for a column that has a former name of its field, or
 * NULL.  Any other name was chosen locally.
 */
static const char *
new_name(const SchemaSync *sync, const ColumnDefinition *column)
{
	const char *name = column->field == NULL ? "" :
		binding_unescape_name(name_from_lake(column->field->name));

	if (name[0] == '\0' || strlen(name) >= NAMEDATALEN ||
		strcmp(name, column->key.attribute) == 0 || SystemAttributeByName(name) != NULL)
		return NULL;

	/* An inherited column has the name that its parent gives it. */
	if (is_inherited(sync->relid, (AttrNumber) (column - sync->columns + 1)))
		return NULL;
	for (int i = 0; i < sync->schema_count; i++)
	{
		const LakeField *old =
			lake_schema_find_name(sync->schemas[i],
							  binding_escape_name(name_to_lake(column->key.attribute)));

		if (old != NULL && old->id == column->field->id)
			return name;
	}
	return NULL;
}

/* Renames in two passes, because columns may have exchanged their names. */
static void
rename_columns(SchemaSync *sync)
{
	for (int i = 0; i < sync->column_count; i++)
	{
		if (new_name(sync, &sync->columns[i]) != NULL)
			alter_column(sync, i, "RENAME COLUMN", psprintf("TO lakefdw_renamed_%d", i + 1));
	}
	for (int i = 0; i < sync->column_count; i++)
	{
		const char *old = sync->columns[i].key.attribute;
		const char *name = new_name(sync, &sync->columns[i]);
		bool		is_free;

		if (name == NULL)
			continue;
		is_free = get_attnum(sync->relid, name) == InvalidAttrNumber;
		alter_column(sync, i, "RENAME COLUMN",
					 psprintf("TO %s", quote_identifier(is_free ? name : old)));
		report(sync, is_free ? "rename" : "skip", name,
			   is_free ? psprintf("from %s", old) : "name is in use");
	}
}

/* A column that is not bound by id also follows a new field that has taken its name. */
static const LakeField *
earlier_field(const SchemaSync *sync, const ColumnDefinition *column, const LakeSchema *schema)
{
	bool		binds_by_name = sync->scope->table->format->binds_by_name;
	const LakeField *field = binds_by_name ? NULL : lake_schema_find_id(schema, column->field->id);

	return field == NULL && (binds_by_name || column->key.field_id < 0) ?
		lake_schema_find_name(schema, column->field->name) : field;
}

/*
 * Does a column need the default type of its field?  In a replacement table, we no longer
 * know whether a narrower type for numbers was the user's choice or the old table's.
 */
static bool
is_outdated(const SchemaSync *sync, const ColumnDefinition *column)
{
	int32		typmod;
	Oid			type = typemap_scalar(column->field->type, &typmod);

	return !typemap_is_readable(column->field->type, column->type_oid, column->typmod) ||
		(sync->is_replaced && OidIsValid(type) && TypeCategory(type) == TYPCATEGORY_NUMERIC &&
		 (type != column->type_oid || typmod != column->typmod));
}

/* The column's type might still read such a field, but could round its values. */
static bool
has_new_type(const SchemaSync *sync, const LakeField *field)
{
	const LakeField *old = sync->previous == NULL ?
		NULL : lake_schema_find_id(sync->previous, field->id);

	return old != NULL && lake_type_is_replaced(old->type, field->type);
}

/* Gives a column the default type of its field if it needs that, or reports why it is unfit. */
static void
follow_type(SchemaSync *sync, int index, TypeDrift drift)
{
	const ColumnDefinition *column = &sync->columns[index];
	const LakeField *field = column->field;
	const char *name = get_attname(sync->relid, index + 1, false);
	const char *type = typemap_declaration(lake_current_arena(), field->type);
	const char *problem;

	if (type != NULL &&
		(drift >= DRIFT_REPLACED || has_new_type(sync, field) || is_outdated(sync, column)))
	{
		if (try_alter_column(sync, index, "ALTER COLUMN", psprintf("TYPE %s", type)))
			report(sync, drift == DRIFT_WIDENED ? "widen" : "retype", name, type);
		return;
	}

	/* A report would fail the commit of a REST client. */
	if (sync->previous != NULL)
		return;

	/* Other tables may use a composite type, so we leave it to the user. */
	problem = type_read_error(field->type, column->type_oid, column->typmod, name);
	if (problem == NULL && drift == DRIFT_IN_COMPOSITE)
		problem = psprintf("type %s does not match the lake type %s",
						   format_type_be(column->type_oid),
						   name_from_lake(lake_type_text(lake_current_arena(), field->type)));
	if (problem != NULL)
		report(sync, "skip", name, problem);
}

/* Follows a field that has been widened, replaced or made optional. */
static void
relax_column(SchemaSync *sync, int index)
{
	const ColumnDefinition *column = &sync->columns[index];
	const LakeField *field = column->field;
	const char *name = get_attname(sync->relid, index + 1, false);
	TypeDrift	drift = DRIFT_NONE;
	bool		was_required = sync->is_replaced;

	for (int i = 0; i < sync->schema_count; i++)
	{
		const LakeField *old = earlier_field(sync, column, sync->schemas[i]);
		TypeDrift	since_old;

		if (old == NULL)
			continue;
		since_old = type_drift(old->type, field->type, column->type_oid, column->typmod);
		drift = Max(drift, since_old);
		was_required |= old->required;
	}

	/* The name of a directory is parsed as whatever type the column has. */
	if (!field->is_untyped)
		follow_type(sync, index, drift);
	if (column->not_null && was_required && !field->required)
	{
		alter_column(sync, index, "ALTER COLUMN", "DROP NOT NULL");
		report(sync, "drop not null", name, NULL);
	}
}

/* Adds a column for a field of the declared schema. */
static void
add_column(SchemaSync *sync, int index)
{
	const LakeField *field = &sync->scope->declared->fields[index];
	const char *definition;
	const char *name;

	definition = import_column_definition(sync->scope->table, field, get_rel_name(sync->relid),
										  &name);
	if (definition == NULL)
		return;
	if (get_attnum(sync->relid, name) != InvalidAttrNumber)
	{
		report(sync, "skip", name, "name is in use");
		return;
	}
	alter_table(sync, psprintf("ADD COLUMN %s", definition));
	sync->bound = bms_add_member(sync->bound, index);
	if (!sync->is_trial)
		report(sync, "add", name, format_type_be(get_atttype(sync->relid,
															 get_attnum(sync->relid, name))));
}

/*
 * Should a field without a column get one?  The author of a change that sync_all_columns() follows
 * has seen the previous schema.  ADD COLUMN cannot show a field of a managed table, so
 * lake.sync_table() adds them all.
 */
static bool
is_wanted(const SchemaSync *sync, const LakeField *field, FieldVerdict verdict)
{
	if (verdict == FIELD_IS_NEW || verdict == FIELD_WAS_SHOWN)
		return true;
	if (sync->previous == NULL)
		return sync->defines_table && sync->is_requested;
	return lake_schema_find_id(sync->previous, field->id) == NULL &&
		(sync->defines_table || verdict == FIELD_MAY_BE_HIDDEN);
}

/* Adds the fields that have no column, except for those that were or may have been left out. */
static void
add_columns(SchemaSync *sync)
{
	const LakeSchema *schema = sync->scope->declared;
	const FieldVerdict *verdicts = seen_columns_judge(sync->seen, sync->scope->table, schema);

	for (int i = 0; i < schema->field_count; i++)
	{
		const LakeField *field = &schema->fields[i];

		lake_check_interrupts();
		if (bms_is_member(i, sync->bound))
			continue;
		if (is_wanted(sync, field, verdicts[i]))
			add_column(sync, i);
		else if (sync->previous == NULL && verdicts[i] == FIELD_MAY_BE_HIDDEN)
			report(sync, "skip", name_from_lake(field->name),
				   psprintf("it may have been hidden on purpose; use %s to show it",
							sync->defines_table ? "lake.sync_table()" : "ADD COLUMN"));
	}
}

/* Records the fields, so that the next call recognizes those that have been renamed since. */
static void
record_fields(SchemaSync *sync)
{
	const ColumnScope *scope = sync->scope;
	const SeenColumns *seen;

	if (format_is_text(scope->table->format))
		return;
	seen = seen_columns_advance(sync->seen, scope->table, scope->declared, sync->bound);
	if (!sync->is_trial)
		seen_columns_store(sync->relid, seen);
	else if (!seen_columns_is_stored(sync->relid, seen))
		sync->new_record = seen;
}

void
sync_lock_table(Oid relid, LOCKMODE mode)
{
	privilege_lock_own_table(relid, mode);
	inspect_check_lake_table(relid);
}

static void
load_schemas(SchemaSync *sync)
{
	const LakeTable *table = sync->scope->table;
	const HistoryOps *history = table->format->history;
	LakeOpen	open_options = {.without_columns = true};

	sync->schema_count = table->schema_count;
	sync->schemas = table->schemas;
	if (history->schemas != NULL)
		sync->schemas = history->schemas(lake_current_arena(), table,
										 lake_relation_open(sync->relid, &open_options)->store,
										 &sync->schema_count);
}

/* Loads the lake table of a locked foreign table, and binds the columns. */
static void
open_table(SchemaSync *sync)
{
	TableChange *change;

	CommandCounterIncrement();
	change = ddl_read_change(sync->relid, GetCurrentCommandId(false));
	PushActiveSnapshot(GetTransactionSnapshot());
	ddl_bind(change);
	PopActiveSnapshot();
	if (change->after.error != NULL)
		ReThrowError(change->after.error);
	seen_check_table(sync->relid, &change->after.parsed, change->after.scope.table);
	sync->seen = ddl_seen_columns(change, &change->after);
	sync->defines_table = change->after.parsed.shares_schema &&
		managed_is_recorded(&change->after.parsed);
	sync->bound = ddl_bound_fields(change);
	sync->scope = &change->after.scope;
	sync->columns = change->after.columns;
	sync->column_count = change->column_count;

	/*
	 * A managed table that opens with another UUID comes from a schema-only
	 * dump.
	 */
	sync->is_replaced = sync->scope->ids == FIELD_IDS_STALE && sync->scope->table->uuid != NULL &&
		!managed_is_recorded(&change->after.parsed);
	sync->uuid = pstrdup(sync->scope->table->uuid == NULL ? "" : sync->scope->table->uuid);
	load_schemas(sync);
}

/* Compares the columns with the fields, and alters the table unless this is a trial. */
static void
follow_columns(SchemaSync *sync, bool adds, bool drops)
{
	if (sync->is_replaced)
	{
		const char *uuid = name_from_lake(sync->scope->table->uuid);

		alter_table(sync, psprintf("OPTIONS (SET table_uuid %s)", quote_literal_cstr(uuid)));
		report(sync, "rebind", NULL, "the lake table has been replaced");
	}
	drop_columns(sync, drops);
	rename_columns(sync);
	for (int i = 0; i < sync->column_count; i++)
	{
		if (sync->columns[i].field != NULL)
			relax_column(sync, i);
	}
	if (adds)
		add_columns(sync);
	record_fields(sync);
}

static void
run_trial(void *sync)
{
	sync_lock_table(((SchemaSync *) sync)->relid, AccessShareLock);
	open_table(sync);
	follow_columns(sync, true, true);
}

/* The rollback releases the lock, so that waiting for a stronger one cannot deadlock. */
SyncNeed
sync_columns_needed(Oid relid, List **skipped, const char **uuid)
{
	SchemaSync	sync = {.relid = relid, .is_trial = true};
	ErrorData  *error = replica_table.is_replica(relid) ?
		NULL : lake_try_and_undo(run_trial, &sync);

	if (error != NULL)
		ReThrowError(error);
	*uuid = sync.uuid;
	if (sync.needs_change)
		return SYNC_ALTER;
	if (sync.new_record != NULL)
		return SYNC_RECORD;
	*skipped = sync.actions;
	return SYNC_NOTHING;
}

List *
sync_record_columns(Oid relid)
{
	SchemaSync	sync = {.relid = relid, .is_trial = true};

	sync_lock_table(relid, ShareUpdateExclusiveLock);
	run_trial(&sync);
	lock_check_snapshot(relid);
	if (sync.needs_change || sync.new_record == NULL)
		return NIL;
	seen_columns_store(relid, sync.new_record);
	return sync.actions;
}

static List *
run_sync(SchemaSync sync, bool adds, bool drops)
{
	Oid			relid = sync.relid;
	SavedIdentity caller;

	sync_lock_table(relid, ShareUpdateExclusiveLock);
	if (replica_table.is_replica(relid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot synchronize the columns of mirror \"%s\"", get_rel_name(relid)),
				errdetail("They follow its source."));
	open_table(&sync);

	/* In an outdated version, a new column would seem to have been dropped. */
	lock_check_snapshot(relid);

	/*
	 * ALTER TABLE evaluates the owner's constraints.  Any caller but a
	 * superuser is a member of that role, and keeps its own user mapping.
	 */
	caller = identity_reduce(superuser() ? relation_owner(relid) : GetUserId());
	follow_columns(&sync, adds, drops);

	/* A table that has been replaced can be in another directory. */
	directories_record_mapping(relid, sync.scope->table, false);
	identity_restore(&caller);
	return sync.actions;
}

List *
sync_columns(Oid relid)
{
	return run_sync((SchemaSync) {.relid = relid}, true, true);
}

void
sync_all_columns(Oid relid, const LakeSchema *previous)
{
	(void) run_sync((SchemaSync) {.relid = relid, .previous = previous}, true, true);
}

Datum
lakefdw_sync_table(PG_FUNCTION_ARGS)
{
	List	   *actions;

	change_check_command("lake.sync_table()");
	arguments_require(fcinfo, PG_NARGS());
	InitMaterializedSRF(fcinfo, 0);
	actions = run_sync((SchemaSync) {.relid = PG_GETARG_OID(0), .is_requested = true},
					   PG_GETARG_BOOL(1), PG_GETARG_BOOL(2));
	foreach_ptr(const ColumnAction, row, actions)
	{
		const char *texts[] = {row->action, row->column, row->detail};

		result_add_texts(fcinfo, texts);
	}
	return (Datum) 0;
}
