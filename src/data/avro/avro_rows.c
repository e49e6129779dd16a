/*
 * Decodes Avro records into column vectors, one batch at a time.
 *
 * Avro is stored by row, so all requested columns are decoded together, and the
 * others are skipped value by value.  AVRO_MAX_DEPTH bounds all recursion.  Avro
 * specification, "Binary Encoding".
 */
#include "avro/avro_value.h"
#include "base/decimal.h"
#include "data/avro/avro_fields.h"
#include "data/avro/avro_rows.h"
#include "parquet/format/parquet_schema.h"
#include "types/batch.h"
#include "types/row_buffer.h"

/* A batch ends early once it has this many values or bytes of input. */
#define BATCH_VALUES	(UINT64_C(1) << 21)
#define BATCH_BYTES		((size_t) 16 << 20)

struct AvroRows
{
	LakeArena  *arena;
	const AvroNode *schema;
	const ParquetField *root;
	AvroRecordSource source;
	void	   *source_arg;
	ByteCursor	input;
	uint64_t	records_left;	/* in input */

	int		   *outputs;		/* per column, its index in buffer, or -1 */
	LakeSchema	layouts;		/* of the requested columns */
	RowBuffer  *buffer;			/* NULL before the first batch */
	const LakeVector *const *vectors;
	uint64_t	values;			/* appended in this batch */
	uint64_t	value_limit;	/* for the current record */
};

AvroRows *
avro_rows_create(LakeArena *arena, const AvroNode *schema, AvroRecordSource source, void *arg)
{
	AvroRows   *rows = lake_alloc(arena, sizeof *rows);
	size_t		count = (size_t) schema->child_count;

	rows->arena = arena;
	rows->schema = schema;
	rows->root = avro_fields_describe(arena, schema);
	rows->source = source;
	rows->source_arg = arg;
	rows->layouts.fields = lake_alloc_array(arena, count, sizeof(LakeField));
	rows->outputs = lake_alloc_array(arena, count, sizeof(int));
	for (size_t i = 0; i < count; i++)
		rows->outputs[i] = -1;
	return rows;
}

static bool
next_file_block(void *arg, LakeBytes *data, uint64_t *count)
{
	return avro_reader_next_block(arg, data, count);
}

AvroRows *
avro_rows_open(LakeArena *arena, InputFile *file, const char *what)
{
	AvroReader *reader = avro_reader_open(arena, file, what, NULL);

	return avro_rows_create(arena, avro_reader_schema(reader), next_file_block, reader);
}

const ParquetField *
avro_rows_fields(const AvroRows *rows)
{
	return rows->root;
}

/* A row buffer needs a type.  Any that has the field's layout will do. */
static LakeField
layout_field(LakeArena *arena, const ParquetField *field)
{
	static const LakeTypeKind kinds[] = {
		[VECTOR_BOOL] = LAKE_BOOLEAN,[VECTOR_I32] = LAKE_INT,[VECTOR_I64] = LAKE_LONG,
		[VECTOR_I128] = LAKE_DECIMAL,[VECTOR_F32] = LAKE_FLOAT,[VECTOR_F64] = LAKE_DOUBLE,
		[VECTOR_BYTES] = LAKE_BINARY,[VECTOR_LIST] = LAKE_LIST,[VECTOR_MAP] = LAKE_MAP,
		[VECTOR_STRUCT] = LAKE_STRUCT
	};
	LakeType   *type = lake_alloc(arena, sizeof *type);

	if (parquet_unsupported_type(field) != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "Avro field \"%s\" has a %s type that is not supported",
				   field->name, parquet_unsupported_type(field));
	type->kind = kinds[field->layout];
	type->precision = field->precision;
	type->field_count = field->child_count;
	type->fields = lake_alloc_array(arena, (size_t) field->child_count, sizeof(LakeField));
	for (int i = 0; i < field->child_count; i++)
		type->fields[i] = layout_field(arena, field->children[i]);
	return (LakeField) {.name = field->name, .type = type};
}

void
avro_rows_project(AvroRows *rows, int column)
{
	if (rows->outputs[column] >= 0)
		return;
	rows->outputs[column] = rows->layouts.field_count;
	rows->layouts.fields[rows->layouts.field_count++] = layout_field(rows->arena,
																	 rows->root->children[column]);
}

/* ---- values ---- */

static void append_value(AvroRows *rows, const AvroNode *node, const ParquetField *field,
						 VectorBuilder *out);

/* Returns the number of vectors to which a NULL adds a slot. */
static uint64_t
null_width(const ParquetField *field)
{
	uint64_t	width = 1;

	for (int i = 0; field->shape == PARQUET_STRUCT && i < field->child_count; i++)
		width += null_width(field->children[i]);
	return width;
}

static void
append_bytes(const ParquetField *field, LakeBytes bytes, VectorBuilder *out)
{
	LakeInt128	number;

	if (field->layout == VECTOR_BYTES)
		vector_append_bytes(out, bytes);
	else if (!decimal_from_bytes(bytes.data, bytes.len, &number) ||
			 (field->layout == VECTOR_I64 && number != (int64_t) number))
		lake_throw(LAKE_ERROR_CORRUPT, "Avro field \"%s\" has a decimal that exceeds its precision",
				   field->name);
	else if (field->layout == VECTOR_I64)
		vector_append_i64(out, (int64_t) number);
	else
		vector_append_i128(out, number);
}

static void
append_members(AvroRows *rows, const AvroNode *record, const ParquetField *field,
			   VectorBuilder *out)
{
	for (int i = 0; i < record->child_count; i++)
		append_value(rows, record->children[i], field->children[i], vector_child(out, i));
}

/* Appends an array or a map. */
static void
append_items(AvroRows *rows, const AvroNode *node, const ParquetField *field, VectorBuilder *out)
{
	const AvroNode *item = node->children[0];
	int			last = field->child_count - 1;
	uint64_t	left = 0;
	uint32_t	count = 0;

	for (; avro_read_item(&rows->input, &left); count++)
	{
		if (rows->values > rows->value_limit)
			lake_throw(LAKE_ERROR_LIMIT, "Avro record has more than %llu values",
					   (unsigned long long) AVRO_MAX_RECORD_VALUES);
		if (node->type == AVRO_TYPE_MAP)
			vector_append_bytes(vector_child(out, 0), avro_read_bytes(&rows->input));
		if (node->type == AVRO_TYPE_ARRAY && field->shape == PARQUET_MAP)
			append_members(rows, item, field, out);
		else
			append_value(rows, item, field->children[last], vector_child(out, last));
	}
	vector_append_list(out, count);
}

static void
append_value(AvroRows *rows, const AvroNode *node, const ParquetField *field, VectorBuilder *out)
{
	ByteCursor *input = &rows->input;

	rows->values++;
	node = avro_read_branch(input, node);
	switch (node->type)
	{
		case AVRO_TYPE_NULL:
		case AVRO_TYPE_UNION:	/* unions cannot be nested */
			rows->values += null_width(field) - 1;
			vector_append_null(out);
			break;
		case AVRO_TYPE_BOOLEAN:
			vector_append_bool(out, cursor_u8(input) != 0);
			break;
		case AVRO_TYPE_INT:
			vector_append_i32(out, avro_read_int(input));
			break;
		case AVRO_TYPE_LONG:
			vector_append_i64(out, avro_read_long(input));
			break;
		case AVRO_TYPE_FLOAT:
			vector_append_f32(out, avro_read_float(input));
			break;
		case AVRO_TYPE_DOUBLE:
			vector_append_f64(out, avro_read_double(input));
			break;
		case AVRO_TYPE_BYTES:
		case AVRO_TYPE_STRING:
			append_bytes(field, avro_read_bytes(input), out);
			break;
		case AVRO_TYPE_FIXED:
			append_bytes(field,
						 (LakeBytes) {cursor_take(input, node->fixed_size), node->fixed_size}, out);
			break;
		case AVRO_TYPE_ENUM:
			{
				LakeBytes	symbol = avro_read_symbol(input, node);

				/* One byte of input can stand for a long symbol. */
				rows->values += symbol.len / sizeof symbol;
				vector_append_bytes(out, symbol);
				break;
			}
		case AVRO_TYPE_RECORD:
			vector_append_struct(out);
			append_members(rows, node, field, out);
			break;
		case AVRO_TYPE_ARRAY:
		case AVRO_TYPE_MAP:
			append_items(rows, node, field, out);
			break;
	}
}

/* ---- batches ---- */

static void
append_record(AvroRows *rows)
{
	VectorBuilder *columns = row_buffer_columns(rows->buffer);

	rows->value_limit = rows->values + AVRO_MAX_RECORD_VALUES;
	for (int i = 0; i < rows->schema->child_count; i++)
	{
		if (rows->outputs[i] < 0)
			avro_skip_value(&rows->input, rows->schema->children[i]);
		else
			append_value(rows, rows->schema->children[i], rows->root->children[i],
						 &columns[rows->outputs[i]]);
	}
	row_buffer_end_row(rows->buffer);
}

/* Makes sure that the input has another record.  Returns false at the end. */
static bool
fill_input(AvroRows *rows)
{
	while (rows->records_left == 0)
	{
		LakeBytes	data;

		if (rows->input.pos != rows->input.end)
			lake_throw(LAKE_ERROR_CORRUPT, "Avro block has extra data after its records");
		if (!rows->source(rows->source_arg, &data, &rows->records_left))
			return false;
		cursor_init(&rows->input, data.len == 0 ? (const void *) "" : data.data, data.len,
					"Avro record");
	}
	return true;
}

uint32_t
avro_rows_next(AvroRows *rows)
{
	uint32_t	count = 0;
	size_t		bytes = 0;

	if (rows->buffer == NULL)
		rows->buffer = row_buffer_create(rows->arena, &rows->layouts);
	row_buffer_truncate(rows->buffer, 0);
	rows->values = 0;
	while (count < BATCH_MAX_ROWS && rows->values < BATCH_VALUES && bytes < BATCH_BYTES &&
		   fill_input(rows))
	{
		const uint8_t *start = rows->input.pos;

		append_record(rows);
		bytes += (size_t) (rows->input.pos - start);
		rows->records_left--;
		count++;
	}
	return row_buffer_batch(rows->buffer, 0, &rows->vectors);
}

const LakeVector *
avro_rows_column(const AvroRows *rows, int column)
{
	return rows->vectors[rows->outputs[column]];
}
