/*
 * Slots to rows in memory: where each field of a table gets its value from, and
 * what it may be.
 *
 * A field that no column gives has its write default or is NULL.  What a row
 * needs is settled when the writer is made, so that a row is one call a column.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "pg/datum/datum_writer.h"
#include "pg/datum/from_datum.h"
#include "pg/executor/modify/row_writer.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/relation.h"
#include "pg/util/runtime_pg.h"
#include "table/write_default.h"
#include "types/row_buffer.h"
#include "types/type.h"
#include "types/vector.h"

typedef struct RowField
{
	int			attribute;		/* index in the slot; -1: none gives it */
	DatumWriter *datum;			/* with attribute */
	const LakeVector *absent;	/* without attribute: the default, or NULL */
} RowField;

/* an attribute that shows what the lake says of rows */
typedef struct ReservedAttribute
{
	int			attribute;
	const char *name;
} ReservedAttribute;

struct RowWriter
{
	MemoryContext work;			/* of one row's values */
	int			field_count;
	RowField   *fields;			/* by the schema's fields */
	int			reserved_count;
	ReservedAttribute *reserved;
};

static pg_noinline void
throw_reserved(const char *name)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot write to column \"%s\": it shows what the lake says of a row",
					name)));
}

/* ---- creation ---- */

static bool
is_reserved(const LakeField *field)
{
	return field->id > LAKE_MAX_USER_FIELD_ID;
}

/* the table has got the column since the schema was read */
static pg_noinline void
throw_no_field(const LakeRelation *relation, const LakeColumn *column)
{
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 errmsg("column \"%s\" of foreign table \"%s\" is not in the version of the lake table that the transaction began to write to",
					column->name, relation->name),
			 errhint("The transaction might succeed if retried.")));
}

/* Writing a column must not change another one, even one that is not written. */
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

static void
give_field(RowWriter *writer, const LakeRelation *relation,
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

static void
add_column(RowWriter *writer, const LakeRelation *relation,
		   const LakeSchema *schema, const LakeColumn *column,
		   bool is_chosen)
{
	ReservedAttribute *reserved;

	if (!is_reserved(column->field))
	{
		give_field(writer, relation, schema, column);
		return;
	}
	if (is_chosen)
		throw_reserved(column->name);
	reserved = &writer->reserved[writer->reserved_count++];
	reserved->attribute = column->attnum - 1;
	reserved->name = pstrdup(column->name);
}

static void
set_absent(RowField *field, const LakeField *source)
{
	field->absent = write_default_vector(lake_arena_of(CurrentMemoryContext),
										 source);
	if (field->absent == NULL && source->required)
		ereport(ERROR,
				(errcode(ERRCODE_NOT_NULL_VIOLATION),
				 errmsg("lake column \"%s\" is required, has no write default and is not given",
						name_from_lake(source->name)),
				 errhint("Declare a column for it.")));
}

RowWriter *
row_writer_create(MemoryContext context, const LakeRelation *relation,
				  const LakeSchema *schema, const Bitmapset *columns)
{
	MemoryContext caller = MemoryContextSwitchTo(context);
	RowWriter  *writer = palloc0(sizeof *writer);

	writer->work = AllocSetContextCreate(context, "lake row writer",
										 ALLOCSET_SMALL_SIZES);
	writer->field_count = schema->field_count;
	writer->fields = palloc0(sizeof *writer->fields *
							 (schema->field_count + 1));
	writer->reserved = palloc0(sizeof *writer->reserved *
							   (relation->column_count + 1));
	for (int i = 0; i < schema->field_count; i++)
		writer->fields[i].attribute = -1;
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];

		if (column->field != NULL &&
			(columns == NULL || bms_is_member(column->attnum, columns)))
			add_column(writer, relation, schema, column, columns != NULL);
	}
	for (int i = 0; i < schema->field_count; i++)
	{
		if (writer->fields[i].attribute < 0)
			set_absent(&writer->fields[i], &schema->fields[i]);
	}
	MemoryContextSwitchTo(caller);
	return writer;
}

/* ---- rows ---- */

static void
put_absent(const RowField *field, VectorBuilder *out)
{
	if (field->absent == NULL)
		vector_append_null(out);
	else
		vector_append_copy(out, field->absent, 0);
}

static void
check_reserved(const RowWriter *writer, const TupleTableSlot *slot)
{
	for (int i = 0; i < writer->reserved_count; i++)
	{
		if (!slot->tts_isnull[writer->reserved[i].attribute])
			throw_reserved(writer->reserved[i].name);
	}
}

/* an error leaves an incomplete row behind, which goes when the next one comes */
void
row_writer_append(RowWriter *writer, RowBuffer *rows, TupleTableSlot *slot)
{
	MemoryContext caller;
	const Datum *values;
	const bool *nulls;

	slot_getallattrs(slot);
	values = slot->tts_values;
	nulls = slot->tts_isnull;
	MemoryContextReset(writer->work);
	caller = MemoryContextSwitchTo(writer->work);
	if (unlikely(writer->reserved_count > 0))
		check_reserved(writer, slot);
	row_buffer_cancel_row(rows);
	for (int i = 0; i < writer->field_count; i++)
	{
		const RowField *field = &writer->fields[i];
		VectorBuilder *out = row_buffer_column(rows, i);

		if (likely(field->attribute >= 0))
			datum_writer_put(field->datum, values[field->attribute],
							 nulls[field->attribute], out);
		else
			put_absent(field, out);
	}
	row_buffer_end_row(rows);
	MemoryContextSwitchTo(caller);
}
