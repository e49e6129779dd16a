/*
 * Computation of the partition tuples of rows, for writers.
 *
 * Transforms are applied one column at a time.  Input is often ordered by the
 * source column, so we reuse the previous result when a value repeats.
 *
 * Iceberg spec, "Partitioning", "Partition Transforms".
 */
#include <string.h>

#include "base/bytes.h"
#include "base/decimal.h"
#include "compute/partition_key.h"
#include "data/write/partition_values.h"
#include "types/batch.h"

/* ---- computing the tuples of a batch ---- */

/* The path to a source column, linked from the leaf up to the top level. */
typedef struct SourcePath
{
	const struct SourcePath *above;
	int			place;			/* index among its sibling fields */
	const LakeType *type;
	int			depth;			/* number of enclosing structs */
} SourcePath;

typedef struct RowField
{
	const PartitionField *field;	/* NULL for the void transform */
	const SourcePath *source;
	ValueForm	form;			/* form of the results */
	LakeValue  *results;		/* BATCH_MAX_ROWS transformed values */
} RowField;

struct PartitionRows
{
	LakeArena  *arena;
	const LakePartitionSpec *spec;
	RowField   *fields;			/* one per field of the spec */
	LakeArena  *scratch;		/* reset for each batch */
	LakeBuffer	bytes;			/* encoded tuples */
	uint32_t   *starts;			/* BATCH_MAX_ROWS + 1 offsets into bytes */
	LakeValue  *tuple;
};

static const SourcePath *
find_source(LakeArena *arena, const LakeField *fields, int count, int32_t id,
			const SourcePath *above)
{
	int			i = lake_fields_find_member(fields, count, id);
	SourcePath *path;

	if (i < 0)
		return NULL;
	path = lake_alloc(arena, sizeof *path);
	*path = (SourcePath) {above, i, fields[i].type, above == NULL ? 0 : above->depth + 1};
	if (fields[i].id == id)
		return path;
	return find_source(arena, path->type->fields, path->type->field_count, id, path);
}

PartitionRows *
partition_rows_create(LakeArena *arena, const LakeSchema *schema,
					  const LakePartitionSpec *spec)
{
	PartitionRows *rows = lake_alloc(arena, sizeof *rows);
	size_t		count = (size_t) spec->field_count;

	rows->arena = arena;
	rows->spec = spec;
	rows->scratch = lake_arena_create(arena, "lake partition rows");
	rows->fields = lake_alloc_array(arena, count, sizeof *rows->fields);
	rows->tuple = lake_alloc_array(arena, count, sizeof *rows->tuple);
	rows->starts = lake_alloc_array(arena, BATCH_MAX_ROWS + 1,
									sizeof *rows->starts);
	buffer_init(&rows->bytes, arena);
	for (size_t i = 0; i < count; i++)
	{
		RowField   *field = &rows->fields[i];

		field->form = partition_form(&spec->fields[i]);
		field->results = lake_alloc_array(arena, BATCH_MAX_ROWS,
										  sizeof *field->results);
		for (int row = 0; row < BATCH_MAX_ROWS; row++)
			field->results[row].is_null = true;
		if (spec->fields[i].transform.kind == TRANSFORM_VOID)
			continue;
		field->field = &spec->fields[i];
		field->source = find_source(arena, schema->fields,
									schema->field_count,
									spec->fields[i].source_id, NULL);
		if (field->source == NULL || field->form == VALUE_NONE)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "source column of partition field \"%s\" does not exist",
					   spec->fields[i].name);
	}
	return rows;
}

/*
 * Returns the source column's vector.  *nulls, allocated only if needed,
 * flags the rows in which an enclosing struct is NULL.
 */
static const LakeVector *
source_vector(const PartitionRows *rows, const SourcePath *source,
			  const LakeVector *const *columns, uint8_t **nulls)
{
	const LakeVector *outer;

	if (source->above == NULL)
		return columns[source->place];
	outer = source_vector(rows, source->above, columns, nulls);
	if (outer->nulls != NULL)
	{
		if (*nulls == NULL)
			*nulls = lake_alloc(rows->scratch, outer->count);
		for (uint32_t i = 0; i < outer->count; i++)
			(*nulls)[i] |= outer->nulls[i];
	}
	return outer->children[source->place];
}

/*
 * Tests whether a result can be reused; always false for floats and decimals.
 */
static bool
is_same_value(ValueForm form, const LakeValue *a, const LakeValue *b)
{
	if (form == VALUE_INTEGER)
		return a->i == b->i;
	if (form != VALUE_BYTES || a->bytes.len != b->bytes.len)
		return false;
	return a->bytes.len == 0 ||
		memcmp(a->bytes.data, b->bytes.data, a->bytes.len) == 0;
}

/* Applies one field's transform to the rows, filling field->results. */
static void
transform_rows(PartitionRows *rows, RowField *field,
			   const LakeVector *const *columns, const uint32_t *selection,
			   uint32_t first, uint32_t count)
{
	const LakeType *type = field->source->type;
	ValueForm	form = value_form(type);
	uint8_t    *nulls = NULL;
	const LakeVector *vector = source_vector(rows, field->source, columns,
											 &nulls);
	LakeValue	last = {.is_null = true};
	LakeValue	result = {.is_null = true};

	for (uint32_t i = 0; i < count; i++)
	{
		uint32_t	row = selection == NULL ? first + i : selection[i];
		LakeValue	value;

		if (vector_is_null(vector, row) || (nulls != NULL && nulls[row] != 0))
		{
			field->results[i].is_null = true;
			continue;
		}
		lake_value_from_slot(type, vector_value(vector, row), &value);
		if (last.is_null || !is_same_value(form, &last, &value))
		{
			transform_apply(&field->field->transform, type, &value, &result);
			last = value;
		}
		field->results[i] = result;
	}
}

KeyRows
partition_rows_keys(PartitionRows *rows, const LakeVector *const *columns,
					const uint32_t *selection, uint32_t first, uint32_t count)
{
	const LakePartitionSpec *spec = rows->spec;
	size_t		size = sizeof spec->id +
		(size_t) spec->field_count * PARTITION_KEY_FIXED;
	uint8_t    *end;

	lake_arena_reset(rows->scratch);
	size *= count;
	for (int i = 0; i < spec->field_count; i++)
	{
		RowField   *field = &rows->fields[i];

		if (field->field == NULL)
			continue;
		transform_rows(rows, field, columns, selection, first, count);
		for (uint32_t row = 0; field->form == VALUE_BYTES && row < count;
			 row++)
			size += partition_key_extra(field->form, &field->results[row]);
	}
	if (size > KEY_SET_MAX_BYTES)
		lake_throw(LAKE_ERROR_LIMIT,
				   "partition values of %u rows exceed the limit of %zu bytes",
				   count, KEY_SET_MAX_BYTES);
	rows->bytes.len = 0;
	buffer_reserve(&rows->bytes, size);
	end = rows->bytes.data;
	for (uint32_t row = 0; row < count; row++)
	{
		rows->starts[row] = (uint32_t) (end - rows->bytes.data);
		memcpy(end, &spec->id, sizeof spec->id);
		end += sizeof spec->id;
		for (int i = 0; i < spec->field_count; i++)
		{
			const RowField *field = &rows->fields[i];

			if (field->form != VALUE_NONE)
				end = partition_key_put(end, field->form, &field->results[row]);
		}
	}
	rows->starts[count] = (uint32_t) (end - rows->bytes.data);
	return (KeyRows)
	{
		count, rows->bytes.data, rows->starts
	};
}

const LakeValue *
partition_rows_tuple(PartitionRows *rows, uint32_t row)
{
	for (int i = 0; i < rows->spec->field_count; i++)
		rows->tuple[i] = rows->fields[i].results[row];
	return rows->tuple;
}

/* ---- validating partition values ---- */

/*
 * Finds the field's decimal source column, and throws OUT_OF_RANGE if
 * truncating its value in this row exceeds the column's precision.
 */
static void
check_truncated(const PartitionField *field, const LakeField *columns, int count,
				const LakeVector *const *vectors, uint32_t row)
{
	for (int i = 0; i < count; i++)
	{
		const LakeType *type = columns[i].type;
		LakeValue	value;

		if (vector_is_null(vectors[i], row))
			continue;
		if (type->kind == LAKE_STRUCT)
			check_truncated(field, type->fields, type->field_count,
							(const LakeVector *const *) vectors[i]->children,
							row);
		if (columns[i].id != field->source_id)
			continue;
		lake_value_from_slot(type, vector_value(vectors[i], row), &value);
		transform_apply(&field->transform, type, &value, &value);
		if (!decimal_fits(value.decimal, type->precision))
			lake_throw(LAKE_ERROR_OUT_OF_RANGE,
					   "value of partition field \"%s\" is out of range: result of %s has more than %d digits",
					   field->name,
					   field->transform.text, type->precision);
	}
}

void
partition_check_last_rows(const LakePartitionSpec *spec, const RowBuffer *buffer, uint32_t count)
{
	for (int i = 0; i < spec->field_count; i++)
	{
		const PartitionField *field = &spec->fields[i];
		const LakeSchema *schema;
		const LakeVector *const *vectors;
		uint32_t	end;

		if (field->transform.kind != TRANSFORM_TRUNCATE ||
			partition_form(field) != VALUE_DECIMAL)
			continue;
		schema = row_buffer_schema(buffer);
		end = row_buffer_last_batch(buffer, &vectors);
		for (uint32_t row = end - count; row < end; row++)
			check_truncated(field, schema->fields, schema->field_count, vectors, row);
	}
}
