/*
 * Reads the record keys and ordering values of Hudi's base files and log blocks.
 *
 * A record is deleted by a delete block, or by a row that is marked as deleted.
 * A delete without an ordering value has the integer 0 in its place.  Hudi
 * technical specification, "Delete Block" and "Record Mergers".
 */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "avro/avro_value.h"
#include "base/decimal.h"
#include "data/read/delete_scan.h"
#include "hudi/hudi_keys.h"
#include "hudi/hudi_kryo.h"
#include "types/batch.h"

/* Versions of delete blocks */
#define KRYO_DELETES		2
#define AVRO_DELETES		3

/* The scale of a decimal in a delete block */
#define WRAPPED_SCALE		15

/* Positions in HudiKeyColumns.fields */
enum
{
	COLUMN_KEY,
	COLUMN_IS_DELETED,
	COLUMN_OPERATION,
	COLUMN_ORDERING				/* and all following */
};

/* The branches of the union that holds a delete's ordering value */
typedef enum WrappedType
{
	WRAPPED_NULL,
	WRAPPED_BOOLEAN,
	WRAPPED_INT,
	WRAPPED_LONG,
	WRAPPED_FLOAT,
	WRAPPED_DOUBLE,
	WRAPPED_BYTES,
	WRAPPED_STRING,
	WRAPPED_DATE,
	WRAPPED_DECIMAL,
	WRAPPED_TIME,
	WRAPPED_TIMESTAMP
} WrappedType;

static const LakeType string_type = {.kind = LAKE_STRING};
static const LakeType boolean_type = {.kind = LAKE_BOOLEAN};

/* ---- columns ---- */

/* Without meta fields, the key is the text of the key column. */
static LakeField
key_column(const HudiConfig *config, const LakeSchema *schema)
{
	const LakeField *field = config->has_meta_fields ?
		lake_schema_find_name(schema, HUDI_KEY_COLUMN) :
		config->key_fields.count == 1 ? lake_schema_find_name(schema, config->key_fields.names[0]) :
		NULL;

	if (field == NULL ||
		(field->type->kind != LAKE_STRING && field->type->kind != LAKE_INT &&
		 field->type->kind != LAKE_LONG))
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "merging Hudi log files without meta fields requires a single string or integer key");
	return *field;
}

static bool
is_in_millis(const HudiSchema *schema, const char *name)
{
	lake_check_interrupts();
	for (int i = 0; i < schema->declared->child_count; i++)
	{
		const ParquetField *field = schema->declared->children[i];

		if (strcmp(field->name, name) == 0)
			return (field->logical == PARQUET_LOGICAL_TIMESTAMP ||
					field->logical == PARQUET_LOGICAL_TIME) &&
				field->unit == PARQUET_MILLIS;
	}
	return false;
}

const HudiKeyColumns *
hudi_key_columns(LakeArena *arena, const HudiConfig *config, const HudiSchema *schema)
{
	HudiKeyColumns *columns = lake_alloc(arena, sizeof *columns);
	LakeField  *fields = lake_alloc_array(arena,
										  (size_t) config->ordering_fields.count + COLUMN_ORDERING,
										  sizeof *fields);
	NameMapping *mapping;

	fields[COLUMN_KEY] = key_column(config, &schema->schema);
	fields[COLUMN_IS_DELETED] = (LakeField) {.id = LAKE_MAX_USER_FIELD_ID,
											 .name = "_hoodie_is_deleted", .type = &boolean_type};
	fields[COLUMN_OPERATION] = (LakeField) {.id = LAKE_MAX_USER_FIELD_ID - 1,
											.name = "_hoodie_operation", .type = &string_type};
	columns->count = COLUMN_ORDERING;
	for (int i = 0; i < config->ordering_fields.count; i++)
	{
		const char *name = config->ordering_fields.names[i];
		const LakeField *field = lake_schema_find_name(&schema->schema, name);

		if (field == NULL ? strchr(name, '.') != NULL : value_form(field->type) == VALUE_NONE)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "Hudi ordering field \"%s\" is nested, which is not supported", name);

		/*
		 * Like Hudi, fall back on the order of commits if there is no such
		 * column.
		 */
		if (field != NULL)
			fields[columns->count++] = *field;
		columns->has_millis |= is_in_millis(schema, name) ||
			(field != NULL && field->type->is_in_millis);
	}
	columns->fields = fields;
	columns->mapping = mapping = name_mapping_create(arena, fields, columns->count);
	mapping->overrides_ids = mapping->ignores_case = true;
	return columns;
}

const Predicate *
hudi_keys_filter(LakeArena *arena, const LakeField *field, const KeySet *keys)
{
	uint32_t	count = key_set_count(keys);
	LakeValue  *values = lake_alloc_array(arena, count + 1, sizeof *values);

	for (uint32_t i = 0; i < count; i++)
		values[i].bytes = key_set_get(keys, i);
	return predicate_normalize(arena,
							   predicate_leaf(arena, PREDICATE_IN, field, values, (int) count));
}

/* ---- ordering values ---- */

static void
append_unsigned(LakeBuffer *out, uint64_t number)
{
	number = __builtin_bswap64(number);
	buffer_append(out, &number, sizeof number);
}

/* Appends bytes that sort like the value in Java, with NULL first. */
static void
append_ordering(LakeBuffer *out, ValueForm form, const LakeValue *value)
{
	const uint64_t sign = UINT64_C(1) << 63;
	uint64_t	bits;

	buffer_append_byte(out, !value->is_null);
	if (value->is_null)
		return;
	if (form == VALUE_INTEGER)
		append_unsigned(out, (uint64_t) value->i ^ sign);
	else if (form == VALUE_FLOAT)
	{
		memcpy(&bits, &value->d, sizeof bits);
		append_unsigned(out, isnan(value->d) ? UINT64_MAX : bits & sign ? ~bits : bits | sign);
	}
	else if (form == VALUE_DECIMAL)
	{
		append_unsigned(out, (uint64_t) (value->decimal >> 64) ^ sign);
		append_unsigned(out, (uint64_t) value->decimal);
	}
	else
	{
		for (size_t i = 0; i < value->bytes.len; i++)
		{
			buffer_append_byte(out, value->bytes.data[i]);
			if (value->bytes.data[i] == 0)
				buffer_append_byte(out, 1);
		}
		buffer_append(out, "\0", 2);
	}
}

/* ---- rows ---- */

typedef struct RowReader
{
	const HudiKeyColumns *columns;
	int		   *sources;		/* per column, its index in the batch, or -1 */
	LakeBuffer	ordering;
	const DeleteScan *scan;
	bool		is_partial;
	HudiRecordVisitor visit;
	void	   *arg;
} RowReader;

static LakeValue
value_at(const RowReader *reader, const LakeVector *const *vectors, int column, uint32_t row)
{
	int			source = reader->sources[column];
	LakeValue	value = {.is_null = true};

	if (source >= 0 && !vector_is_null(vectors[source], row))
	{
		value.is_null = false;
		lake_value_from_slot(reader->columns->fields[column].type,
							 vector_value(vectors[source], row), &value);
	}
	return value;
}

/* Flink's changelog marks a delete with "D", and the old row of an update with "-U". */
static bool
is_marked_deleted(const RowReader *reader, const LakeVector *const *vectors, uint32_t row)
{
	LakeValue	flag = value_at(reader, vectors, COLUMN_IS_DELETED, row);
	LakeValue	operation = value_at(reader, vectors, COLUMN_OPERATION, row);

	return (!flag.is_null && flag.i != 0) ||
		(!operation.is_null && operation.bytes.len > 0 &&
		 (operation.bytes.data[0] == 'D' || operation.bytes.data[0] == '-'));
}

static void
take_rows(void *arg, const LakeVector *const *vectors, uint32_t count)
{
	RowReader  *reader = arg;
	const HudiKeyColumns *columns = reader->columns;
	const DeleteScan *scan = reader->scan;
	uint8_t		is_wanted[BATCH_MAX_ROWS] = {};
	char		digits[24];

	if (scan->wanted != NULL)
		bitmap_mark(scan->wanted, (uint64_t) scan->position, count, is_wanted);
	for (uint32_t row = 0; row < count; row++)
	{
		HudiRecord	record = {.row = scan->position + row, .is_partial = reader->is_partial};
		LakeValue	value;

		if (scan->wanted != NULL && !is_wanted[row])
			continue;
		value = value_at(reader, vectors, COLUMN_KEY, row);
		record.key = value.bytes;

		/* Every record can refer to the same long key or ordering value. */
		lake_check_interrupts();
		if (value.is_null)
			lake_throw(LAKE_ERROR_CORRUPT, "Hudi record has no key");
		if (columns->fields[COLUMN_KEY].type->kind != LAKE_STRING)
			record.key = (LakeBytes) {(const uint8_t *) digits,
									  (size_t) snprintf(digits, sizeof digits, "%lld",
														(long long) value.i)};
		reader->ordering.len = 0;
		for (int i = COLUMN_ORDERING; i < columns->count; i++)
		{
			value = value_at(reader, vectors, i, row);
			append_ordering(&reader->ordering, value_form(columns->fields[i].type), &value);
		}
		record.ordering = (LakeBytes) {reader->ordering.data, reader->ordering.len};
		if (is_marked_deleted(reader, vectors, row))
			record.kind = columns->count == COLUMN_ORDERING + 1 &&
				(value.is_null ||
				 (columns->fields[COLUMN_ORDERING].type->kind == LAKE_INT && value.i == 0)) ?
				HUDI_RECORD_UNORDERED_DELETE : HUDI_RECORD_DELETE;
		reader->visit(reader->arg, &record);
	}
}

void
hudi_keys_read_rows(LakeArena *arena, const HudiKeyColumns *columns, FileSchema *file,
					bool is_partial, const LakeBitmap *wanted,
					HudiRecordVisitor visit, void *arg)
{
	const LakeField **present = lake_alloc_array(arena, (size_t) columns->count, sizeof *present);
	DeleteScan	scan = {.arena = arena, .truncate = true, .schema = file, .wanted = wanted};
	RowReader	reader = {.columns = columns, .scan = &scan, .is_partial = is_partial,
	.visit = visit, .arg = arg};
	int			count = 0;

	reader.sources = lake_alloc_array(arena, (size_t) columns->count, sizeof(int));
	buffer_init(&reader.ordering, arena);
	for (int i = 0; i < columns->count; i++)
	{
		ColumnMap	map;

		reader.sources[i] = -1;
		if (column_map_resolve(&map, arena, file, &columns->fields[i]))
		{
			reader.sources[i] = count;
			present[count++] = &columns->fields[i];
		}
		else if (is_partial && i >= COLUMN_ORDERING)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "Hudi partial updates without ordering field \"%s\" are not supported",
					   columns->fields[i].name);
	}
	delete_scan_begin(&scan, present, count);
	delete_scan_all(&scan, take_rows, &reader);
}

/* ---- delete blocks ---- */

static LakeInt128
read_wrapped_decimal(ByteCursor *input, int scale)
{
	LakeBytes	bytes = avro_read_bytes(input);
	LakeInt128	number;

	if (!decimal_from_bytes(bytes.data, bytes.len, &number) ||
		(scale > WRAPPED_SCALE &&
		 !decimal_fits(number, DECIMAL_MAX_PRECISION - (scale - WRAPPED_SCALE))))
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi delete block has an invalid decimal");
	return scale > WRAPPED_SCALE ? number * decimal_power10(scale - WRAPPED_SCALE) :
		number / decimal_power10(WRAPPED_SCALE - scale);
}

static ValueForm
read_wrapped_value(ByteCursor *input, int64_t type, int scale, LakeValue *value)
{
	switch (type)
	{
		case WRAPPED_NULL:
			return VALUE_NONE;
		case WRAPPED_BOOLEAN:
			value->i = cursor_u8(input);
			return VALUE_INTEGER;
		case WRAPPED_INT:
		case WRAPPED_LONG:
		case WRAPPED_DATE:
		case WRAPPED_TIME:
		case WRAPPED_TIMESTAMP:
			value->i = avro_read_long(input);
			return VALUE_INTEGER;
		case WRAPPED_FLOAT:
		case WRAPPED_DOUBLE:
			value->d = type == WRAPPED_FLOAT ? (double) avro_read_float(input) :
				avro_read_double(input);
			return VALUE_FLOAT;
		case WRAPPED_BYTES:
		case WRAPPED_STRING:
			value->bytes = avro_read_bytes(input);
			return VALUE_BYTES;
		case WRAPPED_DECIMAL:
			value->decimal = read_wrapped_decimal(input, scale);
			return VALUE_DECIMAL;
		default:
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "Hudi delete block has an ordering value of type %lld, which is not supported",
					   (long long) type);
	}
}

/* Reads a record with an optional key, an optional partition, and the ordering value. */
static HudiDelete
read_avro_delete(ByteCursor *input, const HudiKeyColumns *columns)
{
	int			scale = columns->count > COLUMN_ORDERING ?
		columns->fields[COLUMN_ORDERING].type->scale : 0;
	HudiDelete	entry = {0};
	int64_t		type;

	if (avro_read_long(input) != 1)
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi record has no key");
	entry.key = avro_read_bytes(input);
	if (avro_read_long(input) != 0)
		avro_read_bytes(input);
	type = avro_read_long(input);
	entry.form = read_wrapped_value(input, type, scale, &entry.ordering);
	entry.is_timestamp = type == WRAPPED_TIMESTAMP;
	if (type == WRAPPED_INT && entry.ordering.i == 0)
		entry.form = VALUE_NONE;
	return entry;
}

static void
take_delete(RowReader *reader, HudiDelete entry)
{
	const HudiKeyColumns *columns = reader->columns;
	const LakeField *field = &columns->fields[COLUMN_ORDERING];
	HudiRecord	record = {.kind = HUDI_RECORD_UNORDERED_DELETE, .key = entry.key, .row = -1};

	lake_check_interrupts();
	if (columns->count > COLUMN_ORDERING && entry.form != VALUE_NONE)
	{
		/* The unit of a plain number depends on the writer. */
		if (entry.form != value_form(field->type) || columns->count > COLUMN_ORDERING + 1 ||
			(columns->has_millis && !entry.is_timestamp))
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "Hudi delete block has a value that cannot be compared with ordering field \"%s\"",
					   field->name);
		reader->ordering.len = 0;
		append_ordering(&reader->ordering, entry.form, &entry.ordering);
		record.ordering = (LakeBytes) {reader->ordering.data, reader->ordering.len};
		record.kind = HUDI_RECORD_DELETE;
	}
	reader->visit(reader->arg, &record);
}

/* The content is an int32 version, an int32 length, and an array of deletes. */
void
hudi_keys_read_deletes(LakeArena *arena, const HudiKeyColumns *columns, LakeBytes content,
					   HudiRecordVisitor visit,
					   void *arg)
{
	RowReader	reader = {.columns = columns, .visit = visit, .arg = arg};
	ByteCursor	input;
	uint32_t	version;

	cursor_init(&input, content.data, content.len, "Hudi delete block");
	buffer_init(&reader.ordering, arena);
	version = bits_load_u32be(cursor_take(&input, 8));
	if (version == KRYO_DELETES)
	{
		size_t		count;
		const HudiDelete *entries =
			hudi_kryo_read_deletes(arena, (LakeBytes) {input.pos, cursor_left(&input)}, &count);

		for (size_t i = 0; i < count; i++)
			take_delete(&reader, entries[i]);
		return;
	}
	if (version != AVRO_DELETES)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "Hudi delete block version %u is not supported",
				   version);
	for (uint64_t left = 0; avro_read_item(&input, &left);)
		take_delete(&reader, read_avro_delete(&input, columns));
	if (cursor_left(&input) > 0)
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi delete block has extra data after its records");
}
