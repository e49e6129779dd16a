/*
 * Decodes the delete blocks of table version 5.
 *
 * Kryo 4 writes an object as its class, a reference marker, and its fields in
 * alphabetical order.  Numbers have no marker, and fields of type String no class.
 * A class is 0 for null, the number of a registered class, or 1 and the index of a
 * name, which follows on first use.  A marker is 0 for null, 1 for a new object,
 * or the index of an earlier object plus 2.
 */
#include <string.h>

#include "base/bits.h"
#include "base/bytes.h"
#include "base/text.h"
#include "hudi/hudi_kryo.h"
#include "runtime/array.h"

#define MODEL_PACKAGE "org.apache.hudi.common.model."

typedef enum KryoClass
{
	KRYO_NULL = 0,
	KRYO_NAMED = 1,
	KRYO_INTEGER = 2,
	KRYO_STRING = 3,
	KRYO_FLOAT = 4,
	KRYO_LONG = 9,
	KRYO_DOUBLE = 10,
	KRYO_UTF8_HUDI_12 = 12,		/* Avro's string, which Hudi registers */
	KRYO_UTF8_HUDI_13 = 29
} KryoClass;

typedef struct Decoder
{
	LakeArena  *arena;
	ByteCursor	input;
	uint64_t	name_count;
	LAKE_ARRAY(LakeBytes) objects;	/* its text, or a HoodieKey's key */
} Decoder;

[[noreturn]] static void
throw_invalid(void)
{
	lake_throw(LAKE_ERROR_CORRUPT, "Hudi delete block has an invalid object");
}

/* Unlike LEB128, the ninth byte contributes all of its bits. */
static uint64_t
read_varint(ByteCursor *input)
{
	uint64_t	result = 0;

	for (int shift = 0; shift < 56; shift += 7)
	{
		uint8_t		byte = cursor_u8(input);

		result |= (uint64_t) (byte & 0x7f) << shift;
		if (byte < 0x80)
			return result;
	}
	return result | (uint64_t) cursor_u8(input) << 56;
}

/* Each UTF-16 code unit is encoded by itself. */
static uint32_t
read_code_unit(ByteCursor *input)
{
	const uint8_t *start = cursor_take(input, 1);
	size_t		len = *start < 0x80 ? 1 : *start < 0xe0 ? 2 : 3;

	cursor_take(input, len - 1);
	return text_code_point(start, len);
}

/* A string is ASCII with a flag in its last byte, or has a flag and its length first. */
static LakeBytes
read_string(Decoder *decoder)
{
	ByteCursor *input = &decoder->input;
	uint8_t		byte = cursor_u8(input);
	uint64_t	left = byte & 0x3f;
	LakeBuffer	out;

	buffer_init(&out, decoder->arena);
	if (byte < 0x80)
	{
		for (; byte < 0x80; byte = cursor_u8(input))
			buffer_append_byte(&out, byte);
		buffer_append_byte(&out, byte & 0x7f);
		left = 0;
	}
	else if (byte & 0x40)
		left |= read_varint(input) << 6;
	for (; left > 1; left--)
	{
		uint32_t	code = read_code_unit(input);
		uint8_t		encoded[4];

		if ((code & 0xfc00) == 0xd800 && left-- > 2)
			code = 0x10000 + ((code & 0x3ff) << 10) + (read_code_unit(input) & 0x3ff);
		buffer_append(&out, encoded, text_encode(code, encoded));
	}
	buffer_cstring(&out);
	return (LakeBytes) {out.data, out.len};
}

/* Reads a class that must be the index-th one to be named. */
static void
expect_class(Decoder *decoder, uint64_t index, const char *name)
{
	if (read_varint(&decoder->input) != KRYO_NAMED || read_varint(&decoder->input) != index)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "Hudi delete block has an unsupported class instead of %s", name);
	if (index < decoder->name_count)
		return;
	if (strcmp((const char *) read_string(decoder).data, name) != 0)
		throw_invalid();
	decoder->name_count++;
}

/* Reads a marker.  Returns true for a new object, and otherwise sets *known. */
static bool
begin_object(Decoder *decoder, LakeBytes *known)
{
	uint64_t	marker = read_varint(&decoder->input);

	*known = (LakeBytes) {0};
	if (marker == 1)
		lake_array_append(&decoder->objects, *known);
	else if (marker > 1 && marker - 2 >= decoder->objects.count)
		throw_invalid();
	else if (marker > 1)
		*known = decoder->objects.items[marker - 2];
	return marker == 1;
}

/* Reads a String or a Utf8.  The data is NULL for null. */
static LakeBytes
read_text(Decoder *decoder, bool is_utf8)
{
	size_t		index = decoder->objects.count;
	LakeBytes	text;

	if (!begin_object(decoder, &text))
		return text;
	if (is_utf8)
	{
		text.len = read_varint(&decoder->input) - 1;
		text.data = cursor_take(&decoder->input, text.len);
	}
	else
		text = read_string(decoder);
	return decoder->objects.items[index] = text;
}

static LakeBytes
read_key(Decoder *decoder)
{
	size_t		index = decoder->objects.count;
	LakeBytes	key;

	expect_class(decoder, 2, MODEL_PACKAGE "HoodieKey");
	if (begin_object(decoder, &key))
	{
		read_text(decoder, false);	/* the partition */
		key = read_text(decoder, false);
		decoder->objects.items[index] = key;
	}
	if (key.data == NULL)
		lake_throw(LAKE_ERROR_CORRUPT, "Hudi record has no key");
	return key;
}

static ValueForm
read_ordering(Decoder *decoder, LakeValue *value)
{
	ByteCursor *input = &decoder->input;
	uint64_t	class = read_varint(input);
	uint64_t	wide;
	uint32_t	narrow;
	float		single;

	switch (class)
	{
		case KRYO_NULL:
			return VALUE_NONE;
		case KRYO_INTEGER:
		case KRYO_LONG:
			value->i = bits_zigzag(read_varint(input));
			return class == KRYO_INTEGER && value->i == 0 ? VALUE_NONE : VALUE_INTEGER;
		case KRYO_FLOAT:
			narrow = bits_load_u32be(cursor_take(input, sizeof narrow));
			memcpy(&single, &narrow, sizeof single);
			value->d = (double) single;
			return VALUE_FLOAT;
		case KRYO_DOUBLE:
			wide = __builtin_bswap64(cursor_u64le(input));
			memcpy(&value->d, &wide, sizeof wide);
			return VALUE_FLOAT;
		case KRYO_STRING:
		case KRYO_UTF8_HUDI_12:
		case KRYO_UTF8_HUDI_13:
			value->bytes = read_text(decoder, class != KRYO_STRING);
			return VALUE_BYTES;
		default:
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "Hudi delete block has an ordering value of Kryo class %llu, which is not supported",
					   (unsigned long long) class);
	}
}

const HudiDelete *
hudi_kryo_read_deletes(LakeArena *arena, LakeBytes bytes, size_t *count)
{
	Decoder		decoder = {.arena = arena};
	LAKE_ARRAY(HudiDelete) deletes;
	LakeBytes	unused;

	cursor_init(&decoder.input, bytes.data, bytes.len, "Hudi delete block");
	lake_array_init(&decoder.objects, arena);
	lake_array_init(&deletes, arena);
	expect_class(&decoder, 0, "[L" MODEL_PACKAGE "DeleteRecord;");
	if (!begin_object(&decoder, &unused))
		throw_invalid();
	for (uint64_t left = read_varint(&decoder.input); left > 1; left--)
	{
		HudiDelete	entry = {0};

		lake_check_interrupts();
		expect_class(&decoder, 1, MODEL_PACKAGE "DeleteRecord");
		if (!begin_object(&decoder, &unused))
			continue;			/* it repeats an earlier delete */
		entry.key = read_key(&decoder);
		entry.form = read_ordering(&decoder, &entry.ordering);
		lake_array_append(&deletes, entry);
	}
	if (cursor_left(&decoder.input) > 0)
		throw_invalid();
	*count = deletes.count;
	return deletes.items;
}
