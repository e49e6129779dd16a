/*
 * Conversion between a row of vectors and a contiguous byte string.
 *
 * A value begins with a tag, which is its VectorLayout or NULL_TAG.  A
 * fixed-width value follows directly.  Other values continue with a 32-bit
 * count of bytes, fields or elements, and then their contents.
 */
#include "data/sort/packed_row.h"

#define NULL_TAG UINT8_MAX

/* When this is inlined, a constant width makes the copy a single move. */
static inline void
put(LakeBuffer *out, VectorLayout layout, const void *value, size_t width)
{
	uint8_t    *end;

	if (out->capacity - out->len <= width)
		buffer_reserve(out, 1 + width);
	end = out->data + out->len;
	out->len += 1 + width;
	*end = (uint8_t) layout;
	memcpy(end + 1, value, width);
}

static void
pack_value(LakeBuffer *out, const LakeVector *vector, uint32_t row)
{
	const LakeBytes *bytes;
	uint32_t	count;

	if (vector_is_null(vector, row))
	{
		buffer_append_byte(out, NULL_TAG);
		return;
	}
	switch (vector->layout)
	{
		case VECTOR_BOOL:
			put(out, vector->layout, vector_value(vector, row), 1);
			break;
		case VECTOR_I32:
		case VECTOR_F32:
			put(out, vector->layout, vector_value(vector, row), 4);
			break;
		case VECTOR_I64:
		case VECTOR_F64:
			put(out, vector->layout, vector_value(vector, row), 8);
			break;
		case VECTOR_I128:
			put(out, vector->layout, vector_value(vector, row), 16);
			break;
		case VECTOR_BYTES:
			bytes = vector_value(vector, row);
			count = (uint32_t) bytes->len;
			put(out, vector->layout, &count, sizeof count);
			buffer_append(out, bytes->data, bytes->len);
			break;
		case VECTOR_STRUCT:
			put(out, vector->layout, &vector->child_count, sizeof count);
			for (uint32_t i = 0; i < vector->child_count; i++)
				pack_value(out, vector->children[i], row);
			break;
		case VECTOR_LIST:
		case VECTOR_MAP:
			count = vector->offsets[row + 1] - vector->offsets[row];
			put(out, vector->layout, &count, sizeof count);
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
		pack_value(out, columns[i], row);
}

/* Reads a value of the given type from an unaligned address. */
#define LOAD(type, in) (*(type *) memcpy(&(type) {0}, in, sizeof(type)))

/* Appends the value at "in" to builder, and returns the end of the value. */
static const uint8_t *
unpack_value(VectorBuilder *builder, const uint8_t *in)
{
	uint8_t		tag = *in++;
	uint32_t	count;

	switch (tag)
	{
		case NULL_TAG:
			vector_append_null(builder);
			return in;
		case VECTOR_BOOL:
			vector_append_bool(builder, *in != 0);
			return in + 1;
		case VECTOR_I32:
			vector_append_i32(builder, LOAD(int32_t, in));
			return in + 4;
		case VECTOR_F32:
			vector_append_f32(builder, LOAD(float, in));
			return in + 4;
		case VECTOR_I64:
			vector_append_i64(builder, LOAD(int64_t, in));
			return in + 8;
		case VECTOR_F64:
			vector_append_f64(builder, LOAD(double, in));
			return in + 8;
		case VECTOR_I128:
			vector_append_i128(builder, LOAD(LakeInt128, in));
			return in + 16;
	}
	count = LOAD(uint32_t, in);
	in += sizeof count;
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

	for (int i = 0; i < count; i++)
		packed = unpack_value(row_buffer_column(rows, i), packed);
	row_buffer_end_row(rows);
}
