/*
 * The blocks of Hudi log files.
 *
 * All integers are big-endian.  A block consists of:
 *
 *     "#HUDI#", int64 length of the rest, int32 version, int32 type,
 *     header, int64 length of the content, content, footer,
 *     int64 length of all that precedes it
 *
 * The header is an int32 count, then for each entry an int32 key, an int32 length
 * and text.  Hudi technical specification, "Log File Format".
 */
#include <string.h>

#include "base/bits.h"
#include "base/bytes.h"
#include "hudi/hudi_log.h"
#include "hudi/hudi_timeline.h"
#include "io/file.h"
#include "io/file_slice.h"
#include "parquet/read/footer.h"

#define MAGIC			"#HUDI#"
#define MAGIC_SIZE		6
#define PREFIX_SIZE		(MAGIC_SIZE + 8)
#define LOG_VERSION		1
#define HEADER_READ		((size_t) 16 << 10)
#define CONTENT_READ	((size_t) 1 << 20)

typedef enum HeaderKey
{
	HEADER_INSTANT = 0,
	HEADER_TARGET = 1,
	HEADER_SCHEMA = 2,
	HEADER_COMPACTED_TIMES = 4,
	HEADER_IS_PARTIAL = 7,
	HEADER_BASE_INSTANT = 8
} HeaderKey;

/* Buffered, sequential reading of a part of a file. */
typedef struct LogInput
{
	InputFile  *file;
	uint64_t	position;
	uint64_t	end;
	size_t		read_size;
	LakeBuffer	buffer;
	uint64_t	buffer_start;	/* position of its first byte */
} LogInput;

/* Consumes len bytes, valid until the next call.  Returns NULL if fewer are left. */
static const uint8_t *
take(LogInput *input, uint64_t len)
{
	uint64_t	left = input->end - input->position;

	if (len > left)
		return NULL;
	if (len > HUDI_MAX_LOG_ITEM_BYTES)
		lake_throw(LAKE_ERROR_LIMIT, "Hudi log file has an item of more than %zu bytes",
				   HUDI_MAX_LOG_ITEM_BYTES);
	if (input->buffer.data == NULL ||
		input->position + len > input->buffer_start + input->buffer.len)
	{
		size_t		size = (size_t) (len > input->read_size ? len : left < input->read_size ? left :
									 input->read_size);

		input->buffer.len = 0;
		buffer_reserve(&input->buffer, size + 1);
		lake_file_read(input->file, input->position, size, input->buffer.data);
		input->buffer.len = size;
		input->buffer_start = input->position;
	}
	input->position += len;
	return input->buffer.data + (input->position - len - input->buffer_start);
}

/* Reads an unsigned integer of 4 or 8 bytes.  Returns false at the end. */
static bool
take_number(LogInput *input, size_t size, uint64_t *number)
{
	const uint8_t *bytes = take(input, size);

	if (bytes == NULL)
		return false;
	*number = size == 4 ? bits_load_u32be(bytes) : __builtin_bswap64(bits_load_u64le(bytes));
	return true;
}

/* ---- blocks ---- */

static bool
read_header(LogInput *input, HudiBlock *block)
{
	uint64_t	count;
	uint64_t	key;
	uint64_t	len;

	if (!take_number(input, 4, &count))
		return false;
	for (; count > 0; count--)
	{
		const char *text;

		lake_check_interrupts();
		if (!take_number(input, 4, &key) || !take_number(input, 4, &len) ||
			(text = (const char *) take(input, len)) == NULL)
			return false;
		if (key == HEADER_INSTANT)
			block->instant = hudi_instant_parse(text, len);
		else if (key == HEADER_TARGET)
			block->target = hudi_instant_parse(text, len);
		else if (key == HEADER_BASE_INSTANT)
			block->base = hudi_instant_parse(text, len);
		else if (key == HEADER_SCHEMA)
			block->schema =
				(LakeBytes) {(const uint8_t *) lake_strndup(input->buffer.arena, text, len), len};
		else if (key == HEADER_COMPACTED_TIMES)
			block->is_compacted = true;
		else if (key == HEADER_IS_PARTIAL)
			block->is_partial = len == 4 && memcmp(text, "true", 4) == 0;
	}
	return true;
}

/* Returns false if the block is damaged.  Otherwise the input is at its end. */
static bool
read_block(LogInput *input, HudiBlock *block)
{
	uint64_t	start = input->position;
	const uint8_t *magic = take(input, MAGIC_SIZE);
	uint64_t	length;
	uint64_t	version;
	uint64_t	type;
	uint64_t	total;

	if (magic == NULL || memcmp(magic, MAGIC, MAGIC_SIZE) != 0 || !take_number(input, 8, &length) ||
		!take_number(input, 4, &version) || !take_number(input, 4, &type))
		return false;
	if (version != LOG_VERSION)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "Hudi log format version %llu is not supported",
				   (unsigned long long) version);
	if (!read_header(input, block) || !take_number(input, 8, &block->size) ||
		length > input->end - start - PREFIX_SIZE || block->size > input->end - input->position ||
		input->position + block->size + 8 > start + PREFIX_SIZE + length)
		return false;
	block->offset = input->position;
	input->position = start + PREFIX_SIZE + length - 8;
	input->read_size = 8;
	if (!take_number(input, 8, &total) || total != length + MAGIC_SIZE)
		return false;
	block->type = type < HUDI_BLOCK_UNKNOWN ? (HudiBlockType) type : HUDI_BLOCK_UNKNOWN;
	return true;
}

/* Returns the position of the next magic number after start, or the end. */
static uint64_t
find_next_block(LogInput *input, uint64_t start)
{
	const uint8_t *bytes;

	input->buffer.len = 0;
	input->buffer_start = 0;
	input->read_size = HEADER_READ;
	for (input->position = ++start; (bytes = take(input,
												  MAGIC_SIZE)) != NULL; input->position = ++start)
	{
		if (memcmp(bytes, MAGIC, MAGIC_SIZE) == 0)
			return start;
		if (start % HEADER_READ == 0)
			lake_check_interrupts();
	}
	return input->end;
}

bool
hudi_log_next(LakeArena *arena, InputFile *file, uint64_t *position, HudiBlock *block)
{
	LogInput	input = {.file = file, .position = *position, .end = file->size,
	.read_size = HEADER_READ};

	if (*position >= file->size)
		return false;
	buffer_init(&input.buffer, arena);
	*block = (HudiBlock) {.type = HUDI_BLOCK_DAMAGED};
	block->instant = block->target = block->base = HUDI_NO_INSTANT;
	*position = read_block(&input, block) ? input.position : find_next_block(&input, *position);
	lake_free(arena, input.buffer.data);
	return true;
}

/* ---- data blocks ---- */

/* An Avro block has an int32 version and count, then each record after its length. */
typedef struct AvroBlock
{
	LogInput	input;
	uint64_t	records_left;
} AvroBlock;

[[noreturn]] static void
throw_wrong_length(void)
{
	lake_throw(LAKE_ERROR_CORRUPT, "Avro records of a Hudi log block do not match its length");
}

static bool
next_record(void *arg, LakeBytes *data, uint64_t *count)
{
	AvroBlock  *block = arg;
	uint64_t	len;

	if (block->records_left == 0 && block->input.position == block->input.end)
		return false;
	if (block->records_left-- == 0 || !take_number(&block->input, 4, &len) ||
		(data->data = take(&block->input, len)) == NULL)
		throw_wrong_length();
	data->len = (size_t) len;
	*count = 1;
	return true;
}

static AvroBlock *
open_avro(LakeArena *arena, InputFile *file)
{
	AvroBlock  *block = lake_alloc(arena, sizeof *block);
	uint64_t	version;

	block->input = (LogInput) {.file = file, .end = file->size, .read_size = CONTENT_READ};
	buffer_init(&block->input.buffer, arena);
	if (!take_number(&block->input, 4, &version) ||
		!take_number(&block->input, 4, &block->records_left))
		throw_wrong_length();
	if (version > 3)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "Hudi Avro block version %llu is not supported",
				   (unsigned long long) version);
	return block;
}

void
hudi_log_read_records(LakeArena *arena, InputFile *file, const HudiBlock *block,
					  HudiAvroVisitor visit, void *arg)
{
	AvroBlock  *records = open_avro(arena,
									file_slice_open(arena, file, block->offset, block->size));
	LakeBytes	record;
	uint64_t	count;

	while (next_record(records, &record, &count))
	{
		lake_check_interrupts();
		visit(arg, record);
	}
}

FileSchema *
hudi_log_open_block(LakeArena *arena, InputFile *file, const HudiBlock *block,
					const NameMapping *mapping, LakeCache *cache, int64_t *rows)
{
	FileSchema *schema = lake_alloc(arena, sizeof *schema);
	int64_t		count;

	schema->what = "Hudi log file";
	schema->file = file_slice_open(arena, file, block->offset, block->size);
	if (block->type == HUDI_BLOCK_AVRO)
	{
		AvroBlock  *records = open_avro(arena, schema->file);

		if (block->schema.data == NULL)
			lake_throw(LAKE_ERROR_CORRUPT, "Hudi log block has no schema");
		count = (int64_t) records->records_left;
		schema->avro = avro_rows_create(arena,
										avro_reader_parse_schema(arena, cache, block->schema),
										next_record, records);
	}
	else
	{
		schema->parquet = parquet_file_open(arena, schema->file);
		count = parquet_file_rows(schema->parquet);
	}
	if (rows != NULL)
		*rows = count;
	file_schema_init(schema, arena, mapping);
	return schema;
}
