/*
 * Reconstruction of shredded variants.
 *
 * Each level of a shredded variant is a group with an encoded "value" and a
 * "typed_value", which is a primitive, or a list or struct of such groups.
 * Every file can shred differently, so values are encoded again as they are
 * read, keeping their types.  PARQUET_MAX_NESTING bounds the recursion.
 */
#include "base/bytes_map.h"
#include "base/decimal.h"
#include "base/long_copy.h"
#include "data/read/variant_unshred.h"
#include "types/variant_encoding.h"

typedef struct ShreddedGroup
{
	LakeBytes	name;
	int			value_index;	/* positions in the group, or -1 */
	int			typed_index;
	const ParquetField *typed;
	PrimitiveType primitive;	/* if typed is a primitive */
	struct ShreddedGroup *children; /* one per child of typed */
	BytesMap	by_name;		/* the same children */
} ShreddedGroup;

struct Unshredder
{
	ShreddedGroup root;
	int			metadata_index;
	LakeArena  *batch_arena;
	VariantBuilder builder;
	/* Consecutive rows usually have the same metadata, which is indexed once. */
	LakeArena  *key_arena;
	LakeBytes	metadata;		/* data is NULL if there is none yet */
	VariantKeys keys;
	BytesMap	key_ids;		/* of uint32_t */
	LakeVector	values;
	LakeVector *parts[2];
	LakeVector	result;
};

/* Returns the variant type of a column, or PRIMITIVE_NULL if there is none. */
static PrimitiveType
primitive_type(const ParquetField *field)
{
	static const PrimitiveType unannotated[] = {
		[PARQUET_BOOLEAN] = PRIMITIVE_TRUE,
		[PARQUET_INT32] = PRIMITIVE_INT32,
		[PARQUET_INT64] = PRIMITIVE_INT64,
		[PARQUET_FLOAT] = PRIMITIVE_FLOAT,
		[PARQUET_DOUBLE] = PRIMITIVE_DOUBLE,
		[PARQUET_BYTE_ARRAY] = PRIMITIVE_BINARY,
		[PARQUET_FIXED_LEN_BYTE_ARRAY] = PRIMITIVE_NULL
	};

	switch (field->logical)
	{
		case PARQUET_LOGICAL_NONE:
			return unannotated[field->physical];
		case PARQUET_LOGICAL_INTEGER:
			if (!field->is_signed)
				return PRIMITIVE_NULL;
			return field->bits == 8 ? PRIMITIVE_INT8 :
				field->bits == 16 ? PRIMITIVE_INT16 : unannotated[field->physical];
		case PARQUET_LOGICAL_DECIMAL:
			return field->layout != VECTOR_BYTES && field->scale >= 0 &&
				field->scale <= field->precision && field->precision <= DECIMAL_MAX_PRECISION ?
				PRIMITIVE_DECIMAL16 : PRIMITIVE_NULL;
		case PARQUET_LOGICAL_STRING:
			return field->layout == VECTOR_BYTES ? PRIMITIVE_STRING : PRIMITIVE_NULL;
		case PARQUET_LOGICAL_UUID:
			return field->layout == VECTOR_BYTES ? PRIMITIVE_UUID : PRIMITIVE_NULL;
		case PARQUET_LOGICAL_DATE:
			return field->layout == VECTOR_I32 ? PRIMITIVE_DATE : PRIMITIVE_NULL;
		case PARQUET_LOGICAL_TIME:
			return field->layout == VECTOR_I64 && field->unit == PARQUET_MICROS ?
				PRIMITIVE_TIME : PRIMITIVE_NULL;
		case PARQUET_LOGICAL_TIMESTAMP:
			if (field->layout != VECTOR_I64 || field->unit == PARQUET_MILLIS)
				return PRIMITIVE_NULL;
			if (field->unit == PARQUET_NANOS)
				return field->utc ? PRIMITIVE_TIMESTAMPTZ_NS : PRIMITIVE_TIMESTAMP_NS;
			return field->utc ? PRIMITIVE_TIMESTAMPTZ : PRIMITIVE_TIMESTAMP;
		default:
			return PRIMITIVE_NULL;
	}
}

/* Returns the position of a group's field, or -1. */
static int
find_part(const ParquetField *group, const char *name, bool is_binary)
{
	for (int i = 0; group->shape == PARQUET_STRUCT && i < group->child_count; i++)
	{
		if (strcmp(group->children[i]->name, name) != 0)
			continue;
		if (is_binary && group->children[i]->layout != VECTOR_BYTES)
			lake_throw(LAKE_ERROR_CORRUPT, "%s field of variant \"%s\" is not binary",
					   name, group->name);
		return i;
	}
	return -1;
}

static void
init_group(ShreddedGroup *group, LakeArena *arena, const ParquetField *field)
{
	const ParquetField *typed;

	group->name.data = (const uint8_t *) field->name;
	group->name.len = strlen(field->name);
	group->value_index = find_part(field, "value", true);
	group->typed_index = find_part(field, "typed_value", false);
	if (group->typed_index < 0 && group->value_index < 0)
		lake_throw(LAKE_ERROR_CORRUPT, "variant \"%s\" has no value field", field->name);
	if (group->typed_index < 0)
		return;
	group->typed = typed = field->children[group->typed_index];
	if (typed->shape == PARQUET_PRIMITIVE || typed->shape == PARQUET_MAP)
	{
		if (typed->shape == PARQUET_PRIMITIVE)
			group->primitive = primitive_type(typed);
		if (group->primitive == PRIMITIVE_NULL)
			lake_throw(LAKE_ERROR_CORRUPT, "variant \"%s\" is shredded as an invalid type",
					   field->name);
		return;
	}
	group->children = lake_alloc_array(arena, (size_t) typed->child_count, sizeof *group);
	bytes_map_init(&group->by_name, arena);
	for (int i = 0; i < typed->child_count; i++)
	{
		ShreddedGroup *child = &group->children[i];

		init_group(child, arena, typed->children[i]);
		if (bytes_map_find(&group->by_name, child->name) == NULL)
			bytes_map_add(&group->by_name, child->name, child);
	}
}

Unshredder *
unshredder_create(LakeArena *arena, const ParquetField *group)
{
	Unshredder *unshredder = lake_alloc(arena, sizeof *unshredder);

	unshredder->metadata_index = find_part(group, "metadata", true);
	if (unshredder->metadata_index < 0)
		lake_throw(LAKE_ERROR_CORRUPT, "variant \"%s\" has no metadata field", group->name);
	init_group(&unshredder->root, arena, group);
	unshredder->batch_arena = lake_arena_create(arena, "variant values");
	unshredder->key_arena = lake_arena_create(arena, "variant keys");
	return unshredder;
}

/* Returns the child vector at index, or NULL if the row has no value there. */
static const LakeVector *
present_part(const LakeVector *vector, int index, uint32_t row)
{
	if (index < 0 || vector_is_null(vector, row) || vector_is_null(vector->children[index], row))
		return NULL;
	return vector->children[index];
}

static LakeBytes
encoded_bytes(const LakeVector *vector, uint32_t row)
{
	const LakeBytes *bytes = vector_value(vector, row);

	if (bytes->len == 0)
		lake_throw(LAKE_ERROR_CORRUPT, "variant has empty metadata or an empty value");
	return *bytes;
}

static void
index_keys(Unshredder *unshredder, LakeBytes metadata)
{
	uint32_t   *ids;

	if (unshredder->metadata.data != NULL && unshredder->metadata.len == metadata.len &&
		memcmp(unshredder->metadata.data, metadata.data, metadata.len) == 0)
		return;
	lake_arena_reset(unshredder->key_arena);
	variant_keys_open(&unshredder->keys, metadata);
	bytes_map_init(&unshredder->key_ids, unshredder->key_arena);
	ids = lake_alloc_array(unshredder->key_arena, unshredder->keys.count, sizeof *ids);
	for (uint32_t i = 0; i < unshredder->keys.count; i++)
	{
		LakeBytes	key = variant_key(&unshredder->keys, i);

		lake_check_interrupts();
		ids[i] = i;
		if (bytes_map_find(&unshredder->key_ids, key) == NULL)
			bytes_map_add(&unshredder->key_ids, key, &ids[i]);
	}
	unshredder->metadata = metadata;
}

static LakeInt128
load_integer(VectorLayout layout, const void *slot)
{
	return layout == VECTOR_I32 ? *(const int32_t *) slot :
		layout == VECTOR_I64 ? *(const int64_t *) slot : *(const LakeInt128 *) slot;
}

/* Appends a shredded primitive.  Returns false if it does not fit its type. */
static bool
put_primitive(VariantBuilder *builder, const ShreddedGroup *group, const void *slot)
{
	const ParquetField *field = group->typed;
	PrimitiveType type = group->primitive;
	LakeInt128	number;

	switch (type)
	{
		case PRIMITIVE_TRUE:
			type = *(const uint8_t *) slot ? PRIMITIVE_TRUE : PRIMITIVE_FALSE;
			break;
		case PRIMITIVE_INT8:
		case PRIMITIVE_INT16:
			number = load_integer(field->layout, slot);
			if (number != (type == PRIMITIVE_INT8 ? (int8_t) number : (int16_t) number))
				return false;
			break;
		case PRIMITIVE_DECIMAL16:
			number = load_integer(field->layout, slot);
			variant_put_decimal(builder, number, field->precision, field->scale);
			return decimal_fits(number, field->precision);
		case PRIMITIVE_STRING:
		case PRIMITIVE_BINARY:
			variant_put_bytes(builder, type, *(const LakeBytes *) slot);
			return true;
		case PRIMITIVE_UUID:
			if (((const LakeBytes *) slot)->len != 16)
				return false;
			slot = ((const LakeBytes *) slot)->data;
			break;
		default:
			break;
	}
	variant_put_fixed(builder, type, slot);
	return true;
}

/* Appends the members of an object that were not shredded, and counts them. */
static uint32_t
put_encoded_members(Unshredder *unshredder, const ShreddedGroup *group, LakeBytes value)
{
	VariantBuilder *builder = &unshredder->builder;
	size_t		limit = builder->out.len + value.len;
	size_t		key_bytes = 0;
	VariantContainer object;

	if ((value.data[0] & 3) != BASIC_OBJECT)
		lake_throw(LAKE_ERROR_CORRUPT, "variant has shredded fields, but is not an object");
	variant_container_open(&object, value);
	for (uint32_t i = 0; i < object.count; i++)
	{
		uint32_t	id = variant_member_id(&object, i);
		LakeBytes	key = variant_key(&unshredder->keys, id);
		LakeBytes	member = variant_member(&object, i);
		size_t		start = builder->out.len;

		lake_check_interrupts();

		/* Sorting many copies of a long key could not be interrupted. */
		key_bytes += key.len;
		if (key_bytes > unshredder->keys.bytes.len)
			lake_throw(LAKE_ERROR_CORRUPT, "variant object has duplicate keys");
		if (bytes_map_find(&group->by_name, key) != NULL)
			lake_throw(LAKE_ERROR_CORRUPT, "variant field is both shredded and not shredded");
		if (start + member.len > limit)
			lake_throw(LAKE_ERROR_CORRUPT, "variant values overlap");
		buffer_append(&builder->out, member.data, member.len);
		variant_end_member(builder, start, key, id);
	}
	return object.count;
}

static bool put_group(Unshredder *unshredder, const ShreddedGroup *group,
					  const LakeVector *vector, uint32_t row);

static void
put_object(Unshredder *unshredder, const ShreddedGroup *group, const LakeVector *typed,
		   const LakeVector *value, uint32_t row)
{
	uint32_t	count = value == NULL ? 0 :
		put_encoded_members(unshredder, group, encoded_bytes(value, row));

	for (int i = 0; i < group->typed->child_count; i++)
	{
		const ShreddedGroup *child = &group->children[i];
		size_t		start = unshredder->builder.out.len;
		const uint32_t *id;

		if (!put_group(unshredder, child, typed->children[i], row))
			continue;
		id = bytes_map_find(&unshredder->key_ids, child->name);
		if (id == NULL)
			lake_throw(LAKE_ERROR_CORRUPT, "variant metadata lacks shredded field \"%s\"",
					   group->typed->children[i]->name);
		variant_end_member(&unshredder->builder, start, child->name, *id);
		count++;
	}
	variant_end_container(&unshredder->builder, true, count);
}

static void
put_array(Unshredder *unshredder, const ShreddedGroup *element, const LakeVector *list,
		  uint32_t row)
{
	VariantBuilder *builder = &unshredder->builder;

	for (uint32_t i = list->offsets[row]; i < list->offsets[row + 1]; i++)
	{
		size_t		start = builder->out.len;

		lake_check_interrupts();
		if (!put_group(unshredder, element, list->children[0], i))
			variant_put_fixed(builder, PRIMITIVE_NULL, NULL);
		variant_end_member(builder, start, element->name, 0);
	}
	variant_end_container(builder, false, list->offsets[row + 1] - list->offsets[row]);
}

/* Appends the value of a group, or returns false if it is missing. */
static bool
put_group(Unshredder *unshredder, const ShreddedGroup *group, const LakeVector *vector,
		  uint32_t row)
{
	const LakeVector *value = present_part(vector, group->value_index, row);
	const LakeVector *typed = present_part(vector, group->typed_index, row);

	if (typed == NULL && value == NULL)
		return false;
	if (typed == NULL)
	{
		LakeBytes	bytes = encoded_bytes(value, row);

		buffer_append(&unshredder->builder.out, bytes.data, bytes.len);
	}
	else if (group->typed->shape == PARQUET_STRUCT)
		put_object(unshredder, group, typed, value, row);
	else if (value != NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "variant has both a value and a shredded value");
	else if (group->typed->shape == PARQUET_LIST)
		put_array(unshredder, group->children, typed, row);
	else if (!put_primitive(&unshredder->builder, group, vector_value(typed, row)))
		lake_throw(LAKE_ERROR_CORRUPT, "shredded variant value does not fit its type");
	return true;
}

/* Returns the value of a row that is not NULL. */
static LakeBytes
unshred_row(Unshredder *unshredder, const LakeVector *vector, uint32_t row)
{
	const LakeVector *metadata = present_part(vector, unshredder->metadata_index, row);
	const LakeVector *value = present_part(vector, unshredder->root.value_index, row);
	LakeBuffer *out = &unshredder->builder.out;
	LakeBytes	result;

	if (metadata == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "variant value has no metadata");
	if (value != NULL && present_part(vector, unshredder->root.typed_index, row) == NULL)
		return *(const LakeBytes *) vector_value(value, row);
	lake_check_interrupts();
	index_keys(unshredder, encoded_bytes(metadata, row));
	out->len = 0;
	if (!put_group(unshredder, &unshredder->root, vector, row))
		variant_put_fixed(&unshredder->builder, PRIMITIVE_NULL, NULL);
	result.data = lake_alloc_raw(unshredder->batch_arena, out->len);
	long_copy((void *) result.data, out->data, out->len);
	result.len = out->len;
	return result;
}

const LakeVector *
unshredder_apply(Unshredder *unshredder, const LakeVector *vector)
{
	LakeBytes  *values;

	lake_arena_reset(unshredder->batch_arena);
	variant_builder_init(&unshredder->builder, unshredder->batch_arena);
	unshredder->metadata.data = NULL;
	values = lake_alloc_array(unshredder->batch_arena, vector->count, sizeof *values);
	for (uint32_t row = 0; row < vector->count; row++)
	{
		if (!vector_is_null(vector, row))
			values[row] = unshred_row(unshredder, vector, row);
	}
	unshredder->values.layout = VECTOR_BYTES;
	unshredder->values.count = vector->count;
	unshredder->values.nulls = vector->nulls;
	unshredder->values.values = values;
	unshredder->parts[0] = vector->children[unshredder->metadata_index];
	unshredder->parts[1] = &unshredder->values;
	unshredder->result = *vector;
	unshredder->result.child_count = 2;
	unshredder->result.children = unshredder->parts;
	return &unshredder->result;
}
