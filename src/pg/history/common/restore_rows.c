/*
 * Changes of history that bring the rows of an old snapshot to a branch.
 *
 * Rollback, revert and cherry-pick share these steps: moving a ref and validating the rows that it
 * gains, finding fields whose old values can no longer be read, and telling the user about columns
 * that have been dropped since the snapshot.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "base/text.h"
#include "pg/cleanup/past_definitions.h"
#include "pg/executor/modify/branch_check.h"
#include "pg/history/common/refill.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/common/restored_fields.h"
#include "pg/history/merge/revert_rows.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_keys.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/privilege.h"
#include "pg/relation/replica.h"
#include "pg/transaction/begin_write.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* The arguments and the result of fill_branch() */
typedef struct BranchFill
{
	const LakeRelation *relation;
	const HistoryChange *change;
	int64		filled_id;
} BranchFill;

LakeRelation *
restore_open_version(const LakeRelation *head, const LakeSelector *selector)
{
	TableHandle handle = lake_relation_handle(head);
	LakeOpen	how = {
		.handle = &handle,
		.selector = selector,
		.uncommitted = head->store->uncommitted
	};
	LakeRelation *relation = lake_relation_open(head->relid, &how);

	relation->committed = head->committed;
	return relation;
}

/*
 * Rolls main back by deleting and inserting the rows in which it differs from a snapshot.  A format
 * that stages its rows cannot bring old files back.
 */
static void
restore_by_copying(const LakeRelation *relation, int64 snapshot_id)
{
	const LakeSelector target = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = snapshot_id};
	const LakeRelation *head = history_open_in_query(relation->relid, InvalidOid);
	const LakeRelation *current = restore_open_version(head, &(LakeSelector) {0});
	const PrimaryKey *key;
	PendingTable *table;

	privilege_check_comparison(relation);
	replica_write.check_change(relation, false);
	branch_check(relation, "main", ENTRY_SNAPSHOT, snapshot_id);
	table = pending_begin(current, PENDING_DELETE);
	key = primary_key_of(current);
	revert_to_snapshot(table, relation_resolve(table->relation, &target).snapshot);

	/*
	 * Have the key checked at COMMIT, since a concurrent commit may add the
	 * keys of the old rows.
	 */
	if (key != NULL)
		pending_keys_note(table, key, table->relation, NULL, true);
}

void
restore_require_chain(const LakeRelation *relation, const char *function)
{
	const TableFormat *format = relation->table->format;

	if (format_stages_rows(format))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("table format \"%s\" does not support %s", format->name, function),
				errhint("Use lake.rollback_to_snapshot() to return to an earlier version."));
}

/*
 * Fills the newer columns of the rows that a branch has just got from a snapshot.  "relation" is
 * the table as it was before.  Returns the id of the new commit, or -1 if none is needed.
 */
static int64
fill_newer_columns(const LakeRelation *relation, const char *branch, int64 snapshot_id)
{
	const Bitmapset *field_ids = refill_find_fields(relation, snapshot_id);

	/* branch_check() refuses rows from across a conversion. */
	if (field_ids == NULL || restore_find_converted_field(relation, snapshot_id) != NULL)
		return -1;
	return refill_branch(relation->relid, branch, field_ids, relation->table->current_snapshot);
}

/* lake_try callback that calls fill_newer_columns() for a BranchFill. */
static void
fill_branch(void *arg)
{
	BranchFill *fill = arg;

	fill->filled_id = fill_newer_columns(fill->relation, fill->change->ref,
										 fill->change->snapshot_id);
}

/*
 * Prepares a new branch, whose rows may be invalid, and returns its head.  The check comes first,
 * because it lets the lake's columns hold the nulls of the rows that are rewritten.
 */
static int64
prepare_new_branch(const LakeRelation *relation, const HistoryChange *change, int64 head_id)
{
	BranchFill	fill = {relation, change, -1};
	ErrorData  *error;

	branch_check(relation, change->ref, ENTRY_SNAPSHOT, change->snapshot_id);
	error = lake_try(fill_branch, &fill);
	if (error == NULL)
		return fill.filled_id != -1 ? fill.filled_id : head_id;
	if (ERRCODE_TO_CATEGORY(error->sqlerrcode) != ERRCODE_DATA_EXCEPTION &&
		ERRCODE_TO_CATEGORY(error->sqlerrcode) != ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION)
		ReThrowError(error);
	ereport(ERROR,
			errcode(error->sqlerrcode),
			errmsg("cannot compute the newer columns of the rows in branch \"%s\": %s",
				   name_from_lake(change->ref), error->message),
			errhint("To correct those rows, drop the column that fails, and add it again afterward. To only read them, create a tag."));
}

int64
restore_change_add(const LakeRelation *relation, const HistoryChange *change)
{
	bool		moves_main = change->kind == HISTORY_MOVE_BRANCH &&
		strcmp(change->ref, "main") == 0;
	bool		has_moved;
	int64		result;
	int64		filled_id;

	if (format_stages_rows(relation->table->format) && moves_main && change->snapshot_id != -1)
	{
		restore_by_copying(relation, change->snapshot_id);
		return change->snapshot_id;
	}
	result = history_change_add(relation, change, &has_moved);
	if (!has_moved || change->is_tag || change->snapshot_id == -1)
		return result;
	if (strcmp(change->ref, "main") == 0 && change->kind != HISTORY_CHERRYPICK)
		unseen_fields_check(relation, change->snapshot_id);
	if (change->kind == HISTORY_SET_REF && !branch_needs_valid_rows(relation, change->ref))
		return prepare_new_branch(relation, change, result);
	filled_id = fill_newer_columns(relation, change->ref, change->snapshot_id);
	branch_check(relation, change->ref,
				 change->kind == HISTORY_CHERRYPICK ? ENTRY_PICKED_FILES : ENTRY_SNAPSHOT,
				 change->snapshot_id);
	return filled_id != -1 ? filled_id : result;
}

/*
 * Would values that were written as the type "from" be misread as the type "to"?  Even in a format
 * that otherwise only widens types, REPLACE TABLE can give a field any other one.
 */
static bool
is_retyped(const LakeTable *table, const LakeType *from, const LakeType *to)
{
	return table->format->history->type_widens != NULL ? binding_misreads(table, from, to) :
		lake_type_is_replaced(from, to);
}

/*
 * Has a field of an earlier schema been converted or given an incompatible type since?  The members
 * of a nested type are left to the caller.
 */
static bool
is_converted(const LakeTable *table, const LakeField *field)
{
	const LakeField *current = lake_schema_find_id(table->schema, field->id);

	if (current == NULL)
		return false;
	if (current->conversions != field->conversions)
		return true;
	if (lake_type_is_nested(field->type) && current->type->kind == field->type->kind)
		return false;
	return is_retyped(table, field->type, current->type);
}

const LakeField *
restore_find_replaced_field(const LakeTable *table, const LakeField *fields, int count,
							const LakeSchema *next)
{
	const LakeField *found = NULL;

	for (int i = 0; i < count && found == NULL; i++)
	{
		const LakeType *type = fields[i].type;

		CHECK_FOR_INTERRUPTS();
		if (lake_schema_find_id(next, fields[i].id) == NULL || is_converted(table, &fields[i]))
			found = &fields[i];
		else if (lake_type_is_nested(type))
			found = restore_find_replaced_field(table, type->fields, type->field_count, next);
	}
	return found;
}

const LakeField *
restore_find_converted_field(const LakeRelation *relation, int64 snapshot_id)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *table = relation->table;
	const LakeSchema *schema = table_find_snapshot(arena, table, relation->store,
												   snapshot_id)->schema;
	const LakeField *replaced = NULL;

	if (schema != NULL)
		replaced = restore_find_replaced_field(table, schema->fields, schema->field_count, schema);
	else
		schema = relation_snapshot_schema(relation, snapshot_id);
	for (int i = 0; i < table->schema->field_count && replaced == NULL; i++)
	{
		int32		id = table->schema->fields[i].id;

		if (lake_schema_find_id(schema, id) == NULL)
			replaced = table_replaced_field(arena, table, schema, id);
	}
	return replaced;
}

const char *
restore_conflicts_hint(const LakeRelation *relation, const char *arguments)
{
	return psprintf("To list the rows, run SELECT * FROM lake.conflicts(NULL::%s, %s).",
					format_type_be(get_rel_type_id(relation->relid)), arguments);
}

void
restore_report_resolved(int64 snapshot_id)
{
	ereport(NOTICE, errmsg("listing the conflicts that snapshot " INT64_FORMAT " has resolved",
						   snapshot_id));
}

RevertPath *
restore_read_path(const LakeRelation *relation, int64 head_id, HistoryPeriod period)
{
	return revert_path_read(lake_current_arena(), relation->table, relation->store, head_id,
							period);
}

ConflictAction
restore_conflict_action(FunctionCallInfo fcinfo, int argument, ConflictAction last)
{
	static const char *const names[] = {"error", "skip", "overwrite", "match"};
	const char *name = PG_ARGISNULL(argument) ? names[0] :
		text_to_cstring(PG_GETARG_TEXT_PP(argument));

	/* The hint lists the values for only these. */
	Assert(last == RESOLVE_OVERWRITE || last == RESOLVE_MATCH);
	for (int i = 0; i <= (int) last; i++)
	{
		if (pg_strcasecmp(name, names[i]) == 0)
			return (ConflictAction) i;
	}
	ereport(ERROR,
			errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			errmsg("invalid value for argument \"on_conflict\": \"%s\"", name),
			last == RESOLVE_MATCH ?
			errhint("Valid values are \"error\", \"skip\", \"overwrite\" and \"match\".") :
			errhint("Valid values are \"error\", \"skip\" and \"overwrite\"."));
}

/*
 * Returns the table's schema, including this transaction's changes.  In some formats, a rollback
 * has just restored an earlier one.
 */
static const LakeSchema *
latest_schema(const LakeRelation *relation)
{
	const PendingTable *pending = pending_find(relation);

	return (pending != NULL ? pending->relation : relation)->table->schema;
}

void
restore_report_dropped_columns(const LakeRelation *relation, int64 snapshot_id, const char *action)
{
	const LakeSchema *current = latest_schema(relation);
	const LakeSchema *old = relation_snapshot_schema(relation, snapshot_id);
	StringInfo	names = makeStringInfo();
	bool		may_restore;
	const char *hint;

	for (int i = 0; i < old->field_count; i++)
	{
		if (lake_schema_find_id(current, old->fields[i].id) == NULL)
			appendStringInfo(names, "%s\"%s\"", names->len > 0 ? ", " : "",
							 name_from_lake(old->fields[i].name));
	}
	if (names->len == 0)
		return;
	may_restore = past_definitions_uuid(relation->relid) != NULL && strcmp(action, "rollback") == 0;
	if (may_restore)
		hint = "To restore them, roll back with definition => true.";
	else
		hint = psprintf("To read them, create a foreign table for the same lake table with an "
						"empty column list and the option snapshot '%lld'.",
						(long long) snapshot_id);

	/*
	 * Only the owner learns the names, since the foreign table may never have
	 * shown those columns to other roles.
	 */
	ereport(NOTICE,
			errmsg("%s does not restore the dropped columns of foreign table \"%s\"",
				   action, relation->name),
			privilege_is_owner(relation->relid, GetUserId()) ?
			errdetail("That version also had %s.", names->data) : 0,
			errhint("%s", hint));
}

/* Returns a member of a type, at any depth, that a schema lacks, or NULL. */
static const LakeField *
find_dropped_member(const LakeType *type, const LakeSchema *schema)
{
	if (!lake_type_is_nested(type))
		return NULL;
	for (int i = 0; i < type->field_count; i++)
	{
		const LakeField *found;

		if (lake_schema_find_id(schema, type->fields[i].id) == NULL)
			return &type->fields[i];
		found = find_dropped_member(type->fields[i].type, schema);
		if (found != NULL)
			return found;
	}
	return NULL;
}

/*
 * Returns a member of an earlier type, at any depth, whose name the present type gives to another
 * field, or NULL.
 */
static const LakeField *
find_replaced_member(const LakeType *old, const LakeType *present, const LakeSchema *schema)
{
	const LakeField *found = NULL;

	if (!lake_type_is_nested(old) || present->kind != old->kind)
		return NULL;
	for (int i = 0; i < old->field_count && found == NULL; i++)
	{
		const LakeField *member = &old->fields[i];
		const LakeField *kept = lake_schema_find_id(schema, member->id);

		if (kept != NULL)
			found = find_replaced_member(member->type, kept->type, schema);
		for (int j = 0; kept == NULL && j < present->field_count; j++)
		{
			if (strings_equal(present->fields[j].name, member->name))
				found = member;
		}
	}
	return found;
}

void
restore_report_dropped_attributes(const LakeRelation *relation, int64 snapshot_id)
{
	const LakeSchema *current = relation->table->schema;
	const LakeSchema *old = relation_snapshot_schema(relation, snapshot_id);

	for (int i = 0; i < old->field_count; i++)
	{
		const LakeField *column = lake_schema_find_id(current, old->fields[i].id);
		const LakeField *member = find_dropped_member(old->fields[i].type, current);
		const LakeField *replaced;

		if (column == NULL || member == NULL)
			continue;
		replaced = find_replaced_member(old->fields[i].type, column->type, current);
		if (replaced != NULL)
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("cannot restore attribute \"%s\" of column \"%s\" of table \"%s\"",
						   name_from_lake(replaced->name), name_from_lake(column->name),
						   relation->name),
					errdetail("It has been dropped.  The new attribute of that name would be null."),
					errhint("To read its values, pass snapshot %lld to lake.clone_table().  To go on without them, rename the new attribute.",
							(long long) snapshot_id));
		else
			ereport(WARNING,
					errmsg("dropped attribute \"%s\" of column \"%s\" of table \"%s\" is not restored",
						   name_from_lake(member->name), name_from_lake(column->name),
						   relation->name),
					errdetail("Types keep their present definition."),
					errhint("To read them, pass snapshot %lld to lake.clone_table().",
							(long long) snapshot_id));
	}
}

const char *
restore_expired_parent(int64 snapshot_id, int64 parent_id)
{
	return psprintf("The changes of snapshot " INT64_FORMAT " are unknown, because its parent%s "
					"has expired.", snapshot_id,
					parent_id == -1 ? "" : psprintf(" " INT64_FORMAT, parent_id));
}
