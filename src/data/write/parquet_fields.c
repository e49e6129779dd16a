/*
 * Mapping of a table schema to the Parquet schema of new data files.
 *
 * Field names are escaped by Avro's rules, as in the Java implementation;
 * readers match columns by field id.  Columns and struct fields of type
 * unknown are omitted, and so are columns of unsupported types.  This module
 * also adapts column vectors to the resulting Parquet schema.
 *
 * Iceberg spec, Appendix A, "Parquet".
 */
#include "base/decimal.h"
#include "data/write/parquet_fields.h"
#include "parquet/format/parquet_schema.h"
#include "types/field_names.h"
#include "types/spatial.h"
#include "types/value.h"
#include "types/variant_encoding.h"

/* Returns the bytes needed for this many digits in two's complement. */
static int32_t
decimal_width(int precision)
{
	uint8_t		bytes[16];

	return (int32_t) decimal_to_bytes(decimal_power10(precision) - 1, bytes);
}

static void
set_decimal(ParquetField *out, const LakeType *type)
{
	out->logical = PARQUET_LOGICAL_DECIMAL;
	out->precision = type->precision;
	out->scale = type->scale;
	if (type->precision <= 9)
	{
		out->physical = PARQUET_INT32;
		out->layout = VECTOR_I32;
	}
	else if (type->precision <= 18)
	{
		out->physical = PARQUET_INT64;
		out->layout = VECTOR_I64;
	}
	else
	{
		out->physical = PARQUET_FIXED_LEN_BYTE_ARRAY;
		out->type_length = decimal_width(type->precision);
		out->layout = VECTOR_I128;
	}
}

[[noreturn]] static void
throw_unwritable(LakeArena *arena, const LakeField *field)
{
	lake_throw(LAKE_ERROR_UNSUPPORTED, "column \"%s\" has type %s, which cannot be written",
			   field->name, lake_type_text(arena, field->type));
}

/* How each kind that has a ValueForm is stored, except for decimals. */
static const struct
{
	ParquetPhysical physical;
	ParquetLogical logical;
	ParquetUnit unit;
	bool		utc;
	int32_t		length;
}			primitives[] = {
	[LAKE_BOOLEAN] = {PARQUET_BOOLEAN, .logical = PARQUET_LOGICAL_NONE},
	[LAKE_INT] = {PARQUET_INT32, .logical = PARQUET_LOGICAL_NONE},
	[LAKE_LONG] = {PARQUET_INT64, .logical = PARQUET_LOGICAL_NONE},
	[LAKE_FLOAT] = {PARQUET_FLOAT, .logical = PARQUET_LOGICAL_NONE},
	[LAKE_DOUBLE] = {PARQUET_DOUBLE, .logical = PARQUET_LOGICAL_NONE},
	[LAKE_DATE] = {PARQUET_INT32, .logical = PARQUET_LOGICAL_DATE},
	[LAKE_TIME] = {PARQUET_INT64, .logical = PARQUET_LOGICAL_TIME, .unit = PARQUET_MICROS},
	[LAKE_TIMESTAMP] = {
		PARQUET_INT64, .logical = PARQUET_LOGICAL_TIMESTAMP, .unit = PARQUET_MICROS
	},
	[LAKE_TIMESTAMPTZ] = {
		PARQUET_INT64, .logical = PARQUET_LOGICAL_TIMESTAMP, .unit = PARQUET_MICROS, .utc = true
	},
	[LAKE_TIMESTAMP_NS] = {
		PARQUET_INT64, .logical = PARQUET_LOGICAL_TIMESTAMP, .unit = PARQUET_NANOS
	},
	[LAKE_TIMESTAMPTZ_NS] = {
		PARQUET_INT64, .logical = PARQUET_LOGICAL_TIMESTAMP, .unit = PARQUET_NANOS, .utc = true
	},
	[LAKE_STRING] = {PARQUET_BYTE_ARRAY, .logical = PARQUET_LOGICAL_STRING},
	[LAKE_UUID] = {PARQUET_FIXED_LEN_BYTE_ARRAY, .logical = PARQUET_LOGICAL_UUID, .length = 16},
	[LAKE_FIXED] = {PARQUET_FIXED_LEN_BYTE_ARRAY, .logical = PARQUET_LOGICAL_NONE},
	[LAKE_BINARY] = {PARQUET_BYTE_ARRAY, .logical = PARQUET_LOGICAL_NONE},
	[LAKE_GEOMETRY] = {PARQUET_BYTE_ARRAY, .logical = PARQUET_LOGICAL_GEOMETRY},
	[LAKE_GEOGRAPHY] = {PARQUET_BYTE_ARRAY, .logical = PARQUET_LOGICAL_GEOGRAPHY},
};

void
parquet_fields_set_primitive(ParquetField *out, const LakeType *type)
{
	out->shape = PARQUET_PRIMITIVE;
	if (type->kind == LAKE_DECIMAL)
	{
		set_decimal(out, type);
		return;
	}
	out->layout = lake_type_layout(type);
	out->physical = primitives[type->kind].physical;
	out->logical = primitives[type->kind].logical;
	out->unit = primitives[type->kind].unit;
	out->utc = primitives[type->kind].utc;
	out->geo_parameters = type->geo_parameters;
	out->type_length = type->kind == LAKE_FIXED ? type->length : primitives[type->kind].length;
}

static void build_children(LakeArena *arena, ParquetField *out,
						   const LakeField *field, int *leaf);

static bool
is_omitted(const LakeField *field)
{
	return field->type->kind == LAKE_UNKNOWN || !lake_type_is_supported(field->type);
}

/* Builds a Parquet field and its children.  *leaf is the next leaf number. */
static ParquetField *
build_field(LakeArena *arena, const LakeField *field, const char *name,
			const ParquetField *parent, int *leaf)
{
	ParquetField *out = lake_alloc(arena, sizeof *out);
	const LakeType *type = lake_type_storage(field->type);

	out->name = name;
	out->field_id = field->id;
	out->optional = !field->required;
	out->parent = parent;
	out->leaf = -1;
	if (!lake_type_is_nested(type))
	{
		if (lake_type_is_spatial(type) ?
			spatial_parse(type->geo_parameters).edges == EDGES_UNRECOGNIZED :
			value_form(type) == VALUE_NONE)
			throw_unwritable(arena, field);
		parquet_fields_set_primitive(out, type);
		out->leaf = (*leaf)++;
		return out;
	}
	out->shape = type->kind == LAKE_STRUCT ? PARQUET_STRUCT :
		type->kind == LAKE_LIST ? PARQUET_LIST : PARQUET_MAP;
	out->logical = type->kind == LAKE_STRUCT ? PARQUET_LOGICAL_NONE :
		type->kind == LAKE_LIST ? PARQUET_LOGICAL_LIST : PARQUET_LOGICAL_MAP;
	out->layout = type->kind == LAKE_STRUCT ? VECTOR_STRUCT :
		type->kind == LAKE_LIST ? VECTOR_LIST : VECTOR_MAP;
	if (field->type->kind == LAKE_VARIANT)
		out->logical = PARQUET_LOGICAL_VARIANT;
	build_children(arena, out, field, leaf);
	return out;
}

static void
build_children(LakeArena *arena, ParquetField *out, const LakeField *field,
			   int *leaf)
{
	const LakeType *type = lake_type_storage(field->type);
	size_t		capacity = (size_t) type->field_count + 1;
	ParquetField **children = lake_alloc_array(arena, capacity, sizeof *children);
	const char **names = lake_alloc_array(arena, capacity, sizeof *names);

	for (int i = 0; i < type->field_count; i++)
		names[i] = type->fields[i].name;
	names = field_names_escape(arena, names, type->field_count);
	for (int i = 0; i < type->field_count; i++)
	{
		const LakeField *child = &type->fields[i];

		/*
		 * Omitting a column is right only if that makes it NULL, and it
		 * should be.
		 */
		if (!is_omitted(child))
			children[out->child_count++] = build_field(arena, child, names[i], out, leaf);
		else if (child->type->kind != LAKE_UNKNOWN &&
				 (child->required || child->initial_default != NULL ||
				  child->write_default != NULL))
			throw_unwritable(arena, child);
	}
	out->children = children;
	/* Parquet has no empty groups, and a map needs both of its parts. */
	if (out->child_count >= (type->kind == LAKE_MAP ? 2 : 1))
		return;
	if (field->name == NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "table has no column that can be written");
	throw_unwritable(arena, field);
}

const ParquetField *
parquet_fields_create(LakeArena *arena, const LakeType *row, int *leaf_count)
{
	ParquetField *root = lake_alloc(arena, sizeof *root);
	LakeField	field = {.type = row};

	*leaf_count = 0;
	root->shape = PARQUET_STRUCT;
	build_children(arena, root, &field, leaf_count);
	for (int i = 0; i < root->child_count; i++)
		root->children[i]->parent = NULL;
	return root;
}

void
parquet_fields_keep_names(const ParquetField *group, const LakeType *type)
{
	int			next = 0;

	for (int i = 0; i < type->field_count; i++)
	{
		if (is_omitted(&type->fields[i]))
			continue;
		group->children[next]->name = type->fields[i].name;
		parquet_fields_keep_names(group->children[next++], type->fields[i].type);
	}
}

int
parquet_fields_leaf(const ParquetField *const *fields, int count,
					int32_t field_id)
{
	for (int i = 0; i < count; i++)
	{
		int			leaf;

		if (fields[i]->shape == PARQUET_PRIMITIVE)
		{
			if (fields[i]->field_id == field_id)
				return fields[i]->leaf;
			continue;
		}
		leaf = parquet_fields_leaf((const ParquetField *const *)
								   fields[i]->children,
								   fields[i]->child_count, field_id);
		if (leaf >= 0)
			return leaf;
	}
	return -1;
}

/* ---- adapting vectors to the Parquet schema ---- */

static const void *
narrow_values(LakeArena *arena, const int64_t *values, uint32_t count)
{
	int32_t    *out = lake_alloc_array(arena, (size_t) count + 1, sizeof *out);

	for (uint32_t i = 0; i < count; i++)
		out[i] = (int32_t) values[i];
	return out;
}

/*
 * Converts decimals of up to nine digits to the 32 bits that the file uses,
 * recursing into nested types.  Unchanged data is shared with the input.
 */
static const LakeVector *
narrow_vector(LakeArena *arena, const LakeType *type, const ParquetField *field,
			  const LakeVector *vector)
{
	LakeVector *out;

	if (field->shape == PARQUET_PRIMITIVE &&
		(type->kind != LAKE_DECIMAL || field->layout != VECTOR_I32))
		return vector;
	out = lake_alloc(arena, sizeof *out);
	*out = *vector;
	if (field->shape != PARQUET_PRIMITIVE)
	{
		out->child_count = (uint32_t) field->child_count;
		out->children = (LakeVector **)
			parquet_fields_narrow(arena, lake_type_storage(type), field,
								  (const LakeVector *const *) vector->children);
		return out;
	}
	out->layout = VECTOR_I32;
	if (vector->dict == NULL)
		out->values = narrow_values(arena, vector->values, vector->count);
	else
	{
		LakeDictionary *dict = lake_alloc(arena, sizeof *dict);

		/* Keep the dictionary id, since the entries keep their values. */
		*dict = *vector->dict;
		dict->layout = VECTOR_I32;
		dict->values = narrow_values(arena, vector->dict->values,
									 vector->dict->count);
		out->dict = dict;
	}
	return out;
}

const LakeVector **
parquet_fields_narrow(LakeArena *arena, const LakeType *type,
					  const ParquetField *group,
					  const LakeVector *const *vectors)
{
	const LakeVector **out = lake_alloc_array(arena, (size_t) group->child_count,
											  sizeof *out);
	int			next = 0;

	for (int i = 0; i < type->field_count; i++)
	{
		if (is_omitted(&type->fields[i]))
			continue;
		out[next] = narrow_vector(arena, type->fields[i].type,
								  group->children[next], vectors[i]);
		next++;
	}
	return out;
}
