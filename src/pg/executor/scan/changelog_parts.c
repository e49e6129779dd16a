/*
 * What lake.changes() is asked for, as a list of parts: for each snapshot on
 * the way the rows that went, that were updated and that came.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

#include "pg/executor/scan/changelog_parts.h"
#include "pg/pending/open_relation.h"
#include "pg/pushdown/changelog_part.h"
#include "pg/relation/relation.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"
#include "table/history.h"
#include "types/type.h"

static const char *const kind_names[CHANGE_KINDS] = {
	[CHANGE_DELETE] = "delete",
	[CHANGE_UPDATE_BEFORE] = "update_before",
	[CHANGE_UPDATE_AFTER] = "update_after",
	[CHANGE_INSERT] = "insert",
};

/* ---- which snapshots ---- */

/* the version up to which changes are told: that of the table if none is given */
static LakeRelation *
open_relation(Oid relid, const int64 *to)
{
	LakeSelector selector = {LAKE_SELECT_SNAPSHOT};

	/* whatever the version is, the scan reads it as one of the past */
	LakeOpen	how = {
		.snapshot = GetActiveSnapshot(),
		.any_version = true
	};

	if (to != NULL)
	{
		selector.snapshot_id = *to;
		how.selector = &selector;
	}
	return lake_relation_open(relid, &how);
}

static pg_noinline void
throw_no_way(const LakeRelation *relation, const int64 *from,
			 const SnapshotLineage *lineage)
{
	if (from == NULL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("the first snapshots of %s have expired",
					   relation->name),
				errhint("Changes are known from snapshot " INT64_FORMAT " on.",
						lineage->end_id));
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("snapshot " INT64_FORMAT " of %s is no ancestor of snapshot " INT64_FORMAT,
				   *from, relation->name, relation->snapshot->id),
			errhint("The oldest ancestor that is known is " INT64_FORMAT "; with net => true any two snapshots can be compared.",
					lineage->end_id));
}

static SnapshotLineage
find_way(const LakeRelation *relation, const int64 *from)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);
	LakeSelector selector = {LAKE_SELECT_SNAPSHOT};
	SnapshotLineage lineage = {.is_complete = true};
	LakeErrorContext frame;

	if (from != NULL)
	{
		/* one that does not exist is an error that names others */
		selector.snapshot_id = *from;
		lake_context_push(&frame, "reading the history of", relation->name);
		relation_resolve(relation, &selector);
		lake_context_pop(&frame);
	}
	if (relation->snapshot != NULL)
		lineage = table_lineage(arena, relation->table, relation->store,
								  from != NULL ? *from : -1,
								  relation->snapshot->id);
	return lineage;
}

/* ---- which columns identify a row ---- */

static const LakeColumn *
find_column(const LakeRelation *relation, const char *name)
{
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];

		if (column->field != NULL && strcmp(column->name, name) == 0)
			return column;
	}
	ereport(ERROR,
			errcode(ERRCODE_UNDEFINED_COLUMN),
			errmsg("column \"%s\" of %s does not exist", name,
				   relation->name));
}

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
					errmsg("column \"%s\" of %s says where a row is, not which one",
						   column->name, relation->name));
		fields = list_append_unique_int(fields, column->field->id);
	}
	return fields;
}

/* those of the schema, if all of them are declared here */
static List *
schema_identifiers(const LakeRelation *relation)
{
	const LakeSchema *schema = relation->schema;
	List	   *fields = NIL;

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

List *
changelog_list_parts(const ChangeRequest *request)
{
	const LakeRelation *relation = open_relation(request->relid, request->to);
	SnapshotLineage lineage = find_way(relation, request->from);
	List	   *identifiers = request->identifiers != NULL ?
		named_identifiers(relation, request->identifiers) :
		schema_identifiers(relation);
	List	   *rows = NIL;

	/* what is compared as a whole need not follow from each other */
	if (request->net && (lineage.count > 0 || !lineage.is_complete))
	{
		LineageStep all = {
			.before_id = request->from != NULL ? *request->from : -1,
			.after_id = relation->snapshot->id
		};

		return add_parts(NIL, relation, &all, 0, identifiers);
	}
	if (!lineage.is_complete)
		throw_no_way(relation, request->from, &lineage);
	for (size_t i = 0; i < lineage.count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		rows = add_parts(rows, relation, &lineage.steps[i], (int32) i,
						 identifiers);
	}
	return rows;
}
