/*
 * Filling the new columns of rows that return to a branch.
 *
 * Other engines read null from a file that lacks a column, unless the schema has a
 * default.  A rollback, cherry-pick or new branch must therefore repeat the rewrite
 * of ALTER TABLE for the rows that it restores, in the same transaction.
 *
 * Administrators roll back the tables of roles whose code they do not trust.  As in
 * REINDEX or REFRESH MATERIALIZED VIEW, expressions therefore run as the table's owner.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/ruleutils.h"

#include "pg/commands/column_field.h"
#include "pg/commands/ddl_backfill.h"
#include "pg/executor/modify/file_constraints.h"
#include "pg/functions/history/restore_rows.h"
#include "pg/functions/history/revert_rows.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/trusted_constraint.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/backfill.h"
#include "table/history.h"

/* Turns the transaction's pending changes into a snapshot, and opens a branch. */
static LakeRelation *
open_branch(Oid relid, const char *branch, bool with_columns)
{
	const LakeRelation *head = history_open(relid, InvalidOid);
	const LakeSelector selector = {.kind = LAKE_SELECT_REF, .ref = branch};
	TableHandle handle = lake_relation_handle(head);
	LakeOpen	how = {
		.handle = &handle,
		.selector = &selector,
		.uncommitted = head->store->uncommitted,
		.without_columns = !with_columns
	};
	LakeRelation *relation = lake_relation_open(relid, &how);

	relation->committed = head->committed;
	return relation;
}

/*
 * Returns the ids of the fields for which the snapshot's rows have no known value.
 * Sets *has_constants if there are others that it lacks.
 */
static List *
find_missing_fields(const LakeTable *table, const Backfills *backfills,
					const LakeSnapshot *snapshot, bool *has_constants)
{
	List	   *unknown = NIL;

	*has_constants = false;
	for (int i = 0; i < table->schema->field_count; i++)
	{
		LakeField	field = table->schema->fields[i];

		if (!backfills_apply(backfills, snapshot, &field))
			continue;
		if (field.has_unknown_default)
			unknown = lappend_int(unknown, field.id);
		else
			*has_constants = true;
	}
	return unknown;
}

/* Returns an assignment of its default or generation expression to a field's column. */
static TargetEntry *
default_target(const LakeRelation *branch, int32 field_id)
{
	const LakeSelector *option = &branch->options->selector;
	bool		is_writable = option->kind == LAKE_SELECT_CURRENT ||
		(option->kind == LAKE_SELECT_REF && strcmp(option->ref, branch->branch) == 0);

	for (int i = 0; is_writable && i < branch->column_count; i++)
	{
		const LakeColumn *column = &branch->columns[i];
		Node	   *value = column->field == NULL || column->field->id != field_id ? NULL :
			column_default_expression(branch->relid, column->attnum);

		if (value != NULL)
			return makeTargetEntry((Expr *) value, column->attnum, pstrdup(column->name), false);
	}
	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("cannot compute column \"%s\" of foreign table \"%s\" for the restored rows",
				   name_from_lake(lake_schema_find_id(branch->schema, field_id)->name),
				   branch->name),
			errhint("Use a foreign table that has a default for the column and no option \"ref\", or drop the column."));
}

/*
 * Completes the rows of source on a branch.  If the branch has moved there, that is
 * all its rows.  Otherwise they are in the files that the snapshot "kept" lacks.
 */
static void
fill_branch(const LakeRelation *branch, const HistoryChange *change, const LakeSnapshot *source,
			const LakeSnapshot *kept, const List *unknown, bool has_constants)
{
	bool		is_moved = branch->snapshot->id == source->id ||
		change->kind == HISTORY_MOVE_BRANCH;
	List	   *targets = NIL;

	/* A snapshot that was changed in place cannot be compared with itself. */
	if (is_moved || (kept != NULL && kept->id == branch->snapshot->id))
		kept = NULL;
	for (int i = 0; is_moved && i < list_length(unknown); i++)
		targets = lappend(targets, default_target(branch, list_nth_int(unknown, i)));
	if (has_constants || !is_moved)
		revert_rewrite_files(pending_begin(branch, PENDING_DELETE), source,
							 table_plan_changes(lake_current_arena(), branch->table, branch->store,
												kept, branch->snapshot, NULL),
							 is_moved);
	if (targets != NIL)
	{
		SavedIdentity caller = identity_reduce(relation_owner(branch->relid));

		ddl_backfill(branch->relid, targets, caller.user);
		identity_restore(&caller);
	}
	CommandCounterIncrement();
}

/* Does a generated column differ from its expression in some row of the selected branch? */
static bool
has_stale_values(Oid relid, const LakeColumn *column)
{
	char	   *expression = deparse_expression(column_default_expression(relid, column->attnum),
												deparse_context_for(get_rel_name(relid), relid),
												false, true);

	return ddl_any_row(relid, psprintf("pg_catalog.record_image_ne(ROW(%s), ROW(%s))",
									   quote_identifier(column->name), expression));
}

/* A snapshot does not record its generation expressions, so we compare the values. */
void
restore_generated_columns(const LakeRelation *relation, const char *name)
{
	const LakeRelation *branch;
	List	   *targets = NIL;
	SavedIdentity caller;

	if (!backfills_regenerated(backfills_load(lake_current_arena(), relation->table)))
		return;
	branch = open_branch(relation->relid, name, true);
	caller = identity_reduce(relation_owner(relation->relid));
	for (int i = 0; i < branch->column_count; i++)
	{
		const LakeColumn *column = &branch->columns[i];
		TargetEntry *target = column->field == NULL ||
			!get_attgenerated(branch->relid, column->attnum) ?
			NULL : default_target(branch, column->field->id);

		if (target != NULL && has_stale_values(branch->relid, column))
			targets = lappend(targets, target);
	}
	if (targets != NIL)
		ddl_backfill(branch->relid, targets, caller.user);
	identity_restore(&caller);
	CommandCounterIncrement();
}

/*
 * Other branches are exempt, so that old rows can be repaired there and then be
 * published.
 */
void
restore_check_constraints(const LakeRelation *relation, const char *name)
{
	const LakeSelector *option = &relation->options->selector;
	const char *shown = option->kind == LAKE_SELECT_CURRENT ? "main" :
		option->kind == LAKE_SELECT_REF ? option->ref : NULL;
	Bitmapset  *unvalidated = NULL;
	const SnapshotRef *ref;
	const LakeSnapshot *before = NULL;
	const LakeRelation *branch;
	List	   *constraints;
	SavedIdentity caller;
	Relation	rel;

	if (shown == NULL || strcmp(shown, name) != 0)
		return;

	/* A concurrent VALIDATE CONSTRAINT would not see the restored rows. */
	(void) trusted_constraints(relation->relid, NULL, &unvalidated);
	if (unvalidated != NULL)
		LockRelationOid(relation->relid, ShareUpdateExclusiveLock);
	rel = table_open(relation->relid, NoLock);
	constraints = list_concat(trusted_constraints(relation->relid, NULL, NULL),
							  trusted_bound(rel, TRUSTED_BOUND));
	table_close(rel, NoLock);
	if (constraints == NIL)
		return;
	branch = open_branch(relation->relid, name, true);
	if (branch->snapshot == NULL)
		return;

	/* A snapshot that was changed in place cannot be compared with itself. */
	ref = table_find_ref(lake_current_arena(), relation->table, name);
	if (ref != NULL && ref->snapshot_id != branch->snapshot->id)
		before = table_find_snapshot(lake_current_arena(), branch->table, branch->store,
									 ref->snapshot_id);
	caller = identity_reduce(relation_owner(relation->relid));
	file_constraints_check_changes(branch, before, constraints);
	identity_restore(&caller);
}

static int64
add_and_fill(const LakeRelation *relation, const HistoryChange *change, bool *has_moved)
{
	LakeArena  *arena = lake_current_arena();
	const Backfills *backfills = backfills_load(arena, relation->table);
	const LakeSnapshot *source = backfills == NULL || change->snapshot_id == -1 ? NULL :
		table_find_snapshot(arena, relation->table, relation->store, change->snapshot_id);
	const LakeSnapshot *current = relation->table->current_snapshot;
	int64		result = history_change_add(relation, change, has_moved);
	bool		has_constants;
	List	   *unknown;
	bool		lacks_fields;
	int			nest_level;

	if (change->is_tag || !*has_moved || source == NULL)
		return result;

	/* The change may have restored an earlier schema as well. */
	unknown = find_missing_fields(pending_find(relation)->relation->table, backfills, source,
								  &has_constants);
	lacks_fields = unknown != NIL || has_constants;
	if (!lacks_fields && (!backfills_regenerated(backfills) ||
						  (current != NULL && current->id == source->id)))
		return result;
	if (lacks_fields && result != source->id && source->schema == NULL)
	{
		KeyValue	pair;

		backfill_link_snapshot(backfills, arena, result, source, &pair);
		property_change_add(history_open(relation->relid, InvalidOid), 1, &pair);
	}
	nest_level = ddl_select_branch(strcmp(change->ref, "main") == 0 ? "" :
								   name_from_lake(change->ref));
	if (lacks_fields)
		fill_branch(open_branch(relation->relid, change->ref, unknown != NIL), change, source,
					current, unknown, has_constants);
	restore_generated_columns(relation, change->ref);
	result = open_branch(relation->relid, change->ref, false)->snapshot->id;
	AtEOXact_GUC(true, nest_level);
	return result;
}

int64
restore_change_add(const LakeRelation *relation, const HistoryChange *change)
{
	bool		has_moved;
	int64		result = add_and_fill(relation, change, &has_moved);

	if (has_moved)
		restore_check_constraints(relation, change->ref);
	return result;
}
