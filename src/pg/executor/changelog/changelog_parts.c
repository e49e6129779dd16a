/*
 * Dividing a call of lake.changes() into parts.
 *
 * There is one part for each snapshot in the requested range and each type of
 * change.  Listing them requires only table metadata; changelog_scan.c finds
 * their rows.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "pg/executor/changelog/changelog_parts.h"
#include "pg/pending/open_relation.h"
#include "pg/pushdown/changelog_part.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/privilege.h"
#include "pg/relation/relation.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/history.h"
#include "table/lineage/lineage.h"
#include "types/type.h"

static const char *const kind_names[CHANGE_KINDS] = {
	[CHANGE_DELETE] = "delete",
	[CHANGE_UPDATE_BEFORE] = "update_before",
	[CHANGE_UPDATE_AFTER] = "update_after",
	[CHANGE_INSERT] = "insert",
};

/* ---- snapshot range ---- */

/* Opens the table at version "to", or at its default version if that is NULL. */
static LakeRelation *
open_relation(Oid relid, Oid user, const LakeSelector *to)
{
	/*
	 * The scan always selects the version by snapshot ID, as time travel
	 * does.
	 */
	LakeOpen	options = {
		.snapshot = GetActiveSnapshot(),
		.selector = to,
		.user = user,
		.any_version = true
	};

	privilege_check_rows(relid, user);
	return lake_relation_open(relid, &options);
}

/* Returns the snapshot that the changes start after, or NULL for the empty table. */
static const LakeSnapshot *
find_start(const LakeRelation *relation, const LakeSelector *from)
{
	const LakeSnapshot *start;
	LakeErrorContext errctx;

	if (from == NULL)
		return NULL;
	lake_context_push(&errctx, "reading the history of", relation->name);
	start = relation_resolve(relation, from).snapshot;
	lake_context_pop(&errctx);
	return start;
}

/* Reports that the ancestry does not reach back to the requested start. */
static pg_noinline void
report_missing_ancestor(const LakeRelation *relation, const LakeSnapshot *from,
						const SnapshotLineage *lineage)
{
	if (from == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("the earliest snapshots of %s have expired",
					   relation->name),
				errhint("Changes are available starting from snapshot " INT64_FORMAT ".",
						lineage->end_id));
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("snapshot " INT64_FORMAT " of %s is not an ancestor of snapshot " INT64_FORMAT,
				   from->id, relation->name, relation->snapshot->id),
			errhint("The oldest known ancestor is " INT64_FORMAT ". Use net => true to compare any two snapshots.",
					lineage->end_id));
}

/* ---- identifier columns ---- */

/* Looks up a column by name, raising an error if it does not exist. */
static const LakeColumn *
find_column(const LakeRelation *relation, const char *name)
{
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];

		if ((column->field == NULL && column->missing == NULL) || strcmp(column->name, name) != 0)
			continue;
		binding_require_column(column);
		return column;
	}
	ereport(ERROR,
			errcode(ERRCODE_UNDEFINED_COLUMN),
			errmsg("column \"%s\" of %s does not exist", name,
				   relation->name));
}

/* Converts the identifier_columns argument to a list of field IDs. */
static List *
named_identifiers(const LakeRelation *relation, ArrayType *names)
{
	List	   *fields = NIL;
	Datum	   *values;
	bool	   *nulls;
	int			count;

	deconstruct_array(names, TEXTOID, -1, false, TYPALIGN_INT, &values,
					  &nulls, &count);
	for (int i = 0; i < count; i++)
	{
		const LakeColumn *column;

		if (nulls[i])
			ereport(ERROR,
					errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
					errmsg("identifier_columns must not contain NULL"));
		column = find_column(relation, TextDatumGetCString(values[i]));
		if (column->field->id > LAKE_MAX_USER_FIELD_ID)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("metadata column \"%s\" of %s cannot be an identifier column",
						   column->name, relation->name));
		fields = list_append_unique_int(fields, column->field->id);
	}
	return fields;
}

/* Returns the field IDs of a replica's key, or NIL unless the version has all of them. */
static List *
replica_identifiers(const LakeRelation *relation)
{
	List	   *names = replica_table.key(relation->relid);
	List	   *fields = NIL;

	foreach_ptr(const char, name, names)
	{
		const LakeField *field = relation->columns[get_attnum(relation->relid, name) - 1].field;

		if (field == NULL)
			return NIL;
		fields = lappend_int(fields, field->id);
	}
	return fields;
}

/*
 * Returns the field IDs of a replica's key, or else the schema's identifier field IDs.  Returns NIL
 * unless the foreign table declares all of those fields.
 */
static List *
schema_identifiers(const LakeRelation *relation)
{
	const LakeSchema *schema = relation->schema;
	List	   *fields = NIL;

	if (relation->is_replica && replica_table.key(relation->relid) != NIL)
		return replica_identifiers(relation);
	for (int i = 0; i < schema->identifier_count; i++)
	{
		for (int j = 0; j < relation->column_count; j++)
		{
			const LakeField *field = relation->columns[j].field;

			if (field != NULL && field->id == schema->identifier_ids[i])
				fields = list_append_unique_int(fields, field->id);
		}
		if (list_length(fields) != i + 1)
			return NIL;
	}
	return fields;
}

/* ---- parts ---- */

/* Builds a ChangePart as a bytea Datum. */
static Datum
make_part(const LakeRelation *relation, const LineageStep *step,
		  ChangeKind kind, List *identifiers)
{
	int			count = list_length(identifiers);
	Size		size = offsetof(ChangePart, identifiers) +
		sizeof(int32) * count;
	ChangePart *part = palloc0(size);

	SET_VARSIZE(part, size);
	part->kind = kind;
	part->version_id = relation->snapshot->id;
	part->before_id = step->before_id;
	part->after_id = step->after_id;
	part->identifier_count = count;
	for (int i = 0; i < count; i++)
		part->identifiers[i] = list_nth_int(identifiers, i);
	return PointerGetDatum(part);
}

/* Appends a ChangeRow to rows for each type of change in one step. */
static List *
add_parts(List *rows, const LakeRelation *relation, const LineageStep *step,
		  int32 ordinal, List *identifiers)
{
	for (int kind = 0; kind < CHANGE_KINDS; kind++)
	{
		ChangeRow  *row;

		if (identifiers == NIL && kind != CHANGE_DELETE &&
			kind != CHANGE_INSERT)
			continue;
		row = palloc(sizeof *row);
		row->type = kind_names[kind];
		row->ordinal = ordinal;
		row->snapshot_id = step->after_id;
		row->part = make_part(relation, step, kind, identifiers);
		rows = lappend(rows, row);
	}
	return rows;
}

/*
 * Makes an incomplete lineage begin after its oldest snapshot, and returns the ChangeRows that
 * insert all rows of that one.  They belong to no commit, because without the parent, nobody can
 * tell which rows the snapshot has written itself.
 */
static List *
start_with_oldest(const LakeRelation *relation, SnapshotLineage *lineage)
{
	const LineageStep all = {.before_id = -1, .after_id = lineage->end_id};
	List	   *rows = add_parts(NIL, relation, &all, -1, NIL);

	foreach_ptr(ChangeRow, row, rows)
		row->snapshot_id = -1;
	if (lineage->count > 0 && lineage->steps[0].after_id == lineage->end_id)
	{
		lineage->steps++;
		lineage->count--;
	}
	return rows;
}

List *
changelog_list_parts(const ChangeRequest *request)
{
	const LakeRelation *relation = open_relation(request->relid, request->user, request->to);
	const LakeSnapshot *from = find_start(relation, request->from);
	int64		from_id = from != NULL ? from->id : -1;
	SnapshotLineage lineage = {0};
	List	   *identifiers = request->identifiers != NULL ?
		named_identifiers(relation, request->identifiers) :
		schema_identifiers(relation);
	List	   *rows = NIL;

	if (relation->snapshot == NULL && from != NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("range of changes ends before the first snapshot of %s", relation->name));
	if (relation->snapshot == NULL)
		return NIL;

	/* A reader that continues from here would never see the pending commit. */
	if (relation->snapshot->is_unsettled)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("snapshot " INT64_FORMAT " of %s follows a commit that is still pending",
					   relation->snapshot->id, relation->name),
				errhint("End the range earlier, or wait until that commit has completed or been rolled back."));

	/*
	 * For net changes it only reveals mere compactions, which is not worth
	 * reading segments.
	 */
	if (!request->net ||
		table_segments(lake_current_arena(), relation->table, relation->store,
					   from != NULL ? from->timestamp_ms : PG_INT64_MIN).count == 0)
		lineage = table_lineage(lake_current_arena(), relation->table, relation->store, from_id,
								relation->snapshot->id);

	/*
	 * Net changes do not require one snapshot to be an ancestor of the other.
	 */
	if (request->net && (lineage.count > 0 || !lineage.is_complete))
	{
		LineageStep all = {
			.before_id = from_id,
			.after_id = relation->snapshot->id
		};

		return add_parts(NIL, relation, &all, 0, identifiers);
	}
	if (!lineage.is_complete && request->from == NULL)
		rows = start_with_oldest(relation, &lineage);
	else if (!lineage.is_complete)
		report_missing_ancestor(relation, from, &lineage);
	for (size_t i = 0; i < lineage.count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		rows = add_parts(rows, relation, &lineage.steps[i], (int32) i,
						 identifiers);
	}
	return rows;
}
