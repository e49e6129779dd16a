/*
 * Rolling back a table's definition together with its rows.
 *
 * The files of the earlier snapshot still have the dropped and replaced fields, so the lake table
 * only needs its earlier schema again.  ALTER TABLE would assign new field ids instead.  We
 * therefore alter the foreign table alone, change the schema, move main, and only then validate.
 *
 * Invariants:
 *
 * 1. No user-defined code runs until definition_verify() has passed, and then only as the owner.
 *
 * 2. No committed version makes a field narrower, since other snapshots have files of the wider
 * type (Iceberg specification, "Schema Evolution").  ALTER COLUMN TYPE replaces such a field last.
 */
#include "postgres.h"

#include "access/xact.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/config/selector.h"
#include "pg/ddl/table/column_field.h"
#include "pg/ddl/table/ddl_bind.h"
#include "pg/ddl/table/ddl_check.h"
#include "pg/ddl/table/ddl_key.h"
#include "pg/ddl/table/ddl_schema.h"
#include "pg/ddl/table/recorded_type.h"
#include "pg/definition/deparsed.h"
#include "pg/definition/follow_source.h"
#include "pg/definition/saved.h"
#include "pg/definition/sequences.h"
#include "pg/definition/write.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/rollback/past_definition.h"
#include "pg/history/rollback/restore_definition.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/history_events.h"
#include "pg/relation/replica.h"
#include "pg/table_syntax/before_drop.h"
#include "pg/transaction/lock.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "table/history.h"

/* A table's present definition, and the earlier one that is the goal */
struct DefinitionRollback
{
	const LakeRelation *relation;
	Definition *present;
	Definition *goal;
	LakeSchema *schema;			/* has the fields of goal */
	List	   *widened;		/* the columns of goal for invariant 2 */
	int32		revived_id;		/* a replaced field that returns, or -1 */
};

/* How far the sequence of a column has come */
typedef struct IssuedIds
{
	const char *column;			/* its name in the goal */
	Form_pg_sequence form;
	int64		next;
} IssuedIds;

void
definition_rollback_lock(Oid relid)
{
	change_check_privilege(relid, CHANGE_AS_OWNER);
	LockRelationOid(relid, AccessExclusiveLock);

	/* The owner may have changed while we waited. */
	change_check_privilege(relid, CHANGE_AS_OWNER);
	if (selector_has_settings())
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot restore a definition while a setting selects a version"),
				errhint("Reset lakefdw.as_of and lakefdw.branch."));
	if (past_definitions_uuid(relid) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot restore the definition of table \"%s\"", get_rel_name(relid)),
				replica_table.is_replica(relid) ?
				errdetail("A mirror has the definition of its source.") :
				errdetail("Definitions are recorded only for managed Iceberg tables in the hosted catalog."));
}

/* ---- planning ---- */

/*
 * Returns the record of the definition that a selector stands for, or NULL if the table has not
 * been altered since.  Raises an error if it is unknown, as it is for a snapshot of this
 * transaction.
 */
static const PastDefinition *
find_record(const LakeRelation *relation, const LakeSelector *selector, int64 snapshot_id)
{
	LakeArena  *arena = lake_current_arena();
	const PendingTable *log = pending_find(relation);
	bool		is_time = selector->kind == LAKE_SELECT_TIME;
	const PastDefinition *past =
		past_definition_find(relation, past_definition_time_of(relation, selector, snapshot_id));
	TimestampTz since;

	if (past != NULL && past->script == 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("the definition that table \"%s\" had at that time is unknown",
					   relation->name),
				!inspect_to_time(past->replaced_ms, &since) ? 0 :
				errdetail("Its definitions have been recorded since %s.",
						  timestamptz_to_str(since)),
				errhint("Pass a later time as as_of, or get the rows from lake.clone_table()."));
	if (past != NULL && !is_time && log != NULL &&
		table_find_snapshot(arena, pending_base(log)->table, relation->store, snapshot_id) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot restore the definition of an uncommitted snapshot of table \"%s\"",
					   relation->name),
				errhint("Use ROLLBACK TO SAVEPOINT."));
	return past;
}

/* Do two columns have the same type and type modifier? */
static bool
has_same_type(const DefinedColumn *a, const DefinedColumn *b)
{
	return a->attribute.atttypid == b->attribute.atttypid &&
		a->attribute.atttypmod == b->attribute.atttypmod;
}

/* Returns the id of a column's field, or -1 if it has none. */
static int32
field_id_of(const DefinedColumn *column)
{
	return column->field == NULL ? -1 : column->field->id;
}

/* Do two columns agree in all that a rollback restores, apart from the name?  b may be NULL. */
static bool
is_same_column(const DefinedColumn *a, const DefinedColumn *b)
{
	return b != NULL && has_same_type(a, b) &&
		a->attribute.attcollation == b->attribute.attcollation &&
		a->attribute.attnotnull == b->attribute.attnotnull &&
		a->attribute.attidentity == b->attribute.attidentity &&
		a->attribute.attgenerated == b->attribute.attgenerated &&
		strings_equal(a->expression, b->expression) &&
		field_id_of(a) == field_id_of(b);
}

/* Do two definitions have the same columns, constraints and primary key? */
static bool
is_unchanged(const Definition *present, const Definition *goal)
{
	List	   *options = GetForeignTable(present->relid)->options;
	bool		is_same = list_length(present->columns) == list_length(goal->columns) &&
		list_length(present->constraints) == list_length(goal->constraints);
	ListCell   *own;
	ListCell   *other;

	foreach_ptr(const DefinedColumn, column, goal->columns)
		is_same &= is_same_column(column, definition_column(present, column->name));
	forboth(own, present->constraints, other, goal->constraints)
	{
		const DefinedConstraint *a = lfirst(own);
		const DefinedConstraint *b = lfirst(other);

		is_same &= strcmp(a->name, b->name) == 0 && strcmp(a->text, b->text) == 0;
	}
	return is_same && equal(with_key_options(NIL, options), goal->key_options);
}

/* Do two lake types have the same text form? */
static bool
is_same_lake_type(const LakeType *a, const LakeType *b)
{
	return strcmp(lake_type_text(lake_current_arena(), a),
				  lake_type_text(lake_current_arena(), b)) == 0;
}

/* Has a schema a wider type for this field? */
static bool
is_widened_in(const LakeSchema *schema, const LakeField *field)
{
	const LakeField *other = lake_schema_find_id(schema, field->id);
	LakeField	promoted = *field;

	return other != NULL && ddl_promote_field(&promoted, other->type) &&
		!is_same_lake_type(field->type, promoted.type);
}

/*
 * Adds a column to rollback->widened if any schema has a wider type for its field (invariant 2).
 * Raises an error if such a column is generated, since narrow_fields() could not convert it.
 */
static void
plan_narrowing(DefinitionRollback *rollback, DefinedColumn *column)
{
	const LakeTable *table = rollback->relation->table;
	bool		is_widened = false;

	for (int i = 0; i < table->schema_count; i++)
		is_widened |= is_widened_in(table->schemas[i], column->field);
	if (is_widened && column->attribute.attgenerated)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot restore the type of generated column \"%s\" of table \"%s\"",
					   column->name, rollback->relation->name),
				errdetail("It has been widened in the lake table."),
				errhint("Get the rows from lake.clone_table() with as_of."));
	if (is_widened)
		rollback->widened = lappend(rollback->widened, column);
}

/*
 * Returns the present column that has a field, or one that a conversion has put in its place, or
 * else NULL.  Sets rollback->revived_id if the field has been replaced.
 */
static DefinedColumn *
find_successor(DefinitionRollback *rollback, const LakeField *field)
{
	const LakeTable *table = rollback->relation->table;
	const LakeField *successor = lake_schema_find_id(table->schema, field->id);

	if (successor == NULL)
		successor = table_replaced_field(lake_current_arena(), table, table->schema, field->id);
	if (successor == NULL)
		return NULL;
	if (successor->id != field->id)
		rollback->revived_id = field->id;
	return unconstify(DefinedColumn *,
					  definition_column_of_field(rollback->present, successor->id));
}

/*
 * Decides what a column of the goal becomes.  One that still exists is altered in place, and keeps
 * its position, its grants, and what the record does not follow: comments, settings, and the
 * attributes of its composite type.
 */
static void
plan_column(DefinitionRollback *rollback, DefinedColumn *column)
{
	LakeField  *field = unconstify(LakeField *,
								   lake_schema_find_id(rollback->schema, column->field->id));
	DefinedColumn *present = find_successor(rollback, field);

	column->field = field;
	if (present != NULL && present->field->id == field->id && has_same_type(present, column))
		field->type = present->field->type;
	else
		plan_narrowing(rollback, column);
	if (present == NULL)
		return;
	field->doc = present->field->doc;
	column->comment = present->comment;
	column->not_null.comment = NULL;
	column->settings = present->settings;
	present->field = field;
}

/*
 * Raises an error if the rows of another branch might not fit the earlier schema, which all
 * branches will share.  They may lack a restored field, have a wider type in it, or be null where
 * it becomes required.
 */
static void
check_branches(const DefinitionRollback *rollback, int64 snapshot_id)
{
	const LakeRelation *relation = rollback->relation;
	const LakeTable *table = relation->table;
	size_t		count;
	const SnapshotRef *refs = table->format->history->refs(lake_current_arena(), table, &count);

	for (const SnapshotRef *ref = refs; ref < refs + count; ref++)
	{
		const LakeSchema *written;

		if (ref->is_tag || strcmp(ref->name, "main") == 0 || ref->snapshot_id == snapshot_id)
			continue;
		written = relation_snapshot_schema(relation, ref->snapshot_id);
		for (int i = 0; i < rollback->schema->field_count; i++)
		{
			const LakeField *field = &rollback->schema->fields[i];
			const LakeField *now = lake_schema_find_id(table->schema, field->id);
			bool		is_missing = now == NULL && lake_schema_find_id(written, field->id) == NULL;
			bool		becomes_required = field->required && (now == NULL || !now->required);

			if (is_missing || is_widened_in(written, field) ||
				(becomes_required && !lake_schema_guarantees(written, field)))
				ereport(ERROR,
						errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("cannot restore column \"%s\" of table \"%s\", because the rows of branch \"%s\" may not fit it",
							   name_from_lake(field->name), relation->name,
							   name_from_lake(ref->name)),
						errhint("Drop the branch first.  A tag can keep its rows."));
		}
	}
}

/* Raises an error if the table has a parent or a child, whose columns would have to change too. */
static void
check_inheritance(const LakeRelation *relation)
{
	if (relation_parents(relation->relid, NULL) != NIL ||
		relation_children(relation->relid, NULL) != NIL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot restore the definition of table \"%s\"", relation->name),
				errdetail("It shares its columns with a parent or child table."),
				errhint("Detach it first, or get the rows from lake.clone_table() with as_of."));
}

const DefinitionRollback *
definition_rollback_plan(const LakeRelation *relation, const LakeSelector *selector,
						 int64 snapshot_id)
{
	const PastDefinition *past = find_record(relation, selector, snapshot_id);
	DefinitionRollback *rollback;
	const LakeSchema *own_schema;
	const LakeSchema *schema;

	if (snapshot_id != -1)
		restore_report_dropped_attributes(relation, snapshot_id);
	if (past == NULL)
		return NULL;
	lock_check_snapshot(relation->relid);
	own_schema = snapshot_id == -1 ? relation->table->schema :
		relation_snapshot_schema(relation, snapshot_id);
	schema = past_definition_schema(relation, past, own_schema);
	rollback = palloc(sizeof *rollback);
	*rollback = (DefinitionRollback) {relation, .revived_id = -1};
	rollback->goal = past_definition_load(relation, past, &schema, own_schema);
	rollback->present = definition_read_lake(restore_open_version(relation, &(LakeSelector) {0}));
	if (is_unchanged(rollback->present, rollback->goal))
		return NULL;
	past_definition_check_owner(relation, past);
	check_inheritance(relation);
	rollback->schema = lake_schema_copy(lake_current_arena(), schema);
	rollback->goal->comment = NULL;
	foreach_ptr(DefinedColumn, column, rollback->goal->columns)
	{
		if (column->field != NULL)
			plan_column(rollback, column);
	}
	check_branches(rollback, snapshot_id);
	return rollback;
}

/* ---- the foreign table ---- */

/* Replaces the foreign table's options for the primary key, or removes them for NIL. */
static void
store_key(Oid relid, List *key_options)
{
	ddl_store_table_options(relid, with_key_options(GetForeignTable(relid)->options, key_options));
}

/*
 * Raises an error if a restored column's composite type no longer matches its field.  ALTER TYPE
 * does not reach a field while that is not in the schema.
 */
static void
check_composite(const DefinitionRollback *rollback, const DefinedColumn *column)
{
	Oid			relid = rollback->relation->relid;

	if (column->field == NULL || !OidIsValid(binding_composite_relid(column->attribute.atttypid)) ||
		lake_schema_find_id(rollback->relation->table->schema, column->field->id) != NULL)
		return;
	if (!is_same_lake_type(column_lake_field(relid, get_attnum(relid, column->name), column->name,
											 false).type, column->field->type))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot restore column \"%s\" of table \"%s\", because its type has been altered",
					   column->name, rollback->relation->name),
				errhint("Give type %s its former attributes first.",
						format_type_be(column->attribute.atttypid)));
}

/* Returns the one sequence that a column owns, or InvalidOid.  column may be NULL. */
static Oid
owned_sequence(const DefinedColumn *column)
{
	return column == NULL || list_length(column->sequences) != 1 ? InvalidOid :
		((const DefinedSequence *) linitial(column->sequences))->oid;
}

/* Returns the IssuedIds of the columns that have a sequence both now and in the goal. */
static List *
read_issued_ids(const DefinitionRollback *rollback)
{
	List	   *all = NIL;

	foreach_ptr(const DefinedColumn, column, rollback->goal->columns)
	{
		IssuedIds	ids = {.column = column->name};
		Oid			sequence;

		if (column->field == NULL || column->sequences == NIL)
			continue;
		sequence = owned_sequence(definition_column_of_field(rollback->present, column->field->id));
		if (!OidIsValid(sequence))
			continue;
		ids.form = sequence_parameters(sequence);
		ids.next = sequence_orient(ids.form, Min(sequence_position(sequence),
												 sequence_limit(ids.form)));
		all = lappend_copy(all, ids);
	}
	return all;
}

/*
 * Advances each sequence that has been created again past the IssuedIds of the one that it
 * replaces, so that it does not repeat them.  That is skipped if the two run in different
 * directions, or if it would exhaust the new one.
 */
static void
skip_issued_ids(Oid relid, List *issued)
{
	const Definition *table = definition_read(relid);

	foreach_ptr(const IssuedIds, ids, issued)
	{
		Oid			sequence = owned_sequence(definition_column(table, ids->column));
		Form_pg_sequence form;

		if (!OidIsValid(sequence) || sequence == ids->form->seqrelid)
			continue;
		form = sequence_parameters(sequence);
		if ((form->seqincrement > 0) == (ids->form->seqincrement > 0) &&
			sequence_orient(form, ids->next) < sequence_limit(form))
			(void) sequence_advance(sequence, sequence_orient(form, ids->next), 0);
	}
}

/*
 * Gives the foreign table the earlier definition, and verifies the result, without changing the
 * lake table.
 */
static void
alter_table(const DefinitionRollback *rollback)
{
	Oid			relid = rollback->relation->relid;
	List	   *issued = read_issued_ids(rollback);
	SavedIdentity caller = definition_begin(rollback->goal->owner);

	store_key(relid, NIL);
	definition_alter(rollback->present, rollback->goal, rollback->schema);
	definition_bind(rollback->goal, relid);
	store_key(relid, rollback->goal->key_options);

	/* Invariant 1 */
	Assert(identity_forbids_user_code());
	definition_verify(rollback->goal, relid);
	foreach_ptr(const DefinedColumn, column, rollback->goal->columns)
		check_composite(rollback, column);
	skip_issued_ids(relid, issued);
	identity_restore(&caller);
}

/* Warns if the columns are not in their former order.  PostgreSQL can add one only at the end. */
static void
warn_of_positions(const DefinitionRollback *rollback)
{
	const Definition *table = definition_read(rollback->relation->relid);
	StringInfo	names = makeStringInfo();
	bool		is_moved = false;
	ListCell   *own;
	ListCell   *other;

	forboth(own, table->columns, other, rollback->goal->columns)
	{
		const char *name = ((const DefinedColumn *) lfirst(own))->name;

		is_moved |= strcmp(name, ((const DefinedColumn *) lfirst(other))->name) != 0;
		appendStringInfo(names, "%s%s", names->len > 0 ? ", " : "", quote_identifier(name));
	}
	if (is_moved)
		ereport(WARNING,
				errmsg("the columns of table \"%s\" are not in their former order",
					   rollback->relation->name),
				errdetail("A restored column comes last, so the order is now (%s).", names->data),
				errhint("Check INSERT and COPY statements without a column list, and SELECT *."));
}

/* ---- the lake table ---- */

/*
 * Records the SQL types of the restored columns in the lake table's properties.
 *
 * If a replaced field returns, also sets PROPERTY_LAST_FILLED.  A concurrent writer with the newer
 * schema would leave that field without values, and the change of the property makes its commit
 * fail.
 */
static void
set_properties(const DefinitionRollback *rollback)
{
	const LakeRelation *relation = history_open_in_query(rollback->relation->relid, InvalidOid);
	KeyValue   *pairs = palloc_array(KeyValue, list_length(rollback->goal->columns) + 1);
	int			count = 0;

	foreach_ptr(const DefinedColumn, column, rollback->goal->columns)
	{
		const LakeField *field = column->field;
		const char *type;

		if (field == NULL)
			continue;
		type = recorded_type_value(field->type, column->attribute.atttypid,
								   column->attribute.atttypmod);
		if (!strings_equal(type, recorded_type_find(relation->table, field->id)))
			pairs[count++] = (KeyValue) {recorded_type_key(field->id), type};
	}
	if (rollback->revived_id != -1)
		pairs[count++] = (KeyValue) {PROPERTY_LAST_FILLED, psprintf("%d", rollback->revived_id)};
	if (count > 0)
		property_change_add(relation, count, pairs);
}

/* Adds the change to the earlier lake schema, and to its properties, to the transaction. */
static void
set_schema(const DefinitionRollback *rollback)
{
	TableEvolution evolution = {
		.schema = rollback->schema, .replaces_fields = true, .may_edit_specs = true,
		.depends_on_rows = true
	};

	definition_change_add(history_open_in_query(rollback->relation->relid, InvalidOid), &evolution);
	set_properties(rollback);
}

/*
 * Checks the rows as ALTER TABLE does, for all that has changed since the command "start".  That
 * includes a column that gets a user-defined type, because a domain or an enum can have changed
 * while no column had it.
 */
static void
validate(Oid relid, CommandId start)
{
	TableChange *change = ddl_read_change(relid, start);
	List	   *constraints = ddl_new_constraints(change);
	List	   *columns = NIL;

	PushCopiedSnapshot(GetTransactionSnapshot());
	ddl_bind(change);
	if (change->after.error != NULL)
		ReThrowError(change->after.error);
	for (int i = 0; i < change->column_count; i++)
	{
		const ColumnDefinition *before = &change->before.columns[i];
		ColumnDefinition *after = &change->after.columns[i];
		bool		gains_user_type;
		bool		gains_not_null;

		if (after->field == NULL)
			continue;
		gains_user_type = after->type_oid != before->type_oid &&
			after->type_oid >= FirstNormalObjectId;
		gains_not_null = after->not_null && !before->not_null && !after->field->required;
		if (gains_user_type || gains_not_null)
			columns = lappend(columns, after);
	}
	ddl_check_rows(change, columns);
	ddl_check_primary_key(change);
	ddl_check_constraints(change, constraints, NIL);
	PopActiveSnapshot();
}

/*
 * Replaces the widened fields by new ones of the earlier types, with ALTER COLUMN TYPE (invariant
 * 2).  The columns have those types already, so only USING makes this a change.
 */
static void
narrow_fields(const DefinitionRollback *rollback)
{
	StringInfo	actions = makeStringInfo();

	foreach_ptr(const DefinedColumn, column, rollback->widened)
	{
		const char *name = quote_identifier(column->name);

		appendStringInfo(actions, "%s ALTER %s TYPE %s USING COALESCE(%s)",
						 actions->len > 0 ? "," : "", name,
						 ddl_column_type(column->attribute.atttypid, column->attribute.atttypmod),
						 name);
	}
	if (actions->len > 0)
		ddl_run(psprintf("ALTER TABLE ONLY %s%s", ddl_quoted_name(rollback->relation->relid),
						 actions->data));
}

/* Error context callback.  arg is the table's name. */
static void
name_table(void *arg)
{
	errcontext("restoring the definition of table \"%s\"", (const char *) arg);
}

int64
definition_rollback_apply(const DefinitionRollback *rollback, int64 snapshot_id,
						  int64 (*move) (const LakeRelation *, int64))
{
	Oid			relid = rollback->relation->relid;
	ErrorContextCallback context = {
		error_context_stack, name_table, unconstify(char *, rollback->relation->name)
	};
	SavedIdentity caller;
	CommandId	start;

	error_context_stack = &context;
	CommandCounterIncrement();
	start = GetCurrentCommandId(false);
	before_drop_note_table(relid);
	history_events_add_alteration(rollback->relation->server, rollback->relation->table,
								  "restore earlier definition");
	alter_table(rollback);
	set_schema(rollback);
	(void) move(history_open_in_query(relid, InvalidOid), snapshot_id);
	caller = identity_reduce(rollback->goal->owner);
	validate(relid, start);
	narrow_fields(rollback);
	identity_restore(&caller);
	error_context_stack = context.previous;
	warn_of_positions(rollback);
	return inspect_current_id(history_open_in_query(relid, InvalidOid)->table);
}
