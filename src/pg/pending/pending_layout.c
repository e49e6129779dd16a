/*
 * The layout of pending rows, and the check that ties them to one table.
 *
 * A log is found by the table's name in the catalog, but its rows are encoded for one
 * table UUID, format version and schema.  Any of these can change while the transaction
 * runs.  A scan would then misread the buffered rows, and a commit would add files to a
 * table that they do not fit.
 *
 * Invariants:
 *
 * 1. Every scan, write and commit calls pending_check_table() with the metadata that it
 * is about to use, and fails with 40001 on a mismatch.
 *
 * 2. Buffered rows need an equal schema.  Files need only one that can read them, unless
 * ALTER has filled a new column since.
 *
 * 3. The layout changes only while the log has no rows and no running writer.
 */
#include "postgres.h"

#include "compute/predicate.h"
#include "pg/pending/conflict_error.h"
#include "pg/pending/pending_layout.h"
#include "pg/stats/commit_stats.h"
#include "pg/util/runtime_pg.h"
#include "table/changes.h"
#include "types/type.h"

/* ---- comparing two versions of a table ---- */

/*
 * Are these versions of the same table?  Without a UUID, the location decides: a version 1 table
 * may have none, and may be assigned one later.
 */
static bool
is_same_table(const LakeTable *a, const LakeTable *b)
{
	if (a->format != b->format)
		return false;
	if (a->uuid == NULL || b->uuid == NULL)
		return strcmp(a->location, b->location) == 0;
	return strcmp(a->uuid, b->uuid) == 0;
}

/*
 * Can the reader widen one type to the other?  Nested fields are not
 * compared.
 */
static bool
can_promote(const LakeType *from, const LakeType *to)
{
	if (from->kind == to->kind)
		return from->scale == to->scale && from->length == to->length &&
			from->precision <= to->precision;
	return from->kind == LAKE_UNKNOWN ||
		(from->kind == LAKE_INT && to->kind == LAKE_LONG) ||
		(from->kind == LAKE_FLOAT && to->kind == LAKE_DOUBLE) ||
		(from->kind == LAKE_DATE &&
		 (to->kind == LAKE_TIMESTAMP || to->kind == LAKE_TIMESTAMP_NS));
}

/*
 * Are files that were written with the old fields valid under the new ones?  by_name is for
 * formats that may give the same id to another field.
 */
static bool
can_evolve(const LakeField *old, int old_count, const LakeField *new,
		   int new_count, bool by_name)
{
	for (const LakeField *to = new; to < new + new_count; to++)
	{
		const LakeField *from = NULL;

		for (int i = 0; i < old_count && from == NULL; i++)
		{
			if (old[i].id == to->id)
				from = &old[i];
		}
		if (from == NULL)
		{
			if (to->required && to->initial_default == NULL)
				return false;
			continue;
		}
		if (to->required && !from->required)
			return false;
		if (by_name && strcmp(from->name, to->name) != 0)
			return false;
		if (!can_promote(from->type, to->type) ||
			!can_evolve(from->type->fields, from->type->field_count,
						to->type->fields, to->type->field_count, by_name))
			return false;
	}
	return true;
}

/* Has ALTER filled a new field between two versions? */
static bool
has_filled_field(const LakeTable *old, const LakeTable *new)
{
	const char *before = table_property(lake_current_arena(), old, PROPERTY_LAST_FILLED);
	const char *after = table_property(lake_current_arena(), new, PROPERTY_LAST_FILLED);

	return after != NULL && (before == NULL || strcmp(before, after) != 0);
}

/* Throws 40001 unless one log's rows fit the format version and schema. */
static void
check_layout(const PendingTable *log, const LakeTable *lake, bool as_files)
{
	const LakeSchema *schema = log->write->schema;
	const char *conflict =
		write_options_conflict(lake_arena_of(CurrentMemoryContext), log->write,
						   lake, as_files);

	if (conflict != NULL)
		conflict_throw(log->relation, log, lake, CONFLICT_TABLE, conflict);
	/* Schema ids are reused after a catalog entry is reset, so compare all. */
	if (lake_schema_equal(schema, lake->schema))
		return;
	if (as_files && !has_filled_field(log->relation->table, lake) &&
		can_evolve(schema->fields, schema->field_count, lake->schema->fields,
				   lake->schema->field_count, lake->format->binds_by_name))
		return;
	conflict_throw(log->relation, log, lake, SERVER_CONFLICT_COLUMNS,
				   psprintf("Rows were written with schema %d, but the table's current schema is %d.",
							schema->id, lake->schema->id));
}

/* Do two versions have the same format version, write rules and schema? */
static bool
has_same_layout(const LakeTable *a, const LakeTable *b)
{
	return a->format_version == b->format_version && a->write_rules == b->write_rules &&
		lake_schema_equal(a->schema, b->schema);
}

void
pending_check_table(const PendingTable *table, const LakeTable *lake,
					bool as_files)
{
	if (pending_is_blank(table))
		return;
	if (!is_same_table(table->relation->table, lake))
		conflict_throw(table->relation, table, lake, CONFLICT_TABLE,
					   "The table has been replaced by another table of the same name.");

	/*
	 * Each log of a chain that changes the definition fits its own place in
	 * the chain, provided that nobody else has changed the definition.
	 */
	if (table->link.is_evolved)
	{
		if (!has_same_layout(pending_base(table)->table, lake) &&
			!has_same_layout(table->relation->table, lake))
			conflict_throw(pending_base(table), table, lake, SERVER_CONFLICT_COLUMNS,
						   pending_base(table)->table->write_rules != lake->write_rules ?
						   "The table's constraints or features have changed." :
						   "The table's schema or format version has changed.");
		return;
	}
	for (const PendingTable *log = table; log != NULL; log = log->previous)
	{
		/* The rows of the earlier logs are in files already. */
		bool		only_files = as_files || log != table;

		if (pending_has_rows(log) || log->users.active_writes > 0 ||
			(log->extent.is_truncated && !only_files))
			check_layout(log, lake, only_files);
	}
}

void
pending_check_version(PendingTable *table, const LakeRelation *relation,
					  PendingUse use)
{
	const char *base = pending_base(table)->table->metadata_location;

	if (relation->committed.handle.location == NULL ||
		strcmp(relation->committed.handle.location, base) == 0)
		return;
	if (use == PENDING_LOCK || use == PENDING_UPDATE || use == PENDING_DELETE)
		conflict_throw(relation, NULL, pending_base(table)->table, CONFLICT_HISTORY,
					   "The statement reads an older version than the one that this transaction has changed.");
}

void
pending_check_unsealed(const PendingTable *table)
{
	if (table->link.is_sealed)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("history of foreign table \"%s\" was changed while a statement was writing to it",
					   table->relation->name),
				errhint("Use a separate statement to change the history or to write to another branch."));
}

/* ---- choosing the layout ---- */

void
pending_reset_layout(PendingTable *table)
{
	static const Predicate no_rows = {.op = PREDICATE_FALSE};

	Assert(!pending_has_rows(table) && table->users.active_writes == 0);
	table->write = NULL;
	table->row_schema = NULL;
	table->rows = NULL;
	table->inserters = NULL;
	table->registry.count = 0;
	table->registry.by_path = NULL;
	table->registry.specs = NIL;

	/*
	 * Replace the recorded filters, which have the old types.  Their
	 * statements have changed nothing.
	 */
	for (int i = 0; i < table->extent.reads; i++)
		table->log.reads[i].filter = &no_rows;
}

void
pending_follow_layout(PendingTable *table)
{
	const LakeTable *lake = table->relation->table;

	if (table->write != NULL &&
		(write_options_conflict(lake_arena_of(CurrentMemoryContext),
								table->write, lake, false) != NULL ||
		 !lake_schema_equal(table->write->schema, lake->schema)))
		pending_reset_layout(table);
}

/* ---- running statements ---- */

typedef struct WriterHold
{
	PendingTable *table;
	uint64		transaction;	/* pending_transaction when table was set */
	bool		deletes;
	MemoryContextCallback callback;
} WriterHold;

/* Memory context callback: undoes pending_hold_writer(), unless the log has been freed. */
static void
release_writer(void *arg)
{
	const WriterHold *hold = arg;

	if (hold->transaction != pending_transaction)
		return;
	hold->table->users.active_writes--;
	hold->table->users.active_deletes -= hold->deletes;
	pending_active_deletes -= hold->deletes;
}

void
pending_hold_writer(PendingTable *table, PendingUse use)
{
	WriterHold *hold = palloc(sizeof *hold);

	hold->table = table;
	hold->transaction = pending_transaction;
	hold->deletes = use != PENDING_INSERT;
	hold->callback.func = release_writer;
	hold->callback.arg = hold;
	MemoryContextRegisterResetCallback(CurrentMemoryContext, &hold->callback);
	table->users.active_writes++;
	table->users.started_writes++;
	table->users.active_deletes += hold->deletes;
	pending_active_deletes += hold->deletes;
}
