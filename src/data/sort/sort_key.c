/*
 * Normalized sort keys: byte strings that compare like the values they encode.
 *
 * A NULL is the single byte 0x00 or 0xFF.  Other values begin with a byte in
 * between, and are inverted for descending order.
 */
#include <math.h>

#include "data/sort/sort_key.h"

#define NOT_NULL	0x80
#define SIGN_BIT	(UINT64_C(1) << 63)
/* Maximum size of an encoded number, which is that of a decimal. */
#define MAX_NUMBER_BYTES 17

struct SortColumn
{
	LakeSortField field;
	const LakeType *type;		/* of the source */
	ValueForm	form;			/* of the transformed values */
	int			depth;			/* number of enclosing structs */
	int			path[];			/* depth + 1 field positions, outermost first */
};

/* Writes the low len bytes of word, most significant first. */
static inline uint8_t *
put_word(uint8_t *out, uint64_t word, int len)
{
	word = __builtin_bswap64(word << (64 - 8 * len));
	memcpy(out, &word, sizeof word);
	return out + len;
}

/*
 * Writes the sign and length, then the significant bytes.  Short keys let the
 * sorter decide more comparisons by their first bytes.
 */
static inline uint8_t *
put_integer(uint8_t *out, int64_t value)
{
	uint64_t	magnitude = (uint64_t) (value < 0 ? ~value : value);
	int			len = 8 - __builtin_clzll(magnitude | 1) / 8;

	*out++ = (uint8_t) (value < 0 ? NOT_NULL - len : NOT_NULL + len);
	return put_word(out, (uint64_t) value, len);
}

static uint8_t *
put_decimal(uint8_t *out, LakeInt128 value)
{
	if (value == (int64_t) value)
		return put_integer(out, (int64_t) value);
	*out++ = value < 0 ? NOT_NULL - 16 : NOT_NULL + 16;
	out = put_word(out, (uint64_t) (value >> 64), 8);
	return put_word(out, (uint64_t) value, 8);
}

/* As in Java and PostgreSQL, the sign of a NaN is ignored. */
static uint8_t *
put_float(uint8_t *out, double value)
{
	uint64_t	bits;

	memcpy(&bits, &value, sizeof bits);
	bits = (bits & SIGN_BIT) != 0 ? ~bits : bits | SIGN_BIT;
	*out++ = NOT_NULL;
	return put_word(out, isnan(value) ? UINT64_MAX : bits, 8);
}

/* The terminator is 0, so the bytes 0 and 1 are escaped by a leading 1. */
static uint8_t *
put_bytes(uint8_t *out, LakeBytes value)
{
	*out++ = NOT_NULL;
	for (size_t i = 0; i < value.len; i++)
	{
		if (value.data[i] <= 1)
			*out++ = 1;
		*out++ = value.data[i];
	}
	*out++ = 0;
	return out;
}

void
sort_key_append(LakeBuffer *key, ValueForm form, const LakeValue *value,
				bool descending, bool nulls_first)
{
	uint8_t    *start;
	uint8_t    *end;

	if (value->is_null || form == VALUE_NONE)
	{
		buffer_append_byte(key, nulls_first ? 0 : UINT8_MAX);
		return;
	}
	buffer_reserve(key, form == VALUE_BYTES ? 2 * value->bytes.len + 2 :
				   MAX_NUMBER_BYTES);
	start = key->data + key->len;
	if (form == VALUE_INTEGER)
		end = put_integer(start, value->i);
	else if (form == VALUE_DECIMAL)
		end = put_decimal(start, value->decimal);
	else if (form == VALUE_FLOAT)
		end = put_float(start, value->d);
	else
		end = put_bytes(start, value->bytes);
	key->len += (size_t) (end - start);
	for (; descending && start < end; start++)
		*start ^= UINT8_MAX;
}

/* Searches fields and their structs for id; sets the type and the path. */
static SortColumn *
find_source(LakeArena *arena, const LakeField *fields, int count, int32_t id,
			int depth)
{
	int			i = lake_fields_find_member(fields, count, id);
	SortColumn *column;

	if (i < 0)
		return NULL;
	if (fields[i].id == id)
	{
		column = lake_alloc(arena, sizeof *column + (size_t) (depth + 1) * sizeof(int));
		column->type = fields[i].type;
		column->depth = depth;
	}
	else
		column = find_source(arena, fields[i].type->fields, fields[i].type->field_count, id,
							 depth + 1);
	column->path[depth] = i;
	return column;
}

const SortColumn *
sort_column_bind(LakeArena *arena, const LakeSchema *schema,
				 const LakeSortField *field)
{
	SortColumn *column = find_source(arena, schema->fields, schema->field_count,
									 field->source_id, 0);
	const LakeType *result;

	if (column == NULL || value_form(column->type) == VALUE_NONE)
		return NULL;
	result = transform_result_type(arena, &field->transform, column->type);
	if (result == NULL)
		return NULL;
	column->field = *field;
	column->form = value_form(result);
	return column;
}

void
sort_column_append(const SortColumn *column, const LakeVector *const *columns,
				   uint32_t row, LakeBuffer *key)
{
	const LakeSortField *field = &column->field;
	const LakeVector *vector = columns[column->path[0]];
	LakeValue	value = {.is_null = true};

	for (int i = 1; i <= column->depth && !vector_is_null(vector, row); i++)
		vector = vector->children[column->path[i]];
	if (!vector_is_null(vector, row))
		lake_value_from_slot(column->type, vector_value(vector, row), &value);
	if (field->transform.kind != TRANSFORM_IDENTITY)
		transform_apply(&field->transform, column->type, &value, &value);
	sort_key_append(key, column->form, &value, field->descending,
					field->nulls_first);
}
