/*
 * Fuzzer for the Thrift compact protocol decoder.
 *
 * Measuring, skipping and reading a struct must all end at the same byte, and
 * a truncated struct must not be reported as complete.
 *
 * Input: an encoded struct.
 */
#include <stdlib.h>

#include "encode.h"
#include "base/bytes.h"
#include "parquet/format/thrift.h"
#include "runtime_std.h"

static void read_struct(ByteCursor *cursor);

/* Recursion is bounded, because measuring the struct checked its depth. */
static void
read_value(ByteCursor *cursor, const ThriftField *field)
{
	ThriftField element;
	uint32_t	count;

	switch (field->type)
	{
		case THRIFT_TRUE:
		case THRIFT_FALSE:
			thrift_bool(cursor, field);
			break;
		case THRIFT_BYTE:
		case THRIFT_I16:
		case THRIFT_I32:
		case THRIFT_I64:
			thrift_i64(cursor, field);
			break;
		case THRIFT_BINARY:
			thrift_binary(cursor, field);
			break;
		case THRIFT_LIST:
		case THRIFT_SET:
			count = thrift_list(cursor, field, &element);
			for (uint32_t i = 0; i < count; i++)
			{
				/* Unlike a boolean field, a boolean element takes a byte. */
				if (element.type == THRIFT_TRUE ||
					element.type == THRIFT_FALSE)
					cursor_u8(cursor);
				else
					read_value(cursor, &element);
			}
			break;
		case THRIFT_STRUCT:
			thrift_struct(cursor, field);
			read_struct(cursor);
			break;
		default:
			thrift_skip(cursor, field);
			break;
	}
}

static void
read_struct(ByteCursor *cursor)
{
	ThriftField field = {0};

	while (thrift_next(cursor, &field))
		read_value(cursor, &field);
}

static void
run(const uint8_t *data, size_t size)
{
	static const ThriftField whole = {THRIFT_STRUCT, 1};
	ByteCursor	cursor;
	size_t		measured;
	size_t		part;

	cursor_init(&cursor, data, size, "struct");
	if (!thrift_measure_struct(&cursor, &measured))
		return;
	if (measured > size || cursor.pos != data)
		abort();
	thrift_skip(&cursor, &whole);
	if (cursor.pos != data + measured)
		abort();
	cursor_init(&cursor, data, measured - 1, "struct");
	if (thrift_measure_struct(&cursor, &part))
		abort();
	cursor_init(&cursor, data, size, "struct");
	read_struct(&cursor);
	if (cursor.pos != data + measured)
		abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	LakeTry		try;

	if (lake_try_begin(&try))
	{
		run(data, size);
		lake_try_end(&try);
	}
	lake_arena_destroy(arena);
	return 0;
}
