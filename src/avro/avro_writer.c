/*
 * Writer for Avro container files. Records are encoded into a block, which is
 * compressed and written to the output when it is full.
 *
 * Values are not validated against the schema; the caller must append them
 * with the right types and in the right order.
 *
 * See "Object Container Files" and "Binary Encoding" in the Avro
 * specification.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "avro/avro_writer.h"
#include "io/uncommitted_files.h"

#define SYNC_SIZE	16
/* A block ends after the record that reaches this uncompressed size. */
#define BLOCK_SIZE	((size_t) 64 << 10)

struct AvroWriter
{
	OutputFile *output;
	LakeCodec	codec;
	int32_t		level;
	CodecContext *context;
	uint8_t		sync[SYNC_SIZE];
	LakeBuffer	block;			/* encoded records */
	uint64_t	records;		/* number of records in block */
	LakeBuffer	compressed;
	LakeBuffer	framed;			/* file header or complete block to write */
};

void
avro_put_long(LakeBuffer *out, int64_t value)
{
	buffer_append_varint(out,
						 (uint64_t) value << 1 ^ (value < 0 ? UINT64_MAX : 0));
}

void
avro_put_bytes(LakeBuffer *out, const void *data, size_t len)
{
	avro_put_long(out, (int64_t) len);
	buffer_append(out, data, len);
}

void
avro_put_text(LakeBuffer *out, const char *text)
{
	avro_put_bytes(out, text, strlen(text));
}

static void
write_header(AvroWriter *writer, const char *schema,
			 const KeyValue *header, int header_count)
{
	LakeBuffer *out = &writer->framed;

	buffer_append(out, "Obj\x01", 4);
	avro_put_long(out, header_count + 2);
	avro_put_text(out, "avro.schema");
	avro_put_text(out, schema);
	avro_put_text(out, "avro.codec");
	avro_put_text(out, codec_avro_name(writer->codec));
	for (int i = 0; i < header_count; i++)
	{
		avro_put_text(out, header[i].key);
		avro_put_text(out, header[i].value);
	}
	avro_put_long(out, 0);
	buffer_append(out, writer->sync, SYNC_SIZE);
	lake_output_write(writer->output, out->data, out->len);
}

AvroWriter *
avro_writer_create(LakeArena *arena, OutputFile *output, const char *schema,
				   const KeyValue *header, int header_count,
				   LakeCodec codec, int32_t level)
{
	AvroWriter *writer = lake_alloc(arena, sizeof *writer);

	writer->output = output;
	writer->codec = codec;
	writer->level = level;
	writer->context = codec_context_create(arena);
	buffer_init(&writer->block, arena);
	buffer_init(&writer->compressed, arena);
	buffer_init(&writer->framed, arena);
	/* A random marker lets readers detect blocks from a different file. */
	if (getentropy(writer->sync, SYNC_SIZE) != 0)
		lake_throw(LAKE_ERROR_IO, "could not generate random bytes: %s",
				   strerror(errno));
	write_header(writer, schema, header, header_count);
	return writer;
}

/* ---- values ---- */

void
avro_write_long(AvroWriter *writer, int64_t value)
{
	avro_put_long(&writer->block, value);
}

void
avro_write_bool(AvroWriter *writer, bool value)
{
	buffer_append_byte(&writer->block, value);
}

void
avro_write_float(AvroWriter *writer, float value)
{
	buffer_append(&writer->block, &value, sizeof value);
}

void
avro_write_double(AvroWriter *writer, double value)
{
	buffer_append(&writer->block, &value, sizeof value);
}

void
avro_write_bytes(AvroWriter *writer, LakeBytes value)
{
	avro_put_bytes(&writer->block, value.data, value.len);
}

void
avro_write_fixed(AvroWriter *writer, LakeBytes value)
{
	buffer_append(&writer->block, value.data, value.len);
}

void
avro_write_branch(AvroWriter *writer, int branch)
{
	avro_put_long(&writer->block, branch);
}

void
avro_write_array_begin(AvroWriter *writer, size_t count)
{
	/* An empty array consists of just the terminating zero count. */
	if (count > 0)
		avro_put_long(&writer->block, (int64_t) count);
}

void
avro_write_array_end(AvroWriter *writer)
{
	avro_put_long(&writer->block, 0);
}

/* ---- blocks ---- */

static void
write_block(AvroWriter *writer)
{
	LakeBuffer *out = &writer->framed;
	LakeBuffer *compressed = &writer->compressed;

	lake_check_interrupts();
	compressed->len = 0;
	codec_compress_append(writer->context, writer->codec, writer->level,
						  writer->block.data, writer->block.len, compressed);
	out->len = 0;
	avro_put_long(out, (int64_t) writer->records);
	avro_put_bytes(out, compressed->data, compressed->len);
	buffer_append(out, writer->sync, SYNC_SIZE);
	lake_output_write(writer->output, out->data, out->len);
	writer->records = 0;
	writer->block.len = 0;
}

void
avro_writer_end_record(AvroWriter *writer)
{
	writer->records++;
	if (writer->block.len >= BLOCK_SIZE)
		write_block(writer);
}

void
avro_writer_finish(AvroWriter *writer)
{
	if (writer->records > 0)
		write_block(writer);
}
