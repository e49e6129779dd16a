/*
 * Appending tuples to a columnar row buffer.
 *
 * Each field of the lake schema takes its value from a column of the foreign
 * table or, if there is none, from its write default or NULL.  The mapping is
 * resolved when the writer is created.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "pg/datum/datum_writer.h"
#include "pg/datum/from_datum.h"
#include "pg/datum/from_datum_scalar.h"
#include "pg/executor/modify/row_writer.h"
#include "pg/relation/column_binding.h"
#include "pg/util/runtime_pg.h"
#include "table/write_default.h"
#include "types/vector.h"

typedef struct RowField
{
	int			attribute;		/* index in the slot, or -1 if none */
	DatumWriter *datum;			/* converter, if there is an attribute */
	const LakeVector *default_value;	/* write default, or NULL */
} RowField;

/* A metadata column, such as _file, or a missing one.  It must be NULL in a new row. */
typedef struct ReservedAttribute
{
	int			attribute;
	LakeColumn	column;
} ReservedAttribute;

struct RowWriter
{
	MemoryContext row_context;	/* reset for each row */
	int			field_count;
	RowField   *fields;			/* one per field of the schema */
	int			column_count;
	ColumnWriter *columns;		/* the fields that have an attribute */
	int			reserved_count;
	ReservedAttribute *reserved;
};

/* Reports an attempt to write to such a column. */
static pg_noinline void
throw_reserved(const LakeColumn *column)
{
	binding_require_column(column);
	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("cannot write to metadata column \"%s\"", column->name),
			errhint("List the other columns in the statement."));
}

/* ---- creation ---- */

static bool
is_reserved(const LakeField *field)
{
	return field->id > LAKE_MAX_USER_FIELD_ID || field->is_generated;
}

/* Reports a column that was added after the write schema was chosen. */
static pg_noinline void
throw_no_field(const LakeRelation *relation, const LakeColumn *column)
{
	ereport(ERROR,
			errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			errmsg("column \"%s\" of foreign table \"%s\" did not exist when the transaction first wrote to the lake table",
				   column->name, relation->name),
			errhint("The transaction might succeed if retried."));
}

/*
 * Writing a column must not change another one, even one that is not written.
 */
static void
check_unshared(const LakeRelation *relation, const LakeColumn *column)
{
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *other = &relation->columns[i];

		if (other->attnum != column->attnum && other->field != NULL &&
			other->field->id == column->field->id)
			binding_report_duplicate(relation->name, column->name, other->name,
									 column->field);
	}
}

/* Sets a column as the source of its field's values. */
static void
bind_field(RowWriter *writer, const LakeRelation *relation,
		   const LakeSchema *schema, const LakeColumn *column)
{
	int			index = binding_field_index(schema, column->field->id);
	RowField   *field;

	if (index < 0)
		throw_no_field(relation, column);
	field = &writer->fields[index];
	check_unshared(relation, column);
	field->attribute = column->attnum - 1;
	field->datum = datum_writer_create(schema->fields[index].type,
									   schema->fields[index].required,
									   column->type_oid, column->typmod,
									   column->name);
}

/*
 * Adds a column to the writer.  A metadata column is an error if it is
 * explicitly assigned, and is otherwise checked for each row.
 */
static void
add_column(RowWriter *writer, const LakeRelation *relation,
		   const LakeSchema *schema, const LakeColumn *column,
		   bool is_assigned)
{
	ReservedAttribute *reserved;

	if (column->missing == NULL && !is_reserved(column->field))
	{
		bind_field(writer, relation, schema, column);
		return;
	}
	if (is_assigned)
		throw_reserved(column);
	reserved = &writer->reserved[writer->reserved_count++];
	reserved->attribute = column->attnum - 1;
	reserved->column = *column;
	reserved->column.name = pstrdup(column->name);
}

/* Sets up the default for a field that has no column. */
static void
set_default(RowField *field, const LakeField *source)
{
	field->default_value = write_default_vector(lake_arena_of(CurrentMemoryContext),
												source);
	if (field->default_value == NULL && source->required)
		ereport(ERROR,
				errcode(ERRCODE_NOT_NULL_VIOLATION),
				errmsg("required lake column \"%s\" has no value and no write default",
					   name_from_lake(source->name)),
				errhint("Add the column to the foreign table."));
}

RowWriter *
row_writer_create(MemoryContext context, const LakeRelation *relation,
				  const LakeSchema *schema, const Bitmapset *columns)
{
	MemoryContext caller = MemoryContextSwitchTo(context);
	RowWriter  *writer = palloc0(sizeof *writer);

	writer->row_context = AllocSetContextCreate(context, "lake row writer",
												ALLOCSET_SMALL_SIZES);
	writer->field_count = schema->field_count;
	writer->fields = palloc0(sizeof *writer->fields *
							 (schema->field_count + 1));
	writer->columns = palloc(sizeof *writer->columns * schema->field_count);
	writer->reserved = palloc0(sizeof *writer->reserved *
							   (relation->column_count + 1));
	for (int i = 0; i < schema->field_count; i++)
		writer->fields[i].attribute = -1;
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];

		if ((column->field != NULL || column->missing != NULL) &&
			(columns == NULL || bms_is_member(column->attnum, columns)))
			add_column(writer, relation, schema, column, columns != NULL);
	}
	for (int i = 0; i < schema->field_count; i++)
	{
		if (writer->fields[i].attribute < 0)
			set_default(&writer->fields[i], &schema->fields[i]);
		else
			writer->columns[writer->column_count++] =
				(ColumnWriter) {writer->fields[i].datum, writer->fields[i].attribute, i};
	}
	MemoryContextSwitchTo(caller);
	return writer;
}

/* ---- rows ---- */

static void
append_default(const RowField *field, VectorBuilder *out)
{
	if (field->default_value == NULL)
		vector_append_null(out);
	else
		vector_append_copy(out, field->default_value, 0);
}

/* Raises an error unless all metadata columns of the row are NULL. */
static void
check_reserved(const RowWriter *writer, const TupleTableSlot *slot)
{
	for (int i = 0; i < writer->reserved_count; i++)
	{
		if (!slot->tts_isnull[writer->reserved[i].attribute])
			throw_reserved(&writer->reserved[i].column);
	}
}

/* An error leaves an incomplete row, which the next call discards. */
void
row_writer_append(RowWriter *writer, RowBuffer *rows, TupleTableSlot *slot)
{
	MemoryContext caller;
	VectorBuilder *out;

	slot_getallattrs(slot);
	MemoryContextReset(writer->row_context);
	caller = MemoryContextSwitchTo(writer->row_context);
	if (unlikely(writer->reserved_count > 0))
		check_reserved(writer, slot);
	row_buffer_cancel_row(rows);
	out = row_buffer_columns(rows);
	datum_writer_put_row(writer->columns, writer->column_count, slot->tts_values,
						 slot->tts_isnull, out);
	if (writer->column_count < writer->field_count)
	{
		for (int i = 0; i < writer->field_count; i++)
		{
			if (writer->fields[i].attribute < 0)
				append_default(&writer->fields[i], &out[i]);
		}
	}
	row_buffer_end_row(rows);
	MemoryContextSwitchTo(caller);
}

bool
row_writer_takes_columns(const RowWriter *writer)
{
	return writer->reserved_count == 0;
}

void
row_writer_append_columns(RowWriter *writer, RowBuffer *rows, uint32 count, ColumnAppender append,
						  void *arg)
{
	MemoryContext caller = MemoryContextSwitchTo(writer->row_context);
	VectorBuilder *out;

	row_buffer_cancel_row(rows);
	out = row_buffer_columns(rows);
	for (int i = 0; i < writer->field_count; i++)
	{
		const RowField *field = &writer->fields[i];

		MemoryContextReset(writer->row_context);
		if (field->attribute >= 0)
			append(arg, field->attribute, field->datum, count, &out[i]);
		for (uint32 row = 0; field->attribute < 0 && row < count; row++)
			append_default(field, &out[i]);
	}
	row_buffer_end_rows(rows, count);
	MemoryContextSwitchTo(caller);
}
