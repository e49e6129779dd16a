/*
 * Decoding of variant values to jsonb (VariantEncoding.md in the Parquet
 * specification).
 *
 * Members of objects and arrays are located by offsets.  A malicious file can
 * overlap them so that a few hundred bytes expand to terabytes.  To prevent
 * that, we add up the sizes of the values visited, and raise an error if the
 * sum exceeds the size of the input.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "base/bytes.h"
#include "base/decimal.h"
#include "pg/datum/json_scalar.h"
#include "pg/datum/variant.h"
#include "types/variant_encoding.h"

typedef struct Variant
{
	JsonbParseState **state;
	VariantKeys keys;
	size_t		budget;			/* input bytes not yet accounted for */
	size_t		key_bytes;		/* total length of the keys added so far */
	int			depth;
} Variant;

/* Reads a little-endian two's complement integer of 1 to 16 bytes. */
static LakeInt128
take_int(ByteCursor *cursor, uint32 size)
{
	const uint8 *data = cursor_take(cursor, size);
	uint8		big_endian[16];
	LakeInt128	value;

	for (uint32 i = 0; i < size; i++)
		big_endian[i] = data[size - 1 - i];
	(void) decimal_from_bytes(big_endian, size, &value);
	return value;
}

/* Decodes a scale byte followed by an unscaled value of size bytes. */
static void
set_decimal(JsonbValue *json, ByteCursor *cursor, uint32 size)
{
	uint8		scale = cursor_u8(cursor);

	if (scale > DECIMAL_MAX_PRECISION)
		lake_throw(LAKE_ERROR_CORRUPT, "variant decimal has invalid scale %u", scale);
	json_set_decimal(json, take_int(cursor, size), scale);
}

static LakeBytes
take_bytes(ByteCursor *cursor, uint32 len)
{
	LakeBytes	bytes;

	bytes.data = cursor_take(cursor, len);
	bytes.len = len;
	return bytes;
}

/* Decodes the data that follows the header byte of a primitive. */
static void
set_primitive(JsonbValue *json, ByteCursor *cursor, PrimitiveType type)
{
	uint64		bits64;
	uint32		bits32;
	double		float8;
	float		float4;

	switch (type)
	{
		case PRIMITIVE_NULL:
			json->type = jbvNull;
			break;
		case PRIMITIVE_TRUE:
		case PRIMITIVE_FALSE:
			json_set_bool(json, type == PRIMITIVE_TRUE);
			break;
		case PRIMITIVE_INT8:
		case PRIMITIVE_INT16:
		case PRIMITIVE_INT32:
		case PRIMITIVE_INT64:
			json_set_integer(json, (int64) take_int(cursor, 1U <<
													(type - PRIMITIVE_INT8)));
			break;
		case PRIMITIVE_DOUBLE:
			bits64 = cursor_u64le(cursor);
			memcpy(&float8, &bits64, sizeof float8);
			json_set_double(json, float8);
			break;
		case PRIMITIVE_DECIMAL4:
		case PRIMITIVE_DECIMAL8:
		case PRIMITIVE_DECIMAL16:
			set_decimal(json, cursor, 4U << (type - PRIMITIVE_DECIMAL4));
			break;
		case PRIMITIVE_DATE:
			json_set_date(json, (int32) cursor_u32le(cursor));
			break;
		case PRIMITIVE_TIMESTAMPTZ:
		case PRIMITIVE_TIMESTAMP:
			json_set_timestamp(json, (int64) cursor_u64le(cursor), 6,
							   type == PRIMITIVE_TIMESTAMPTZ);
			break;
		case PRIMITIVE_FLOAT:
			bits32 = cursor_u32le(cursor);
			memcpy(&float4, &bits32, sizeof float4);
			json_set_float(json, float4);
			break;
		case PRIMITIVE_BINARY:
			json_set_bytes(json, take_bytes(cursor, cursor_u32le(cursor)));
			break;
		case PRIMITIVE_STRING:
			json_set_string(json, take_bytes(cursor, cursor_u32le(cursor)));
			break;
		case PRIMITIVE_TIME:
			json_set_time(json, (int64) cursor_u64le(cursor));
			break;
		case PRIMITIVE_TIMESTAMPTZ_NS:
		case PRIMITIVE_TIMESTAMP_NS:
			json_set_timestamp(json, (int64) cursor_u64le(cursor), 9,
							   type == PRIMITIVE_TIMESTAMPTZ_NS);
			break;
		case PRIMITIVE_UUID:
			json_set_uuid(json, cursor_take(cursor, 16));
			break;
		default:
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "variant primitive type %d is not supported", type);
	}
}

/* Accounts for size bytes of input, to detect overlapping values. */
static void
charge(Variant *variant, size_t size)
{
	if (size > variant->budget)
		lake_throw(LAKE_ERROR_CORRUPT, "variant values overlap");
	variant->budget -= size;
}

/*
 * Adds an object key.  Any number of members can refer to one long key, so apply
 * jsonb's size limit before the keys are converted and sorted.
 */
static void
push_key(Variant *variant, uint32 id)
{
	LakeBytes	key = variant_key(&variant->keys, id);
	JsonbValue	json;

	variant->key_bytes += key.len;
	if (variant->key_bytes > JENTRY_OFFLENMASK)
		lake_throw(LAKE_ERROR_LIMIT, "total size of variant keys is too large for jsonb");
	json_set_string(&json, key);
	jsonb_push(variant->state, WJB_KEY, &json);
}

static JsonbValue *push_value(Variant *variant, LakeBytes value, JsonbIteratorToken token);

/* Decodes an object or array. */
static JsonbValue *
push_container(Variant *variant, LakeBytes value)
{
	VariantContainer container;

	variant_container_open(&container, value);
	charge(variant, container.values.data - value.data - 1);
	jsonb_push(variant->state, container.is_object ? WJB_BEGIN_OBJECT : WJB_BEGIN_ARRAY, NULL);
	for (uint32 i = 0; i < container.count; i++)
	{
		if (container.is_object)
			push_key(variant, variant_member_id(&container, i));
		push_value(variant, variant_member(&container, i),
				   container.is_object ? WJB_VALUE : WJB_ELEM);
	}
	return jsonb_push(variant->state, container.is_object ? WJB_END_OBJECT : WJB_END_ARRAY, NULL);
}

/* Decodes a primitive or a short string. */
static JsonbValue *
push_scalar(Variant *variant, ByteCursor *cursor, BasicType basic,
			uint8 header, JsonbIteratorToken token)
{
	const uint8 *start = cursor->pos;
	JsonbValue *json = palloc0(sizeof *json);

	if (basic == BASIC_SHORT_STRING)
		json_set_string(json, take_bytes(cursor, header));
	else
		set_primitive(json, cursor, header);
	charge(variant, cursor->pos - start);
	return *variant->state == NULL ? json :
		jsonb_push(variant->state, token, json);
}

/* Decodes a value and adds it to the jsonb. */
static JsonbValue *
push_value(Variant *variant, LakeBytes value, JsonbIteratorToken token)
{
	ByteCursor	cursor;
	uint8		first;
	JsonbValue *result;

	check_stack_depth();
	CHECK_FOR_INTERRUPTS();
	if (++variant->depth > VARIANT_MAX_DEPTH)
		lake_throw(LAKE_ERROR_LIMIT, "variant is nested deeper than %d levels",
				   VARIANT_MAX_DEPTH);
	cursor_init(&cursor, value.data, value.len, "variant");
	first = cursor_u8(&cursor);
	charge(variant, 1);
	switch ((BasicType) (first & 3))
	{
		case BASIC_OBJECT:
		case BASIC_ARRAY:
			result = push_container(variant, value);
			break;
		default:
			result = push_scalar(variant, &cursor, first & 3, first >> 2,
								 token);
	}
	variant->depth--;
	return result;
}

JsonbValue *
variant_push(JsonbParseState **state, JsonbIteratorToken token,
			 LakeBytes metadata, LakeBytes value)
{
	Variant		variant = {.state = state, .budget = value.len};

	variant_keys_open(&variant.keys, metadata);
	return push_value(&variant, value, token);
}
