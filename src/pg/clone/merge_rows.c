/*
 * Carrying the rows of a clone over to its source.
 *
 * This is the three-way merge of branches, except that the incoming rows are read through the
 * clone: with its store, which cannot reach a third table, and with its field ids.
 */
#include "postgres.h"

#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "base/json_writer.h"
#include "data/conflict/recorded_reads.h"
#include "pg/clone/merge_rows.h"
#include "pg/functions/arguments.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/common/restored_fields.h"
#include "pg/history/merge/fill_values.h"
#include "pg/history/merge/repeated_items.h"
#include "pg/history/merge/three_way.h"
#include "pg/pending/pending_chain.h"
#include "pg/pending/pending_log.h"
#include "pg/transaction/begin_write.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/runtime_pg.h"
#include "table/lineage/lineage.h"

void
merge_refuse(const LakeRelation *clone, const char *detail, const char *hint)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot merge table \"%s\"", clone->name),
			errdetail_internal("%s", detail),
			hint == NULL ? 0 : errhint("%s", hint));
}

/* ---- history ---- */

/* The commits of one side since the base */
typedef struct Lineage
{
	List	   *commits;		/* SnapshotInfos */
	bool		is_complete;	/* false after an expiration or a rollback */
} Lineage;

/*
 * Returns the commits of one side since the base, newest first.  Unless is_detailed, one commit can
 * stand for a whole history segment.
 */
static Lineage
read_lineage(const LakeRelation *relation, int64 base_id, bool is_detailed)
{
	int64		head_id = relation->snapshot == NULL ? -1 : relation->snapshot->id;
	Lineage		lineage = {NIL, head_id == base_id};
	HistoryPeriod period = {PG_INT64_MIN, PG_INT64_MIN};
	const RevertPath *path;

	if (lineage.is_complete)
		return lineage;
	if (base_id != -1)
		period = relation_period(relation, base_id, -1);
	if (is_detailed)
		period.until_ms = PG_INT64_MAX;
	path = revert_path_read(lake_current_arena(), relation->table, relation->store, head_id,
							period);
	for (int i = path->count - 1; i >= 0 && !lineage.is_complete; i--)
	{
		SnapshotInfo *info = &path->commits[i].info;

		lineage.commits = lappend(lineage.commits, info);
		if (info->has_parent)
			lineage.is_complete = info->parent_id == base_id;
		else
			lineage.is_complete = base_id == -1 && path->starts_empty;
	}
	return lineage;
}

bool
merge_rows_changed(const LakeRelation *relation, int64 base_id)
{
	Lineage		lineage = read_lineage(relation, base_id, false);

	foreach_ptr(const SnapshotInfo, info, lineage.commits)
	{
		if (!snapshot_has_operation(info, "replace"))
			return true;
	}
	return !lineage.is_complete;
}

/*
 * Returns how far row ids identify the same row in the clone and its source.
 *
 * A clone begins its row ids CLONE_ROW_ID_GAP after those of its source, which may since have used
 * a part of that gap.  If there is no gap, both sides have got row lineage after the cloning, and
 * have assigned the same ids to different rows.
 */
static RowIdTrust
rate_row_ids(const RowMerge *merge)
{
	Lineage		ahead = read_lineage(merge->clone, merge->base_id, false);
	Lineage		behind = read_lineage(merge->source, merge->base_id, false);
	RowIdTrust	trust = ROW_IDS_STABLE;
	int64		gap = merge->clone->table->next_row_id - merge->source->table->next_row_id;

	if (!ahead.is_complete || !behind.is_complete || gap < CLONE_ROW_ID_GAP / 2)
		return ROW_IDS_UNRELIABLE;
	foreach_ptr(const SnapshotInfo, info, list_concat(ahead.commits, behind.commits))
	{
		if (!snapshot_keeps_row_ids(info))
			return ROW_IDS_UNRELIABLE;
		if (snapshot_summary_value(info, SUMMARY_SOURCE_ID) != NULL ||
			snapshot_summary_value(info, SUMMARY_MERGED_BRANCH) != NULL ||
			snapshot_summary_value(info, SUMMARY_REVERTED_ID) != NULL)
			trust = ROW_IDS_REASSIGNED;
	}
	return trust;
}

/* ---- fields ---- */

LakeJson *
merge_rows_fill(const LakeRelation *relation, int64 base_id, const LakeField *field)
{
	return fill_value_of(relation, field, read_lineage(relation, base_id, false).is_complete);
}

/*
 * Have two fields the same type at every depth, so that their vectors have the same layout?  With
 * compares_ids, they and their members must also have the same ids.
 */
static bool
is_same_field(const LakeField *a, const LakeField *b, bool compares_ids)
{
	bool		is_same = (!compares_ids || a->id == b->id) && a->type->kind == b->type->kind &&
		lake_primitive_equal(a->type, b->type) && a->type->field_count == b->type->field_count;

	for (int i = 0; is_same && i < a->type->field_count; i++)
		is_same = is_same_field(&a->type->fields[i], &b->type->fields[i], compares_ids);
	return is_same;
}

/* Returns the schema of the cloned snapshot, which has no fields if the source was empty. */
static const LakeSchema *
base_schema(const RowMerge *merge)
{
	static const LakeSchema no_fields;

	return merge->base_id == -1 ? &no_fields :
		relation_snapshot_schema(merge->source, merge->base_id);
}

/* May the base's files have values of a field of the source, even if it had been dropped? */
static bool
is_in_base(const RowMerge *merge, const LakeField *field)
{
	return lake_schema_find_id(base_schema(merge), field->id) != NULL ||
		(merge->base_id != -1 && field_was_dropped(merge->source, merge->base_id, field));
}

/*
 * Is a field in the schema with which the clone was created?  Its id then means the same on both
 * sides.
 */
static bool
is_cloned_field(const RowMerge *merge, const LakeField *field)
{
	return merge->cloned_schema != NULL &&
		lake_schema_find_id(merge->cloned_schema, field->id) != NULL;
}

/*
 * Returns the field of one side's schema that corresponds to one of the other side, or NULL.
 * Cloned fields are paired by id, and all others by name.
 */
static const LakeField *
paired_field(const RowMerge *merge, const LakeSchema *schema, const LakeField *field)
{
	const LakeField *twin = lake_schema_find_name(schema, field->name);

	if (is_cloned_field(merge, field))
		return lake_schema_find_id(schema, field->id);
	return twin == NULL || is_cloned_field(merge, twin) ? NULL : twin;
}

/* Returns the result of merge_rows_fill() as text for comparing, which is "" for none. */
static const char *
fill_text(const LakeRelation *relation, int64 base_id, const LakeField *field)
{
	LakeJson   *fill = base_id == -1 ? NULL : merge_rows_fill(relation, base_id, field);

	return fill == NULL ? "" : json_to_cstring(lake_current_arena(), fill);
}

/* Has any schema of a table a field with the same id and name? */
static bool
has_had_field(const LakeTable *table, const LakeField *field)
{
	for (int i = 0; i < table->schema_count; i++)
	{
		const LakeField *old = lake_schema_find_id(table->schemas[i], field->id);

		if (old != NULL && strcmp(old->name, field->name) == 0)
			return true;
	}
	return false;
}

/*
 * Refuses the merge unless a field of the clone was cloned, is new to the source, or corresponds to
 * the source's field of the same name.
 */
static void
check_field(const RowMerge *merge, const LakeSchema *base, const LakeField *own)
{
	const LakeTable *source = merge->source->table;
	const LakeField *other = lake_schema_find_name(source->schema, own->name);
	const char *name = name_from_lake(own->name);
	const char *hint = "Make the changes again in a new clone.";
	bool		is_old = lake_schema_find_id(base, own->id) != NULL ||
		(other != NULL && is_in_base(merge, other));

	if (is_cloned_field(merge, own))
		return;
	if (other == NULL)
	{
		if (is_old || has_had_field(source, own))
			merge_refuse(merge->clone, psprintf("The source has dropped column \"%s\".", name),
						 "Drop it in the clone too.");
		return;
	}

	/*
	 * A field of the base must have kept its ids.  A newer one must not have
	 * taken the place of a field of the base.
	 */
	if (!is_same_field(own, other, is_old) ||
		(!is_old && table_replaced_field(lake_current_arena(), source, base, other->id) != NULL))
		merge_refuse(merge->clone,
					 psprintf("Column \"%s\" has been replaced or converted.", name), hint);
	if (!is_old && strcmp(fill_text(merge->clone, merge->base_id, own),
						  fill_text(merge->source, merge->base_id, other)) != 0)
		merge_refuse(merge->clone,
					 psprintf("Both sides have added column \"%s\", with different defaults.",
							  name), hint);
}

void
merge_rows_check_fields(const RowMerge *merge)
{
	const LakeSchema *base = base_schema(merge);
	const LakeSchema *schema = merge->clone->table->schema;

	for (int i = 0; i < schema->field_count; i++)
		check_field(merge, base, &schema->fields[i]);
}

/*
 * Returns the schema with which the rows of the base and the source are read.  Those rows then
 * appear to have both sides' new columns already; see fill_values.c.
 */
static LakeSchema *
comparison_schema(const RowMerge *merge)
{
	const LakeSchema *base = base_schema(merge);
	const LakeSchema *incoming = merge->clone->table->schema;
	LakeSchema *schema = lake_schema_copy(lake_current_arena(), merge->source->table->schema);

	for (int i = 0; i < incoming->field_count; i++)
	{
		LakeField	absent = incoming->fields[i];

		if (is_cloned_field(merge, &absent) || paired_field(merge, schema, &absent) != NULL)
			continue;

		/* If the source lacks the field, it needs an id that no file has. */
		absent.id = LAKE_MAX_USER_FIELD_ID - i;
		schema = lake_schema_append(lake_current_arena(), schema, &absent);
	}
	for (LakeField *field = schema->fields; field < schema->fields + schema->field_count; field++)
	{
		const LakeField *own = paired_field(merge, incoming, field);

		if (own == NULL)
			field->initial_default = merge_rows_fill(merge->source, merge->base_id, field);
		else if (merge->base_id != -1 && lake_schema_find_id(base, field->id) == NULL)
			field->initial_default = merge_rows_fill(merge->clone, merge->base_id, own);
	}
	return schema;
}

/*
 * Returns the field with which the clone's files are read for the field at an index of the source's
 * schema.  Refuses the merge if the two do not correspond.
 */
static LakeField
incoming_field(const RowMerge *merge, const LakeSchema *schema, int index)
{
	const LakeTable *clone = merge->clone->table;
	LakeField	field = schema->fields[index];
	const LakeField *own = paired_field(merge, clone->schema, &field);
	bool		differs;

	/* The source may have promoted its type. */
	if (is_cloned_field(merge, &field))
	{
		Assert(own != NULL);
		field.initial_default = own->initial_default;
		return field;
	}
	if (own != NULL)
		differs = !is_same_field(own, &field, false);
	else
		differs = merge->cloned_schema == NULL;
	if (differs)
		merge_refuse(merge->clone,
					 psprintf("Lake column \"%s\" differs.", name_from_lake(field.name)), NULL);
	if (own != NULL)
		return *own;

	/* Only the source has it, but the clone may have used the same id. */
	for (int i = 0; i < clone->schema_count; i++)
	{
		if (lake_schema_find_id(clone->schemas[i], field.id) != NULL)
			field.id = LAKE_MAX_USER_FIELD_ID - index;
	}
	return field;
}

/* Returns a source of the clone's rows that reads them as the fields of a schema of the source. */
static RowSetSource *
open_incoming(const RowMerge *merge, const LakeSchema *schema)
{
	RowSetSource *incoming = row_set_source_create(merge->clone);
	LakeField  *fields = palloc_array(LakeField, schema->field_count);

	for (int i = 0; i < schema->field_count; i++)
		fields[i] = incoming_field(merge, schema, i);
	incoming->target_schema = schema;
	incoming->counterparts = fields_copy_as_optional(fields, schema->field_count);
	return incoming;
}

RowSetSource *
merge_rows_incoming(const RowMerge *merge)
{
	return open_incoming(merge, merge->source->table->schema);
}

/*
 * Returns an empty change of the source, whose additions will come from the clone.  Sets *relation,
 * which the change borrows, to a copy of the source that has the given schema.
 */
static RowChange *
begin_change(const RowMerge *merge, LakeRelation *relation, const LakeSchema *schema)
{
	const LakeTable *table = merge->source->table;
	WriteOptions write = *table->format->write_options(lake_current_arena(), table);
	RowSetSource *incoming = open_incoming(merge, schema);
	RowChange  *change;

	*relation = *merge->source;
	relation->schema = write.schema = schema;
	change = row_change_create(relation, &write);
	change->incoming = incoming;
	return change;
}

/* ---- comparing ---- */

/*
 * Returns the indexes of the columns that the source had dropped when it was cloned, and has
 * restored since.
 */
static Bitmapset *
find_unseen(const RowMerge *merge)
{
	const LakeSchema *schema = merge->source->table->schema;
	Bitmapset  *unseen = NULL;

	for (int i = 0; i < schema->field_count; i++)
	{
		if (paired_field(merge, merge->clone->table->schema, &schema->fields[i]) == NULL &&
			is_in_base(merge, &schema->fields[i]))
			unseen = bms_add_member(unseen, i);
	}
	return unseen;
}

/*
 * Runs the three-way merge of the base, the source and the clone, without writing.  For *relation,
 * see begin_change().
 */
static ThreeWayMerge
compare_rows(const RowMerge *merge, LakeRelation *relation)
{
	RowChange  *change = begin_change(merge, relation, comparison_schema(merge));
	const LakeSelector base = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = merge->base_id};
	const VersionPair pair = {
		merge->base_id == -1 ? NULL : relation_resolve(relation, &base).snapshot,
		merge->clone->snapshot
	};

	change->unseen = find_unseen(merge);
	return three_way_merge(change, &pair, 1, rate_row_ids(merge), merge->action);
}

/*
 * Gives the relation of the conflicts the clone's columns, bound to the fields that were compared.
 */
RowConflicts
merge_rows_find_conflicts(const RowMerge *merge)
{
	LakeRelation *listed = palloc(sizeof *listed);
	RowConflicts conflicts = compare_rows(merge, listed).conflicts;

	listed->relid = merge->clone->relid;
	listed->column_count = merge->clone->column_count;
	listed->columns = palloc_array(LakeColumn, listed->column_count);
	for (int i = 0; i < listed->column_count; i++)
	{
		LakeColumn *column = &listed->columns[i];

		*column = merge->clone->columns[i];
		if (column->field != NULL)
			column->field = paired_field(merge, listed->schema, column->field);
	}
	return conflicts;
}

/* Refuses the merge if it would erase a restored column, or has conflicts that are not resolved. */
static void
check_conflicts(const RowMerge *merge, const ThreeWayMerge *rows)
{
	const char *advice = pick_check_conflicts(rows, merge->action, merge->is_forced);

	if (rows->lost_field != NULL)
		merge_refuse(merge->clone, pick_check_lost_field(rows), HINT_LOST_FIELD);
	if (!merge->is_forced && rows->change->merged.inserts && rows->change->merged.deletes &&
		row_change_unseen_field(rows->change) != NULL)
		merge_refuse(merge->clone, pick_describe_changed_keys(rows->change), HINT_CHANGED_KEYS);
	if (advice != NULL)
		merge_refuse(merge->clone,
					 psprintf(INT64_FORMAT " %s with table \"%s\".", rows->conflicts.count,
							  rows->conflicts.count == 1 ?
							  "changed row conflicts" : "changed rows conflict",
							  merge->source->name),
					 psprintf("List them with SELECT * FROM lake.conflicts(NULL::%s). %s",
							  ddl_quoted_name(merge->clone->relid), advice));
}

/*
 * Might the clone's updates and deletes have matched rows that the source has gained or changed?
 *
 * Their conditions are recorded in the clone's commits.  A condition that has expired, or whose
 * field ids may mean other columns, can match any row.  But if the clone's changes only add rows,
 * it has probably run plain INSERTs, which have no condition.  We then look for repeated items, as
 * we do for the commits of other engines.
 */
static bool
violates_reads(const RowMerge *merge, const ThreeWayMerge *rows)
{
	const RowSetSource *incoming = rows->change->incoming;
	Lineage		lineage = read_lineage(merge->clone, merge->base_id, true);
	LAKE_ARRAY(const char *) reads = {.arena = lake_current_arena()};
	bool		is_unknown = !lineage.is_complete &&
		(rows->change->removals->count > 0 || rows->conflicts.count > 0 || rows->present > 0);
	UnknownReads unrecorded = lineage.is_complete ? UNKNOWN_READS_NONE : UNKNOWN_READS_INSERT;
	const Predicate *filter;

	foreach_ptr(const SnapshotInfo, info, lineage.commits)
	{
		unrecorded = Max(unrecorded, repeated_items_classify(info));
		if (snapshot_summary_value(info, SUMMARY_READS) != NULL)
			lake_array_append(&reads, snapshot_summary_value(info, SUMMARY_READS));
		is_unknown |= snapshot_summary_value(info, "replace-partitions") != NULL ||
			snapshot_summary_value(info, SUMMARY_SOURCE_THROUGH_ID) != NULL;
	}
	for (int i = 0; reads.count > 0 && i < incoming->target_schema->field_count; i++)
		is_unknown |= incoming->counterparts[i].id != incoming->target_schema->fields[i].id;
	if (is_unknown)
		lake_array_append(&reads, RECORDED_ANY_FILTER);
	return three_way_violates_reads(rows, reads.items, reads.count, &filter) ||
		repeated_items_exist(rows, unrecorded);
}

/* ---- changing the source ---- */

/*
 * Adds a change to the transaction as one commit of the source, unless it is empty.  Returns its
 * numbers of rows.
 */
static TableOutcome
apply_change(const RowMerge *merge, RowChange *change)
{
	TableOutcome counts = {0};
	PendingUse	use = row_change_added(change) > 0 ? PENDING_UPDATE : PENDING_DELETE;
	PendingTable *table;

	outcome_count_rows(&counts, change);
	if (row_change_is_empty(change))
		return counts;
	table = pending_begin(merge->source, use);
	pending_set_intent(table, &(ChangeIntent) {.source_branch = name_to_lake(merge->clone->name)});
	row_change_apply(change, table, use, true);
	(void) pending_end_log(table, merge->source, NULL, NULL);
	return counts;
}

TableOutcome
merge_rows(const RowMerge *merge)
{
	LakeRelation relation;
	ThreeWayMerge rows = compare_rows(merge, &relation);
	TableOutcome counts;

	check_conflicts(merge, &rows);
	if (pick_needs_conditions(&rows, merge->action, merge->is_forced) &&
		(three_way_hides_conflict(&rows) || violates_reads(merge, &rows)))
		merge_refuse(merge->clone,
					 psprintf("Table \"%s\" has gained or changed rows that the clone's updates "
							  "and deletes might have matched, and it has no primary key.",
							  merge->source->name),
					 "Pass force => true to leave those rows as they are, and to remove and add "
					 "the others as the clone did. If both sides have loaded the same item, it "
					 "will appear twice.");
	counts = apply_change(merge, rows.change);
	counts.conflicts = rows.conflicts.count;
	return counts;
}

TableOutcome
merge_rows_overwrite(const RowMerge *merge)
{
	LakeRelation relation;
	RowChange  *change = begin_change(merge, &relation, merge->source->table->schema);
	int64		removed;
	TableOutcome counts;

	change->additions = row_set_create(change->incoming);
	row_set_add_difference(NULL, change->additions, NULL, merge->clone->snapshot, NULL);
	row_set_add_difference(NULL, change->removals, NULL, relation.snapshot, NULL);
	removed = change->removals->count;

	/* Drop whole files, instead of adding to their deletes. */
	for (const FileRows *file = change->removals->files; file != NULL; file = file->next)
		row_set_add_positions(change->removals, file->task, NULL);
	counts = apply_change(merge, change);
	counts.removed = removed;
	return counts;
}
