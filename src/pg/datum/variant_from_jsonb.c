/*
 * Encoding of jsonb values as variants; to_jsonb.c decodes them.
 *
 * A number becomes the smallest integer or decimal that keeps its digits and
 * scale.  Beyond 38 digits it loses its trailing zeros.  If it is still too long,
 * it becomes a double, but only if that is read back as the same number, so that
 * every value read from a variant can be written.
 */
#include "postgres.h"

#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/builtins.h"

#include "base/bytes_map.h"
#include "base/decimal.h"
#include "pg/datum/json_scalar.h"
#include "pg/datum/numeric_build.h"
#include "pg/datum/variant_from_jsonb.h"
#include "pg/util/runtime_pg.h"
#include "runtime/array.h"
#include "types/variant_encoding.h"

typedef struct VariantEncoder
{
	const char *column;
	VariantBuilder builder;
	LAKE_ARRAY(LakeBytes) keys;		/* indexed by field ID */
	BytesMap	key_ids;		/* of uint32 */
} VariantEncoder;

static LakeBytes
utf8_bytes(const JsonbValue *json)
{
	const char *utf8 = pg_server_to_any(json->val.string.val, json->val.string.len, PG_UTF8);
	LakeBytes	bytes = {(const uint8 *) utf8, json->val.string.len};

	if (utf8 != json->val.string.val)
		bytes.len = strlen(utf8);
	return bytes;
}

static uint32
key_id(VariantEncoder *encoder, LakeBytes key)
{
	uint32	   *id = bytes_map_find(&encoder->key_ids, key);

	if (id == NULL)
	{
		id = palloc(sizeof *id);
		*id = encoder->key_ids.count;
		bytes_map_add(&encoder->key_ids, key, id);
		lake_array_append(&encoder->keys, key);
	}
	return *id;
}

static char *
number_text(Numeric number)
{
	return DatumGetCString(DirectFunctionCall1(numeric_out, NumericGetDatum(number)));
}

static void
put_double(VariantEncoder *encoder, Numeric number)
{
	const char *text = number_text(number);
	double		value = strtod(text, NULL);
	JsonbValue	decoded;

	/* The number is printed twice, and 1e308 has 309 digits. */
	lake_arena_expect(lake_current_arena(), 4 * strlen(text));
	json_set_double(&decoded, value);
	if (decoded.type != jbvNumeric || strcmp(number_text(decoded.val.numeric), text) != 0)
		ereport(ERROR,
				errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
				errmsg("number %.50s%s in column \"%s\" cannot be stored exactly in a variant",
					   text, strlen(text) > 50 ? "..." : "", encoder->column),
				errhint("Round it to %d digits, or store it as a string.", DECIMAL_MAX_PRECISION));
	variant_put_fixed(&encoder->builder, PRIMITIVE_DOUBLE, &value);
}

/* Returns the smallest integer type of a variant that can hold a value. */
static PrimitiveType
narrowest_integer(int64 value)
{
	if (value == (int8) value)
		return PRIMITIVE_INT8;
	if (value == (int16) value)
		return PRIMITIVE_INT16;
	return value == (int32) value ? PRIMITIVE_INT32 : PRIMITIVE_INT64;
}

/* Converts a number to a decimal with the same scale.  Returns false if it has too many digits. */
static bool
to_decimal(Numeric number, LakeInt128 *value, int *scale)
{
	*scale = DatumGetInt32(DirectFunctionCall1(numeric_scale, NumericGetDatum(number)));
	return *scale <= DECIMAL_MAX_PRECISION &&
		numeric_to_scaled(number, *scale, value) == VALUE_EXACT &&
		decimal_fits(*value, DECIMAL_MAX_PRECISION);
}

static void
put_number(VariantEncoder *encoder, Numeric number)
{
	LakeInt128	value;
	int			scale;
	bool		is_decimal = to_decimal(number, &value, &scale);

	/*
	 * Trailing zeros are not part of the value, so they must not prevent
	 * storing it.
	 */
	if (!is_decimal)
	{
		number = DatumGetNumeric(DirectFunctionCall1(numeric_trim_scale, NumericGetDatum(number)));
		is_decimal = to_decimal(number, &value, &scale);
	}
	if (!is_decimal)
		put_double(encoder, number);
	else if (scale == 0 && value == (int64) value)
		variant_put_fixed(&encoder->builder, narrowest_integer((int64) value), &value);
	else
	{
		int			digits = decimal_fits(value, 9) ? 9 :
			decimal_fits(value, 18) ? 18 : DECIMAL_MAX_PRECISION;

		variant_put_decimal(&encoder->builder, value, Max(digits, scale), scale);
	}
}

static void put_value(VariantEncoder *encoder, const JsonbValue *json, int depth);

static void
put_container(VariantEncoder *encoder, JsonbContainer *container, int depth)
{
	JsonbIterator *iterator = JsonbIteratorInit(container);
	JsonbIteratorToken token;
	JsonbValue	json;
	LakeBytes	key = {0};
	uint32		id = 0;

	while ((token = JsonbIteratorNext(&iterator, &json, true)) != WJB_DONE)
	{
		size_t		start = encoder->builder.out.len;

		if (token == WJB_KEY)
		{
			key = utf8_bytes(&json);
			id = key_id(encoder, key);
		}
		else if (token == WJB_VALUE || token == WJB_ELEM)
		{
			put_value(encoder, &json, depth + 1);
			variant_end_member(&encoder->builder, start, key, id);
		}
	}
	variant_end_container(&encoder->builder, JsonContainerIsObject(container),
						  JsonContainerSize(container));
}

static void
put_value(VariantEncoder *encoder, const JsonbValue *json, int depth)
{
	check_stack_depth();
	CHECK_FOR_INTERRUPTS();
	if (depth > VARIANT_MAX_DEPTH)
		ereport(ERROR,
				errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				errmsg("variant in column \"%s\" is nested deeper than %d levels",
					   encoder->column, VARIANT_MAX_DEPTH));
	switch (json->type)
	{
		case jbvNull:
			variant_put_fixed(&encoder->builder, PRIMITIVE_NULL, NULL);
			break;
		case jbvBool:
			variant_put_fixed(&encoder->builder,
							  json->val.boolean ? PRIMITIVE_TRUE : PRIMITIVE_FALSE, NULL);
			break;
		case jbvNumeric:
			put_number(encoder, json->val.numeric);
			break;
		case jbvString:
			variant_put_bytes(&encoder->builder, PRIMITIVE_STRING, utf8_bytes(json));
			break;
		case jbvBinary:
			put_container(encoder, json->val.binary.data, depth);
			break;
		default:
			elog(ERROR, "unexpected jsonb value type: %d", json->type);
	}
}

void
variant_from_jsonb(const char *column, const JsonbValue *json, VectorBuilder *out)
{
	LakeArena  *arena = lake_current_arena();
	VariantEncoder encoder = {.column = column};
	LakeBuffer *value = &encoder.builder.out;
	LakeBuffer	metadata;

	variant_builder_init(&encoder.builder, arena);
	lake_array_init(&encoder.keys, arena);
	bytes_map_init(&encoder.key_ids, arena);
	put_value(&encoder, json, 1);
	buffer_init(&metadata, arena);
	variant_put_metadata(&metadata, encoder.keys.items, encoder.key_ids.count);

	vector_append_struct(out);
	vector_append_bytes(vector_child(out, 0), (LakeBytes) {metadata.data, metadata.len});
	vector_append_bytes(vector_child(out, 1), (LakeBytes) {value->data, value->len});
}
