/*
 * Describes an Avro schema as the equivalent Parquet fields.
 *
 * A logical type that is unknown, or does not apply to the underlying type, is
 * ignored.  Avro specification, "Logical Types".
 */
#include <string.h>

#include "data/avro/avro_fields.h"

static const struct
{
	ParquetPhysical physical;
	VectorLayout layout;
	ParquetLogical logical;
}			primitives[] =

{
	[AVRO_TYPE_NULL] = {PARQUET_BOOLEAN, VECTOR_BOOL, PARQUET_LOGICAL_UNKNOWN},
	[AVRO_TYPE_BOOLEAN] = {PARQUET_BOOLEAN, VECTOR_BOOL, PARQUET_LOGICAL_NONE},
	[AVRO_TYPE_INT] = {PARQUET_INT32, VECTOR_I32, PARQUET_LOGICAL_NONE},
	[AVRO_TYPE_LONG] = {PARQUET_INT64, VECTOR_I64, PARQUET_LOGICAL_NONE},
	[AVRO_TYPE_FLOAT] = {PARQUET_FLOAT, VECTOR_F32, PARQUET_LOGICAL_NONE},
	[AVRO_TYPE_DOUBLE] = {PARQUET_DOUBLE, VECTOR_F64, PARQUET_LOGICAL_NONE},
	[AVRO_TYPE_BYTES] = {PARQUET_BYTE_ARRAY, VECTOR_BYTES, PARQUET_LOGICAL_NONE},
	[AVRO_TYPE_STRING] = {PARQUET_BYTE_ARRAY, VECTOR_BYTES, PARQUET_LOGICAL_STRING},
	[AVRO_TYPE_ENUM] = {PARQUET_BYTE_ARRAY, VECTOR_BYTES, PARQUET_LOGICAL_ENUM},
	[AVRO_TYPE_FIXED] = {PARQUET_FIXED_LEN_BYTE_ARRAY, VECTOR_BYTES, PARQUET_LOGICAL_NONE},
};

static const struct
{
	const char *name;
	AvroType	type;
	ParquetLogical logical;
	ParquetUnit unit;
	bool		utc;
}			logical_types[] =

{
	{"decimal", AVRO_TYPE_BYTES, .logical = PARQUET_LOGICAL_DECIMAL},
	{"decimal", AVRO_TYPE_FIXED, .logical = PARQUET_LOGICAL_DECIMAL},
	{"uuid", AVRO_TYPE_FIXED, .logical = PARQUET_LOGICAL_UUID},
	{"date", AVRO_TYPE_INT, .logical = PARQUET_LOGICAL_DATE},
	{"time-millis", AVRO_TYPE_INT, .logical = PARQUET_LOGICAL_TIME, PARQUET_MILLIS},
	{"time-micros", AVRO_TYPE_LONG, .logical = PARQUET_LOGICAL_TIME, PARQUET_MICROS},
	{"timestamp-millis", AVRO_TYPE_LONG, .logical = PARQUET_LOGICAL_TIMESTAMP, PARQUET_MILLIS,
	true},
	{"timestamp-micros", AVRO_TYPE_LONG, .logical = PARQUET_LOGICAL_TIMESTAMP, PARQUET_MICROS,
	true},
	{"timestamp-nanos", AVRO_TYPE_LONG, .logical = PARQUET_LOGICAL_TIMESTAMP, PARQUET_NANOS, true},
	{"local-timestamp-millis", AVRO_TYPE_LONG, .logical = PARQUET_LOGICAL_TIMESTAMP,
	PARQUET_MILLIS},
	{"local-timestamp-micros", AVRO_TYPE_LONG, .logical = PARQUET_LOGICAL_TIMESTAMP,
	PARQUET_MICROS},
	{"local-timestamp-nanos", AVRO_TYPE_LONG, .logical = PARQUET_LOGICAL_TIMESTAMP, PARQUET_NANOS},
	{"map", AVRO_TYPE_ARRAY, .logical = PARQUET_LOGICAL_MAP},
	{"variant", AVRO_TYPE_RECORD, .logical = PARQUET_LOGICAL_VARIANT},
};

static void describe(LakeArena *arena, ParquetField *field, const AvroNode *node);

/* Returns the only branch of a union that is not null, or a placeholder if there are more. */
static const AvroNode *
unwrap_union(ParquetField *field, const AvroNode *node)
{
	static const AvroNode placeholder = {.type = AVRO_TYPE_BYTES};
	const AvroNode *value = node->children[0];

	for (int i = 1; i < node->child_count; i++)
	{
		if (node->children[i]->type == AVRO_TYPE_NULL)
			continue;
		field->is_union = value->type != AVRO_TYPE_NULL;
		if (field->is_union)
			return &placeholder;
		value = node->children[i];
	}
	return value;
}

static void
set_logical_type(ParquetField *field, const AvroNode *node)
{
	const char *name = node->json == NULL ? NULL : json_find_string(node->json, "logicalType");

	for (size_t i = 0; name != NULL && i < sizeof logical_types / sizeof logical_types[0]; i++)
	{
		if (logical_types[i].type != node->type || strcmp(logical_types[i].name, name) != 0)
			continue;
		field->logical = logical_types[i].logical;
		field->unit = logical_types[i].unit;
		field->utc = logical_types[i].utc;
	}
	if (field->logical != PARQUET_LOGICAL_DECIMAL)
		return;
	field->precision = json_get_int32(node->json, "precision");
	json_find_int32(node->json, "scale", &field->scale);
	if (field->precision < 1 || field->scale < 0 || field->scale > field->precision)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Avro field \"%s\" has type decimal(%d,%d), which is not supported",
				   field->name, (int) field->precision, (int) field->scale);
	field->layout = field->precision <= 18 ? VECTOR_I64 : VECTOR_I128;
}

/* Makes field a group, and returns the array of its zeroed children. */
static ParquetField *
make_group(LakeArena *arena, ParquetField *field, ParquetShape shape, VectorLayout layout,
		   int count)
{
	ParquetField *children = lake_alloc_array(arena, (size_t) count, sizeof *children);
	ParquetField **pointers = lake_alloc_array(arena, (size_t) count, sizeof *pointers);

	field->shape = shape;
	field->layout = layout;
	field->child_count = count;
	field->children = pointers;
	for (int i = 0; i < count; i++)
	{
		pointers[i] = &children[i];
		children[i].parent = field->name == NULL ? NULL : field;
		children[i].field_id = -1;
	}
	return children;
}

static void
describe_members(LakeArena *arena, ParquetField *members, const AvroNode *record)
{
	for (int i = 0; i < record->child_count; i++)
	{
		members[i].name = record->children[i]->name;
		members[i].field_id = record->children[i]->field_id;
		describe(arena, &members[i], record->children[i]);
	}
}

/* Iceberg stores a map whose keys are not strings as an array of records. */
static void
describe_array(LakeArena *arena, ParquetField *field, const AvroNode *node)
{
	const AvroNode *item = node->children[0];
	ParquetField *element;

	if (field->logical == PARQUET_LOGICAL_MAP && item->type == AVRO_TYPE_RECORD &&
		item->child_count == 2)
	{
		describe_members(arena, make_group(arena, field, PARQUET_MAP, VECTOR_MAP, 2), item);
		return;
	}
	element = make_group(arena, field, PARQUET_LIST, VECTOR_LIST, 1);
	element->name = "element";
	describe(arena, element, item);
}

static void
describe_map(LakeArena *arena, ParquetField *field, const AvroNode *node)
{
	static const AvroNode key = {.type = AVRO_TYPE_STRING};
	ParquetField *entry = make_group(arena, field, PARQUET_MAP, VECTOR_MAP, 2);

	entry[0].name = "key";
	entry[1].name = "value";
	describe(arena, &entry[0], &key);
	describe(arena, &entry[1], node->children[0]);
}

/* Fills in all but the name and id.  AVRO_MAX_DEPTH bounds the recursion. */
static void
describe(LakeArena *arena, ParquetField *field, const AvroNode *node)
{
	field->leaf = -1;
	field->optional = node->type == AVRO_TYPE_UNION || node->type == AVRO_TYPE_NULL;
	if (node->type == AVRO_TYPE_UNION)
		node = unwrap_union(field, node);
	if (node->type < AVRO_TYPE_RECORD)
	{
		field->physical = primitives[node->type].physical;
		field->layout = primitives[node->type].layout;
		field->logical = primitives[node->type].logical;
		field->type_length = (int32_t) node->fixed_size;
	}
	set_logical_type(field, node);
	if (node->type == AVRO_TYPE_RECORD)
		describe_members(arena,
						 make_group(arena, field, PARQUET_STRUCT, VECTOR_STRUCT, node->child_count),
						 node);
	else if (node->type == AVRO_TYPE_ARRAY)
		describe_array(arena, field, node);
	else if (node->type == AVRO_TYPE_MAP)
		describe_map(arena, field, node);
}

const ParquetField *
avro_fields_describe(LakeArena *arena, const AvroNode *record)
{
	ParquetField *root = lake_alloc(arena, sizeof *root);

	describe(arena, root, record);
	return root;
}
