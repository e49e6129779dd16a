/*
 * Validating the rows that enter a branch without passing through the executor.
 *
 * A rollback, revert, cherry-pick or fast-forward can bring back rows that are older than a
 * column's type, a constraint or the primary key, and added files have never met them.
 *
 * Invariants:
 *
 * 1. Only the rows that the branch gains are examined, and files are pruned by their statistics.
 * A large snapshot is not read if its summary proves it valid; see constraint_digest.c.
 *
 * 2. A branch that the foreign table does not show may be created at invalid rows, so that they
 * can be repaired there.  They are validated when they are published.
 *
 * 3. Administrators roll back the tables of roles whose code they do not trust.  As in REINDEX,
 * constraints therefore run as the table's owner.
 */
#include "postgres.h"

#include "access/table.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/rel.h"

#include "pg/cleanup/past_definitions.h"
#include "pg/datum/to_datum.h"
#include "pg/datum/typemap.h"
#include "pg/executor/modify/branch_check.h"
#include "pg/executor/modify/file_constraints.h"
#include "pg/executor/modify/key_check.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_keys.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/constraint_digest.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/history.h"

/* Validating this many rows costs about as much as reading a snapshot's summary. */
#define ROWS_PER_SUMMARY 1000

typedef struct BranchCheck
{
	Relation	rel;
	const LakeRelation *relation;	/* before the change */
	const char *branch;
	BranchEntry entry;
	int64		source_id;
} BranchCheck;

/* ---- the rows that the branch gains ---- */

static bool
has_new_rows(const BranchCheck *check)
{
	return check->entry == ENTRY_NEW_FILES || check->entry == ENTRY_NEW_SNAPSHOT;
}

static bool
is_move(const BranchCheck *check)
{
	return check->entry == ENTRY_SNAPSHOT || check->entry == ENTRY_NEW_SNAPSHOT;
}

static bool
is_copy(const BranchCheck *check)
{
	return check->entry == ENTRY_COPIED_ROWS || check->entry == ENTRY_UPDATED_ROWS;
}

/* Opens the branch as it is after the change. */
static const LakeRelation *
open_result(const BranchCheck *check, bool with_columns)
{
	bool		is_staged = format_stages_rows(check->relation->table->format);
	const LakeRelation *head = is_staged ? check->relation : pending_get(check->relation)->relation;
	const LakeSelector source = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = check->source_id};
	const LakeSelector branch = {.kind = LAKE_SELECT_REF, .ref = check->branch};
	const TableHandle handle = lake_relation_handle(head);
	const LakeOpen how = {
		.handle = &handle,
		.selector = is_staged ? &source : &branch,
		.uncommitted = head->store->uncommitted,
		.without_columns = !with_columns
	};
	const LakeRelation *result = lake_relation_open(check->relation->relid, &how);

	/* After ALTER SERVER, we would no longer find the pending changes. */
	if (strcmp(result->key, check->relation->key) != 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("foreign table \"%s\" was mapped to another lake table while a statement was writing to it",
					   result->name));
	return result;
}

/* lake_try callback: compares the files of the snapshots of GainedRows. */
static void
compare_snapshots(void *arg)
{
	const GainedRows *rows = arg;
	LakeArena  *arena = lake_arena_create(lake_current_arena(), "lake snapshot check");

	(void) table_plan_changes(arena, rows->after->table, rows->after->store, rows->before,
							  rows->after->snapshot, NULL);
	lake_arena_destroy(arena);
}

static GainedRows
gained_rows(const BranchCheck *check, const LakeRelation *after)
{
	bool		is_written = is_copy(check) || check->entry == ENTRY_INSERTED_ROWS;
	const PendingTable *log = is_written ? pending_get(check->relation) : NULL;
	const LakeRelation *earlier = is_written ? log->previous->relation : check->relation;
	const LakeSnapshot *head = pending_branch_head(earlier->table, after->store, check->branch);
	GainedRows	rows = {.after = after, .are_new = has_new_rows(check)};

	/*
	 * Delta Lake puts all commits of a transaction into one version.  Its
	 * parent can stand in only if none of the parent's files can return.
	 */
	if (head != NULL && head->id == after->snapshot->id &&
		!format_stages_rows(after->table->format))
		head = is_written ? pending_base(log)->table->current_snapshot : NULL;
	if (head != NULL)
		rows.before = table_find_snapshot(lake_current_arena(), after->table, after->store,
										  head->id);

	/* Damage to the snapshot being replaced must not prevent a rollback. */
	if (check->entry == ENTRY_SNAPSHOT && lake_try(compare_snapshots, &rows) != NULL)
		rows.before = NULL;
	return rows;
}

/* ---- the schema of the source ---- */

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

/* Converting a column of an empty table makes no commit, so its snapshot keeps the old type. */
static bool
restores_no_files(const BranchCheck *check)
{
	LakeArena  *arena = lake_current_arena();
	const LakeRelation *relation = check->relation;

	return check->entry == ENTRY_SNAPSHOT &&
		table_plan_changes(arena, relation->table, relation->store, NULL,
						   table_find_snapshot(arena, relation->table, relation->store,
											   check->source_id), NULL)->file_count == 0;
}

/* Rows from across a conversion lack the field, or have values of another type in it. */
static void
check_conversions(const BranchCheck *check, const LakeSchema *old)
{
	const LakeTable *table = check->relation->table;

	for (int i = 0; i < table->schema->field_count; i++)
	{
		const LakeField *field = &table->schema->fields[i];
		const LakeField *earlier = lake_schema_find_id(old, field->id);
		bool		is_converted = earlier != NULL ? earlier->conversions != field->conversions ||
			lake_type_is_replaced(earlier->type, field->type) :
			table_replaced_field(lake_current_arena(), table, old, field->id) != NULL;

		if (is_converted && !restores_no_files(check))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("cannot restore rows of foreign table \"%s\" across the change of type of column \"%s\"",
						   check->relation->name, name_from_lake(field->name)),
					errdetail("Snapshot " INT64_FORMAT " stores the column differently.",
							  check->source_id),
					check->entry == ENTRY_SNAPSHOT && strcmp(check->branch, "main") == 0 &&
					past_definitions_uuid(check->relation->relid) != NULL ?
					errhint("To restore the type too, pass definition => true to lake.rollback_to_snapshot(), lake.set_current_snapshot() or lake.rollback_schema().") :
					errhint("Create a foreign table with the option snapshot, and copy its rows with lake.overwrite()."));
	}
}

/*
 * Checks the foreign table's columns against the resulting table.  A rollback restores an earlier
 * schema only in some formats, and only if the current one cannot read the earlier files.
 */
static void
check_columns(const BranchCheck *check, const LakeTable *table)
{
	const LakeRelation *relation = check->relation;

	if (lake_schema_equal(relation->table->schema, table->schema))
		return;
	for (int i = 0; i < RelationGetNumberOfAttributes(check->rel); i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(check->rel), i);
		const LakeField *field;

		if (column->attisdropped || compat_is_virtual_generated(column))
			continue;
		field = find_column_field(relation, table, column);
		if (field == NULL || !typemap_is_readable(field->type, column->atttypid, column->atttypmod))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("column \"%s\" of foreign table \"%s\" does not fit the schema of snapshot " INT64_FORMAT,
						   NameStr(column->attname), relation->name, check->source_id),
					errdetail("That schema would have to be restored, because the current one cannot read the snapshot's files."),
					errhint("Roll back through a foreign table that lacks the column, and then call lake.sync_table()."));
		(void) column_converter_create(CurrentMemoryContext, field->type, column->atttypid,
									   column->atttypmod, NameStr(column->attname));
	}
	ereport(NOTICE,
			errmsg("the lake table of foreign table \"%s\" now has the schema of snapshot " INT64_FORMAT,
				   relation->name, check->source_id),
			errhint("Call lake.sync_table() to update the foreign table."));
}

/*
 * Branches are read with the current schema, and readers reject a file with a null in a required
 * field, even in a deleted row.  Makes such fields optional, and returns their names.
 */
static List *
relax_fields(const BranchCheck *check, const LakeSchema *old, const LakeRelation *after)
{
	LakeSchema *schema = lake_schema_copy(lake_current_arena(), after->table->schema);
	GainedRows	rows = {0};
	List	   *names = NIL;

	for (int i = 0; i < schema->field_count; i++)
	{
		LakeField  *field = &schema->fields[i];

		if (!field->required || lake_schema_guarantees(old, field))
			continue;
		if (rows.after == NULL)
			rows = gained_rows(check, after);
		if (!file_constraints_find(&rows, field, true))
			continue;
		if (check->entry != ENTRY_SNAPSHOT)
			file_constraints_throw(check->rel, &rows,
								   &(TrustedConstraint) {TRUSTED_NOT_NULL,
														 name_from_lake(field->name)});
		field->required = false;
		names = lappend(names, pstrdup(name_from_lake(field->name)));

		/*
		 * Identifier fields must be required.  Our own key works without
		 * them.
		 */
		for (int j = 0; j < schema->identifier_count; j++)
		{
			if (schema->identifier_ids[j] == field->id && after->options->primary_key != NULL)
				schema->identifier_count = 0;
		}
	}
	if (names != NIL)
		definition_change_add(pending_get(after)->relation, &(TableEvolution) {.schema = schema});
	return names;
}

/* Returns the result of relax_fields(). */
static List *
check_schema(const BranchCheck *check)
{
	const LakeSchema *old = relation_snapshot_schema(check->relation, check->source_id);
	const LakeRelation *after;

	check_conversions(check, old);
	after = open_result(check, false);
	check_columns(check, after->table);

	/* The writer of copied rows has the current schema. */
	if (is_copy(check) || format_stages_rows(after->table->format))
		return NIL;
	return relax_fields(check, old, after);
}

/* Does a file have a field that this one has replaced, or an earlier type of this one? */
static bool
has_unconverted_file(const GainedRows *rows, const LakeField *field)
{
	const LakeTable *table = rows->after->table;
	List	   *seen = NIL;
	List	   *retyped = NIL;

	for (int i = 0; i < table->schema_count; i++)
	{
		const LakeField *same = lake_schema_find_id(table->schemas[i], field->id);
		const LakeField *old = same != NULL ? NULL :
			table_replaced_field(lake_current_arena(), table, table->schemas[i], field->id);

		if (same != NULL && lake_type_is_replaced(same->type, field->type))
			retyped = lappend(retyped, (void *) table->schemas[i]);
		if (old == NULL || list_member_int(seen, old->id) ||
			lake_schema_find_id(table->schema, old->id) != NULL)
			continue;
		seen = lappend_int(seen, old->id);
		if (file_constraints_find(rows, old, false))
			return true;
	}
	return retyped != NIL && file_constraints_find_old_type(rows, field, retyped);
}

/*
 * A client may have written its files before a column was converted or made NOT NULL.  Only the
 * files show that, because a client that retries labels its snapshot with the latest schema.
 */
static void
check_client_schema(Relation rel, GainedRows rows)
{
	const LakeSchema *schema = rows.after->table->schema;

	for (int i = 0; i < schema->field_count; i++)
	{
		const LakeField *field = &schema->fields[i];

		if (has_unconverted_file(&rows, field))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("cannot add rows that were written before the change of type of column \"%s\"",
						   name_from_lake(field->name)),
					errhint("Load the table again, and repeat the write."));
		if (field->required && file_constraints_find(&rows, field, true))
			file_constraints_throw(rel, &rows,
								   &(TrustedConstraint) {TRUSTED_NOT_NULL,
														 name_from_lake(field->name)});
	}
}

void
branch_check_staged(const LakeRelation *relation, const LakeSnapshot *snapshot)
{
	Relation	rel = table_open(relation->relid, NoLock);
	LakeRelation staged = *relation;
	GainedRows	rows = {.after = &staged, .are_new = true};

	staged.snapshot = snapshot;
	if (snapshot->parent_id != -1)
		rows.before = table_find_snapshot(lake_current_arena(), staged.table, staged.store,
										  snapshot->parent_id);
	check_client_schema(rel, rows);

	/* Publishing does not verify generated columns. */
	if (rel->rd_att->constr != NULL && rel->rd_att->constr->has_generated_stored)
	{
		const TableHandle handle = lake_relation_handle(relation);
		const LakeOpen how = {.handle = &handle, .uncommitted = relation->store->uncommitted};
		SavedIdentity caller;

		staged = *lake_relation_open(relation->relid, &how);
		staged.snapshot = snapshot;
		caller = identity_reduce(rel->rd_rel->relowner);
		file_constraints_check(rel, &rows, NULL);
		identity_restore(&caller);
	}
	table_close(rel, NoLock);
}

/* ---- the values ---- */

/* Returns the CHECK and NOT NULL constraints.  Those marked NOT VALID apply only to new rows. */
static List *
list_constraints(const BranchCheck *check, const LakeRelation *after)
{
	TupleDesc	desc = RelationGetDescr(check->rel);
	bool		are_new = has_new_rows(check);
	Bitmapset  *unvalidated = NULL;
	List	   *checks = are_new ? trusted_enforced_constraints(after->relid) :
		trusted_constraints(after->relid, NULL, &unvalidated);
	List	   *not_null = NIL;

	for (int i = 0; i < desc->natts; i++)
	{
		const LakeField *field = after->columns[i].field;

		if (TupleDescAttr(desc, i)->attnotnull && field != NULL && !field->required &&
			!bms_is_member(i + 1, unvalidated))
			not_null = trusted_add_not_null(not_null, TupleDescAttr(desc, i));
	}
	return list_concat(not_null, checks);
}

/* Returns the branch whose rows ALTER TABLE validates, or NULL. */
static const char *
shown_branch(const LakeRelation *relation)
{
	const LakeSelector *shown = &relation->options->selector;

	return shown->kind == LAKE_SELECT_CURRENT ? "main" :
		shown->kind == LAKE_SELECT_REF ? shown->ref : NULL;
}

/* Reading the rows is the better proof, so the summary serves only where it is cheaper. */
static bool
is_known_valid(const BranchCheck *check, const GainedRows *rows)
{
	const LakeRelation *after = rows->after;
	const char *branch = shown_branch(check->relation);
	LakeArena  *arena;
	double		count;

	if (check->entry != ENTRY_SNAPSHOT || branch == NULL)
		return false;
	arena = lake_arena_create(lake_current_arena(), "lake snapshot check");
	count = table_plan_changes(arena, after->table, after->store, rows->before, after->snapshot,
							   NULL)->rows;
	lake_arena_destroy(arena);
	return count > ROWS_PER_SUMMARY &&
		constraint_digest_matches(check->relation, branch, check->source_id);
}

static void
check_rows(const BranchCheck *check)
{
	Oid			relid = check->relation->relid;
	Bitmapset  *unvalidated = NULL;
	bool		is_known;
	const LakeRelation *after;
	List	   *bound;
	List	   *constraints;
	SavedIdentity caller;
	GainedRows	rows;

	/* A concurrent ALTER DOMAIN or VALIDATE CONSTRAINT would miss our rows. */
	LockRelationOid(relid, RowExclusiveLock);
	(void) trusted_constraints(relid, NULL, &unvalidated);
	if (unvalidated != NULL && !has_new_rows(check))
		LockRelationOid(relid, ShareUpdateExclusiveLock);
	after = open_result(check, true);
	bound = trusted_bound(check->rel, TRUSTED_BOUND);
	constraints = list_concat(list_constraints(check, after), bound);
	if (constraints == NIL && !has_new_rows(check) && !primary_key_exists(after) &&
		!file_constraints_limit_values(after))
		return;
	rows = gained_rows(check, after);
	is_known = is_known_valid(check, &rows);
	caller = identity_reduce(check->rel->rd_rel->relowner);
	if (!is_known)
		file_constraints_check(check->rel, &rows, NULL);
	foreach_ptr(const TrustedConstraint, constraint, is_known ? bound : constraints)
		file_constraints_check(check->rel, &rows, constraint);
	identity_restore(&caller);
	if (!is_known && check->entry != ENTRY_UPDATED_ROWS)
		key_check_gained(after, rows.before, is_move(check));
}

static void
check_inserted_keys(const BranchCheck *check)
{
	const LakeRelation *after;

	if (!primary_key_exists(check->relation))
		return;
	after = open_result(check, true);
	key_check_gained(after, gained_rows(check, after).before, false);
}

/* See invariant 2. */
bool
branch_needs_valid_rows(const LakeRelation *relation, const char *branch)
{
	return strings_equal(branch, shown_branch(relation)) ||
		table_find_ref(lake_current_arena(), relation->table, branch) != NULL;
}

void
branch_check_maintainer(const LakeRelation *relation, const char *branch)
{
	Relation	rel = table_open(relation->relid, NoLock);
	bool		has_code = rel->rd_rel->relchecks > 0 || rel->rd_rel->relispartition;

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), i);

		has_code |= column->atttypid >= FirstNormalObjectId || column->attgenerated != '\0';
	}
	if (has_code && !has_privs_of_role(GetUserId(), rel->rd_rel->relowner) &&
		branch_needs_valid_rows(relation, branch))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("must be owner of foreign table \"%s\" to set branch \"%s\"",
					   RelationGetRelationName(rel), name_from_lake(branch)),
				errdetail("Validating the rows of the branch could run the owner's code."));
	table_close(rel, NoLock);
}

void
branch_check(const LakeRelation *relation, const char *branch, BranchEntry entry, int64 source_id)
{
	const BranchCheck check = {
		table_open(relation->relid, NoLock), relation, branch, entry, source_id
	};
	const LakeSnapshot *current = relation->table->current_snapshot;
	List	   *relaxed = NIL;

	if (source_id != -1 && (current == NULL || current->id != source_id))
		relaxed = check_schema(&check);
	if (entry == ENTRY_NEW_SNAPSHOT)
		check_client_schema(check.rel, gained_rows(&check, open_result(&check, false)));
	if (entry == ENTRY_INSERTED_ROWS)
		check_inserted_keys(&check);
	else if (!is_move(&check) || branch_needs_valid_rows(relation, branch))
		check_rows(&check);
	foreach_ptr(const char, name, relaxed)
		ereport(NOTICE,
				errmsg("lake column \"%s\" is no longer required", name),
				errdetail("The restored files contain null values."));
	table_close(check.rel, NoLock);
}
