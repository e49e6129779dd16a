/*
 * Conversion between a row of vectors and a contiguous byte string.
 *
 * A value begins with a tag, which is its VectorLayout or PACKED_NULL.  A
 * fixed-width value follows directly.  Other values continue with a 64-bit
 * count of bytes, fields or elements, and then their contents.  An integer or
 * count that fits in 16 or 32 bits takes only those, as flagged in its tag.
 */
#include "data/sort/packed_row.h"

#define AS_16_BITS 0x10
#define AS_32_BITS 0x20
#define MAX_INTEGER_BYTES (1 + sizeof(int64_t))

static inline size_t
integer_bytes(unsigned tag)
{
	return tag & AS_16_BITS ? 2 : tag & AS_32_BITS ? 4 : 8;
}

/* When this is inlined, a constant width makes the copy a single move. */
static inline void
put(LakeBuffer *out, unsigned tag, const void *value, size_t width)
{
	uint8_t    *end;

	if (out->capacity - out->len <= width)
		buffer_reserve(out, 1 + width);
	end = out->data + out->len;
	out->len += 1 + width;
	*end = (uint8_t) tag;
	memcpy(end + 1, value, width);
}

/* Writes up to MAX_INTEGER_BYTES at "end", and returns the new end. */
static inline uint8_t *
write_integer(uint8_t *end, VectorLayout layout, int64_t value)
{
	unsigned	flag = value == (int16_t) value ? AS_16_BITS :
		value == (int32_t) value ? AS_32_BITS : 0;

	/* This relies on little-endian byte order, like the file readers. */
	*end = (uint8_t) (layout | flag);
	memcpy(end + 1, &value, sizeof value);
	return end + 1 + integer_bytes(flag);
}

static inline void
put_integer(LakeBuffer *out, VectorLayout layout, int64_t value)
{
	if (out->capacity - out->len < MAX_INTEGER_BYTES)
		buffer_reserve(out, MAX_INTEGER_BYTES);
	out->len = (size_t) (write_integer(out->data + out->len, layout, value) - out->data);
}

static void
pack_value(LakeBuffer *out, const LakeVector *vector, uint32_t row)
{
	const LakeBytes *bytes;
	uint32_t	count;

	if (vector_is_null(vector, row))
	{
		buffer_append_byte(out, PACKED_NULL);
		return;
	}
	switch (vector->layout)
	{
		case VECTOR_BOOL:
			put(out, vector->layout, vector_value(vector, row), 1);
			break;
		case VECTOR_I32:
			put_integer(out, VECTOR_I32, *(const int32_t *) vector_value(vector, row));
			break;
		case VECTOR_I64:
			put_integer(out, VECTOR_I64, *(const int64_t *) vector_value(vector, row));
			break;
		case VECTOR_F32:
			put(out, vector->layout, vector_value(vector, row), 4);
			break;
		case VECTOR_F64:
			put(out, vector->layout, vector_value(vector, row), 8);
			break;
		case VECTOR_I128:
			put(out, vector->layout, vector_value(vector, row), 16);
			break;
		case VECTOR_BYTES:
			bytes = vector_value(vector, row);
			put_integer(out, VECTOR_BYTES, (int64_t) bytes->len);
			buffer_append(out, bytes->data, bytes->len);
			break;
		case VECTOR_STRUCT:
			put_integer(out, VECTOR_STRUCT, vector->child_count);
			for (uint32_t i = 0; i < vector->child_count; i++)
				pack_value(out, vector->children[i], row);
			break;
		case VECTOR_LIST:
		case VECTOR_MAP:
			count = vector->offsets[row + 1] - vector->offsets[row];
			put_integer(out, vector->layout, count);
			for (uint32_t at = 0; at < count; at++)
			{
				for (uint32_t i = 0; i < vector->child_count; i++)
					pack_value(out, vector->children[i], vector->offsets[row] + at);
			}
			break;
	}
}

void
row_pack(LakeBuffer *out, const LakeVector *const *columns, int count, uint32_t row)
{
	for (int i = 0; i < count; i++)
	{
		const LakeVector *vector = columns[i];

		/* Keys and decimals are the most common values. */
		if (vector->layout == VECTOR_I64 && !vector_is_null(vector, row))
			put_integer(out, VECTOR_I64, *(const int64_t *) vector_value(vector, row));
		else if (vector->layout == VECTOR_I32 && !vector_is_null(vector, row))
			put_integer(out, VECTOR_I32, *(const int32_t *) vector_value(vector, row));
		else
			pack_value(out, vector, row);
	}
}

/* Reads a value of the given type from an unaligned address. */
#define LOAD(type, in) (*(type *) memcpy(&(type) {0}, in, sizeof(type)))

static inline int64_t
load_integer(unsigned tag, const uint8_t *in)
{
	return tag & AS_16_BITS ? LOAD(int16_t, in) :
		tag & AS_32_BITS ? LOAD(int32_t, in) : LOAD(int64_t, in);
}

/* Appends the value at "in" to builder, and returns the end of the value. */
static const uint8_t *
unpack_value(VectorBuilder *builder, const uint8_t *in)
{
	uint8_t		tag = *in++;
	int64_t		integer;
	uint32_t	count;

	switch (tag)
	{
		case PACKED_NULL:
			vector_append_null(builder);
			return in;
		case VECTOR_BOOL:
			vector_append_bool(builder, *in != 0);
			return in + 1;
		case VECTOR_F32:
			vector_append_f32(builder, LOAD(float, in));
			return in + 4;
		case VECTOR_F64:
			vector_append_f64(builder, LOAD(double, in));
			return in + 8;
		case VECTOR_I128:
			vector_append_i128(builder, LOAD(LakeInt128, in));
			return in + 16;
	}
	integer = load_integer(tag, in);
	in += integer_bytes(tag);
	tag &= AS_16_BITS - 1;
	if (tag == VECTOR_I32)
		vector_append_i32(builder, (int32_t) integer);
	if (tag == VECTOR_I64)
		vector_append_i64(builder, integer);
	if (tag == VECTOR_I32 || tag == VECTOR_I64)
		return in;
	count = (uint32_t) integer;
	if (tag == VECTOR_BYTES)
	{
		vector_append_bytes(builder, (LakeBytes) {in, count});
		return in + count;
	}
	if (tag == VECTOR_STRUCT)
		vector_append_struct(builder);
	else
		vector_append_list(builder, count);
	for (uint32_t i = 0; i < count; i++)
	{
		in = unpack_value(vector_child(builder, tag == VECTOR_STRUCT ? (int) i : 0), in);
		if (tag == VECTOR_MAP)
			in = unpack_value(vector_child(builder, 1), in);
	}
	return in;
}

void
row_unpack(RowBuffer *rows, const uint8_t *packed)
{
	int			count = row_buffer_schema(rows)->field_count;
	VectorBuilder *columns = row_buffer_columns(rows);

	for (int i = 0; i < count; i++)
		packed = unpack_value(&columns[i], packed);
	row_buffer_end_row(rows);
}

const uint8_t *
packed_value_end(const uint8_t *value)
{
	uint8_t		tag = *value++;
	unsigned	layout = tag & (AS_16_BITS - 1);
	int64_t		count;

	switch (tag)
	{
		case PACKED_NULL:
			return value;
		case VECTOR_BOOL:
			return value + 1;
		case VECTOR_F32:
			return value + 4;
		case VECTOR_F64:
			return value + 8;
		case VECTOR_I128:
			return value + 16;
	}
	if (layout == VECTOR_I32 || layout == VECTOR_I64)
		return value + integer_bytes(tag);
	count = load_integer(tag, value) * (layout == VECTOR_MAP ? 2 : 1);
	value += integer_bytes(tag);
	if (layout == VECTOR_BYTES)
		return value + count;
	while (count-- > 0)
		value = packed_value_end(value);
	return value;
}
