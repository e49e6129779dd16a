/*
 * Adding changes of history, properties and definition to the transaction.
 *
 * Each change ends the table's current log; see pg/pending/pending_chain.c.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "data/conflict/recorded_reads.h"
#include "pg/datum/to_datum.h"
#include "pg/datum/typemap.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/layout_check.h"
#include "pg/relation/replica.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/lock.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/catalog.h"
#include "table/format.h"
#include "table/handle.h"
#include "table/history.h"

LakeRelation *
history_open(Oid relid, Oid function)
{
	LakeRelation *relation = lock_open_head(relid, function);
	PendingTable *table = pending_find(relation);
	TableHandle handle;
	LakeOpen	how = {
		.handle = &handle,
		.selector = &relation->selector,
		.without_columns = true
	};

	if (table == NULL)
		return relation;
	if (pending_changes_rows(table))
		table = pending_end_log(pending_begin(relation, PENDING_HISTORY),
								relation, NULL, NULL);
	if (!table->extent.is_pinned)
		return relation;
	handle = lake_relation_handle(table->relation);
	how.uncommitted = table->relation->store->uncommitted;
	return lake_relation_open(relid, &how);
}

/* Appends a history or property change to the table's chain of commits. */
static CommitAttempt
add_change(const LakeRelation *relation, const HistoryChange *history,
		   int property_count, const KeyValue *properties)
{
	PendingTable *table = pending_begin(relation, PENDING_HISTORY);
	CommitOptions *options = pending_commit_options(table, NULL);
	CommitAttempt attempt;

	options->history = history;
	options->property_count = property_count;
	options->properties = properties;
	(void) pending_end_log(table, relation, options, &attempt);
	return attempt;
}

/*
 * Warns if the new schema lacks a column of an earlier partition spec.  Spark
 * permits that too, but then cannot write manifests of that spec, or any
 * position deletes.
 */
static void
warn_of_partition_source(const LakeTable *table, const LakeSchema *schema)
{
	for (int i = 0; i < table->spec_count; i++)
	{
		for (int j = 0; j < table->specs[i].field_count; j++)
		{
			int32		id = table->specs[i].fields[j].source_id;
			const LakeField *field = lake_schema_find_id(table->schema, id);

			if (field == NULL || lake_schema_find_id(schema, id) != NULL)
				continue;
			ereport(WARNING,
					errmsg("lake column \"%s\" was used by an earlier partition spec",
						   name_from_lake(field->name)),
					errdetail("Spark may fail to write to the table until that spec is removed."),
					errhint("Rewrite its files and expire its snapshots here, then call Spark's expire_snapshots with clean_expired_metadata."));
			return;
		}
	}
}

void
definition_change_add(const LakeRelation *relation, const TableEvolution *evolution)
{
	PendingTable *table = pending_begin(relation, PENDING_HISTORY);
	const LakeTable *head = table->relation->table;
	CommitOptions *options = pending_commit_options(table, NULL);

	format_require(head->format, head->format->evolve != NULL, "schema evolution");
	options->definition = head->format->evolve(lake_arena_of(table->context), head,
											   evolution);
	if (evolution->schema != NULL)
		warn_of_partition_source(head, evolution->schema);
	head = pending_end_log(table, relation, options, NULL)->relation->table;
	if (evolution->partition_by != NULL)
		layout_check_partitioning(relation->relid, head);
	if (evolution->sort_by != NULL)
		layout_check_sort_order(relation->relid, head);
}

/* Returns the field of a column in the table's current schema, or NULL. */
static const LakeField *
find_column_field(const LakeRelation *relation, const LakeTable *table, Form_pg_attribute column)
{
	ColumnKey	key = {.attribute = NameStr(column->attname)};
	const ColumnScope scope = {
		.table = table,
		.relation_name = relation->name,
		.ids = binding_id_state(table, relation->options->table_uuid),
		.declared = table->schema,
		.read = table->schema
	};

	options_get_column(relation->relid, column->attnum, &key.column_name, &key.field_id);
	return binding_find_field(&scope, &key, true);
}

/* lake_try callback: checks a null against the domain whose OID arg points to. */
static void
check_null(void *arg)
{
	domain_check((Datum) 0, true, *(Oid *) arg, NULL, NULL);
}

/* A null that its domain rejects would make every query of the column fail, even UPDATE. */
static void
check_domain_allows_null(Relation rel, Form_pg_attribute column)
{
	SavedIdentity caller = identity_reduce_for_table(RelationGetRelid(rel));
	const ErrorData *error = lake_try(check_null, &column->atttypid);

	identity_restore(&caller);
	if (error != NULL)
		ereport(ERROR,
				errcode(error->sqlerrcode),
				errmsg("column \"%s\" would be null in the restored rows: %s",
					   NameStr(column->attname), error->message),
				errdetail("The rows were written before the column was added."),
				errhint("Change the column to the domain's base type first, and fill it with UPDATE afterwards."));
}

/* Rows from before a change of type have no values for the field that it has added. */
static void
check_replaced_fields(const LakeRelation *relation, const LakeSchema *old, int64 snapshot_id)
{
	const LakeSchema *schema = relation->table->schema;

	for (int i = 0; i < schema->field_count; i++)
	{
		const LakeField *field = &schema->fields[i];

		if (lake_schema_find_id(old, field->id) == NULL &&
			table_replaced_field(lake_current_arena(), relation->table, old, field->id) != NULL)
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("cannot restore rows of foreign table \"%s\" from before the change of type of column \"%s\"",
						   relation->name, name_from_lake(field->name)),
					errdetail("Snapshot " INT64_FORMAT " has the values that were not converted yet.",
							  snapshot_id),
					errhint("Create a foreign table with the option snapshot, and copy its rows with lake.overwrite()."));
	}
}

void
history_check_new_columns(const LakeRelation *relation, int64 snapshot_id, bool enforce_not_null)
{
	const LakeSchema *old = relation_snapshot_schema(relation, snapshot_id);
	Relation	rel = table_open(relation->relid, AccessShareLock);

	check_replaced_fields(relation, old, snapshot_id);
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), i);
		bool		needs_value = column->attnotnull ||
			column->attgenerated == ATTRIBUTE_GENERATED_STORED;
		bool		is_domain = get_typtype(column->atttypid) == TYPTYPE_DOMAIN;
		const LakeField *field;

		if (column->attisdropped || (!needs_value && !is_domain))
			continue;
		field = find_column_field(relation, relation->table, column);
		if (field == NULL || field->id > LAKE_MAX_USER_FIELD_ID ||
			field->initial_default != NULL || lake_schema_find_id(old, field->id) != NULL)
			continue;
		if (is_domain)
			check_domain_allows_null(rel, column);
		if (!needs_value)
			continue;
		if (enforce_not_null && column->attnotnull)
			ereport(ERROR,
					errcode(ERRCODE_NOT_NULL_VIOLATION),
					errmsg("column \"%s\" of foreign table \"%s\" would contain null values",
						   NameStr(column->attname), relation->name),
					errdetail("The rows were written before the column was added."),
					errhint("Drop the NOT NULL constraint first, and fill the column with UPDATE afterwards."));
		ereport(WARNING,
				errmsg("column \"%s\" of foreign table \"%s\" is null in the restored rows",
					   NameStr(column->attname), relation->name),
				errdetail("The rows were written before the column was added."),
				errhint("Fill the column with UPDATE."));
	}
	table_close(rel, NoLock);
}

/* Raises an error if a cherry-pick has given main a null in a field. */
static void
check_picked_nulls(const LakeRelation *relation, int64 snapshot_id, const LakeField *field)
{
	const LakeRelation *head = pending_find(relation)->relation;
	const LakeSnapshot *before = relation->table->current_snapshot;
	LakeArena  *arena;

	if (lake_schema_guarantees(relation_snapshot_schema(head, snapshot_id), field))
		return;
	/* A snapshot that was changed in place cannot be compared with itself. */
	if (before != NULL && before->id == head->table->current_snapshot->id)
		before = NULL;
	arena = lake_arena_create(lake_current_arena(), "lake null check");
	if (table_has_new_rows(arena, head->table, head->store, before,
						   predicate_normalize(arena,
											   predicate_leaf(arena, PREDICATE_IS_NULL, field, NULL, 0))))
		ereport(ERROR,
				errcode(ERRCODE_NOT_NULL_VIOLATION),
				errmsg("lake column \"%s\" of foreign table \"%s\" would contain null values",
					   name_from_lake(field->name), relation->name),
				errdetail("The rows were written before the column became NOT NULL."),
				errhint("Drop the NOT NULL constraint first, and fill the column with UPDATE afterwards."));
	lake_arena_destroy(arena);
}

/*
 * Checks the foreign table's columns after a change of main.  A rollback restores an earlier
 * schema only in some formats, and only if the current one cannot read the earlier files.
 */
static void
check_columns(const LakeRelation *relation, const HistoryChange *change)
{
	const LakeTable *table = pending_find(relation)->relation->table;
	bool		is_restored = !lake_schema_equal(relation->table->schema, table->schema);
	Relation	rel = table_open(relation->relid, AccessShareLock);

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), i);
		bool		is_picked = change->kind == HISTORY_CHERRYPICK && column->attnotnull;
		const LakeField *field;

		if (column->attisdropped || compat_is_virtual_generated(column) ||
			(!is_restored && !is_picked))
			continue;
		field = find_column_field(relation, table, column);
		if (is_picked && field != NULL && !field->required)
			check_picked_nulls(relation, change->snapshot_id, field);
		if (!is_restored)
			continue;
		if (field == NULL || !typemap_is_readable(field->type, column->atttypid, column->atttypmod))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("column \"%s\" of foreign table \"%s\" does not fit the schema of snapshot " INT64_FORMAT,
						   NameStr(column->attname), relation->name, (int64) change->snapshot_id),
					errdetail("That schema would have to be restored, because the current one cannot read the snapshot's files."),
					errhint("Roll back through a foreign table that lacks the column, and then call lake.sync_schema()."));
		(void) column_converter_create(CurrentMemoryContext, field->type, column->atttypid,
									   column->atttypmod,
									   NameStr(column->attname));
	}
	table_close(rel, NoLock);
	if (is_restored)
		ereport(NOTICE,
				errmsg("the lake table of foreign table \"%s\" now has the schema of snapshot " INT64_FORMAT,
					   relation->name, (int64) change->snapshot_id),
				errhint("Call lake.sync_schema() to update the foreign table."));
}

/*
 * Branches are read with the current schema.  When one receives the files of an
 * old snapshot, columns that were not required then must become optional again.
 * A cherry-pick adds rows like any other write, so it is checked instead.
 */
static void
admit_snapshot(const LakeRelation *relation, const HistoryChange *change)
{
	const LakeRelation *head = pending_find(relation)->relation;
	const LakeSchema *old = relation_snapshot_schema(head, change->snapshot_id);
	LakeSchema *schema = lake_schema_copy(lake_current_arena(), head->table->schema);
	TableEvolution evolution = {0};

	for (int i = 0; i < schema->field_count; i++)
	{
		LakeField  *field = &schema->fields[i];

		if (!field->required || lake_schema_guarantees(old, field))
			continue;
		if (change->kind == HISTORY_CHERRYPICK)
		{
			check_picked_nulls(relation, change->snapshot_id, field);
			continue;
		}
		ereport(NOTICE,
				errmsg("lake column \"%s\" is no longer required", name_from_lake(field->name)),
				errdetail("The restored rows may contain null values."));
		field->required = false;
		evolution.schema = schema;
	}
	if (evolution.schema != NULL)
		definition_change_add(head, &evolution);
}

static const char *
copy_text(MemoryContext context, const char *text)
{
	return text == NULL ? NULL : MemoryContextStrdup(context, text);
}

typedef struct RestoreCheck
{
	LakeArena  *arena;
	const LakeRelation *pending;
	const LakeSnapshot *target;
	const LakeSnapshot *trusted;	/* its files are skipped; may be NULL */
} RestoreCheck;

static void
check_snapshot(void *arg)
{
	const RestoreCheck *check = arg;

	table_check_snapshot(check->arena, check->pending->store,
						 check->pending->table, check->target, check->trusted);
}

/*
 * Checks the files of the snapshot that a ref has been moved to, except those
 * that main had before the move.  Damage to main must not prevent a rollback,
 * so after an error the target is checked again without reading main.
 */
static void
check_restored_files(const LakeRelation *relation, const HistoryChange *change, int64 snapshot_id)
{
	RestoreCheck check = {
		.pending = pending_find(relation)->relation,
		.trusted = relation->table->current_snapshot
	};

	/* If the snapshot was changed in place, its earlier state is gone. */
	if (snapshot_id == change->seen_id)
		check.trusted = NULL;
	else if (check.trusted != NULL && check.trusted->id == snapshot_id)
		return;
	check.arena = lake_arena_create(lake_arena_of(CurrentMemoryContext),
									"lake snapshot check");
	check.target = table_find_snapshot(check.arena, check.pending->table,
									   check.pending->store, snapshot_id);
	if (lake_try(check_snapshot, &check) != NULL)
	{
		check.trusted = NULL;
		check_snapshot(&check);
	}
	lake_arena_destroy(check.arena);
}

/*
 * Does the ref have other files than before?  Its snapshot id need not differ,
 * because some formats put all changes of a transaction into one snapshot.
 */
static bool
moves_ref(const HistoryChange *change, const CommitAttempt *attempt)
{
	if (change->kind == HISTORY_DROP_REF || change->kind == HISTORY_EXPIRE)
		return false;
	return attempt->snapshot_id != change->seen_id ||
		(attempt->changed && change->snapshot_id != change->seen_id &&
		 (change->kind == HISTORY_MOVE_BRANCH || change->kind == HISTORY_CHERRYPICK));
}

int64
history_change_add(const LakeRelation *relation, const HistoryChange *change, bool *has_moved)
{
	MemoryContext context = TopTransactionContext;
	HistoryChange *copy = MemoryContextAlloc(context, sizeof *copy);
	int64	   *expired;
	const char **dropped;
	CommitAttempt attempt;

	if (change->kind == HISTORY_CHERRYPICK ||
		(change->ref != NULL && strcmp(change->ref, "main") == 0 && change->snapshot_id != change->seen_id))
		replica_write.check_change(relation);

	/*
	 * The commit may be rebuilt from the change until the transaction ends.
	 */
	*copy = *change;
	copy->ref = copy_text(context, change->ref);
	expired = MemoryContextAlloc(context, (change->expired_count + 1) *
								 sizeof *expired);
	dropped = MemoryContextAlloc(context, (change->dropped_count + 1) *
								 sizeof *dropped);
	for (int i = 0; i < change->expired_count; i++)
		expired[i] = change->expired[i];
	for (int i = 0; i < change->dropped_count; i++)
		dropped[i] = copy_text(context, change->dropped[i]);
	copy->expired = expired;
	copy->dropped = dropped;
	attempt = add_change(relation, copy, 0, NULL);
	if (has_moved != NULL)
		*has_moved = moves_ref(change, &attempt);
	if (moves_ref(change, &attempt))
	{
		const LakeSnapshot *current = relation->table->current_snapshot;

		check_restored_files(relation, change, attempt.snapshot_id);
		if (!change->is_tag && change->snapshot_id != -1 &&
			(current == NULL || current->id != change->snapshot_id))
		{
			history_check_new_columns(relation, change->snapshot_id,
									  change->kind == HISTORY_CHERRYPICK);
			check_columns(relation, change);
			admit_snapshot(relation, change);
		}
	}
	return attempt.snapshot_id;
}

void
property_change_add(const LakeRelation *relation, int count,
					const KeyValue *properties)
{
	const TableFormat *format = relation->table->format;
	KeyValue   *copy = MemoryContextAlloc(TopTransactionContext, count * sizeof *copy);

	catalog_check_properties(relation->catalog, count, properties);
	format_require_writable(format);
	format_require(format, format->properties->check_changes != NULL, "changing properties");
	format->properties->check_changes(lake_arena_of(CurrentMemoryContext),
									  relation->store, relation->table, count,
									  properties);
	for (int i = 0; i < count; i++)
	{
		copy[i].key = copy_text(TopTransactionContext, properties[i].key);
		copy[i].value = copy_text(TopTransactionContext, properties[i].value);
	}
	(void) add_change(relation, NULL, count, copy);
}
