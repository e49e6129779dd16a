/*
 * Encodes HFiles.
 *
 * The data blocks are followed by their index, an empty index of meta blocks, the file
 * information and a trailer.  The index has one level, since Hudi's own reader supports no
 * more.  HBase reference guide, "HFile format", and Hudi's hudi-io/hfile_format.md.
 */
#include "base/bytes.h"
#include "hudi/write/hudi_hfile.h"

#define BLOCK_BYTES			((size_t) 64 << 10)
#define BLOCK_HEADER_BYTES	33
#define BYTES_PER_CHECKSUM	16384
#define TRAILER_BYTES		4096
#define KEY_OVERHEAD		12
#define KEY_TYPE_PUT		4
#define COMPRESSION_NONE	2

/* The fields of the trailer's Protocol Buffers message */
enum
{
	TRAILER_INFO_OFFSET = 1,
	TRAILER_INDEX_OFFSET,
	TRAILER_INDEX_BYTES,
	TRAILER_TOTAL_BYTES,
	TRAILER_DATA_BLOCKS,
	TRAILER_META_BLOCKS,
	TRAILER_CELLS,
	TRAILER_INDEX_LEVELS,
	TRAILER_FIRST_BLOCK,
	TRAILER_LAST_BLOCK,
	TRAILER_COMPRESSION = 12
};

/* Moves content to a new block.  Room for checksums is required, although they are off. */
static void
append_block(LakeBuffer *out, const char *magic, LakeBuffer *content, uint64_t previous)
{
	size_t		checked = BLOCK_HEADER_BYTES + content->len;
	size_t		checksums = (checked + BYTES_PER_CHECKSUM - 1) / BYTES_PER_CHECKSUM;

	buffer_append_text(out, magic);
	buffer_append_big_endian(out, content->len + 4 * checksums, 4);
	buffer_append_big_endian(out, content->len, 4);
	buffer_append_big_endian(out, previous, 8);
	buffer_append_byte(out, 0);
	buffer_append_big_endian(out, BYTES_PER_CHECKSUM, 4);
	buffer_append_big_endian(out, checked, 4);
	buffer_append(out, content->data, content->len);
	while (checksums-- > 0)
		buffer_append_big_endian(out, 0, 4);
	content->len = 0;
}

/* Appends a row key with an empty column family and the latest timestamp. */
static void
append_key(LakeBuffer *out, const char *key)
{
	if (strlen(key) > INT16_MAX)
		lake_throw(LAKE_ERROR_LIMIT, "partition path is too long for Hudi's metadata table");
	buffer_append_big_endian(out, strlen(key), 2);
	buffer_append_text(out, key);
	buffer_append_byte(out, 0);
	buffer_append_big_endian(out, INT64_MAX, 8);
	buffer_append_byte(out, KEY_TYPE_PUT);
}

/* The key's length is in the variable-length format of Hadoop's WritableUtils. */
static void
append_index_entry(LakeBuffer *index, size_t offset, size_t size, const char *key)
{
	size_t		len = strlen(key) + KEY_OVERHEAD;
	size_t		width = len > UINT8_MAX ? 2 : 1;

	buffer_append_big_endian(index, offset, 8);
	buffer_append_big_endian(index, size, 4);
	if (len > INT8_MAX)
		buffer_append_byte(index, (uint8_t) (0x90 - width));
	buffer_append_big_endian(index, len, width);
	append_key(index, key);
}

static void
append_delimited(LakeBuffer *out, const void *data, size_t len)
{
	buffer_append_varint(out, len);
	buffer_append(out, data, len);
}

static void
append_info_entry(LakeBuffer *out, const char *name, const void *data, size_t len)
{
	LakeBuffer	pair;

	buffer_init(&pair, out->arena);
	buffer_append_byte(&pair, 1 << 3 | 2);
	append_delimited(&pair, name, strlen(name));
	buffer_append_byte(&pair, 2 << 3 | 2);
	append_delimited(&pair, data, len);
	buffer_append_byte(out, 1 << 3 | 2);
	append_delimited(out, pair.data, pair.len);
}

static void
append_info(LakeBuffer *out, const char *last_key, const char *avro_schema)
{
	static const uint8_t zeros[8] = {0};
	LakeBuffer	entries;
	LakeBuffer	content;

	buffer_init(&entries, out->arena);
	buffer_init(&content, out->arena);
	append_key(&content, last_key);
	append_info_entry(&entries, "hfile.LASTKEY", content.data, content.len);
	append_info_entry(&entries, "hfile.AVG_KEY_LEN", zeros, 4);
	append_info_entry(&entries, "hfile.AVG_VALUE_LEN", zeros, 4);

	/* These two announce the sequence number that follows each cell. */
	append_info_entry(&entries, "KEY_VALUE_VERSION", "\0\0\0\1", 4);
	append_info_entry(&entries, "MAX_MEMSTORE_TS_KEY", zeros, 8);
	append_info_entry(&entries, "schema", avro_schema, strlen(avro_schema));
	content.len = 0;
	buffer_append_text(&content, "PBUF");
	append_delimited(&content, entries.data, entries.len);
	append_block(out, "FILEINF2", &content, UINT64_MAX);
}

static void
append_trailer(LakeBuffer *out, const uint64_t *fields)
{
	size_t		end = out->len + TRAILER_BYTES;
	LakeBuffer	message;

	buffer_init(&message, out->arena);
	for (int i = TRAILER_INFO_OFFSET; i <= TRAILER_COMPRESSION; i++)
	{
		if (i > TRAILER_LAST_BLOCK && i < TRAILER_COMPRESSION)
			continue;
		buffer_append_byte(&message, (uint8_t) (i << 3));
		buffer_append_varint(&message, fields[i]);
	}
	buffer_append_text(out, "TRABLK\"$");
	append_delimited(out, message.data, message.len);
	while (out->len < end - 4)
		buffer_append_byte(out, 0);
	buffer_append(out, "\3\0\0\3", 4);	/* version 3.3 */
}

LakeBytes
hudi_hfile_encode(LakeArena *arena, const HudiCell *cells, size_t count, const char *avro_schema)
{
	uint64_t	trailer[TRAILER_COMPRESSION + 1] = {0};
	uint64_t	previous = UINT64_MAX;
	LakeBuffer	out;
	LakeBuffer	block;
	LakeBuffer	index;

	buffer_init(&out, arena);
	buffer_init(&block, arena);
	buffer_init(&index, arena);
	for (size_t i = 0; i < count; trailer[TRAILER_DATA_BLOCKS]++)
	{
		const char *first_key = cells[i].key;
		size_t		offset = out.len;

		lake_check_interrupts();
		for (; i < count && block.len < BLOCK_BYTES; i++)
		{
			buffer_append_big_endian(&block, strlen(cells[i].key) + KEY_OVERHEAD, 4);
			buffer_append_big_endian(&block, cells[i].value.len, 4);
			append_key(&block, cells[i].key);
			buffer_append(&block, cells[i].value.data, cells[i].value.len);
			buffer_append_byte(&block, 0);
		}
		append_block(&out, "DATABLK*", &block, previous);
		append_index_entry(&index, offset, out.len - offset, first_key);
		previous = offset;
	}
	trailer[TRAILER_INDEX_OFFSET] = out.len;
	trailer[TRAILER_INDEX_BYTES] = index.len;
	append_block(&out, "IDXROOT2", &index, UINT64_MAX);
	append_block(&out, "IDXROOT2", &index, UINT64_MAX);
	trailer[TRAILER_INFO_OFFSET] = out.len;
	append_info(&out, cells[count - 1].key, avro_schema);
	trailer[TRAILER_TOTAL_BYTES] = out.len;
	trailer[TRAILER_CELLS] = count;
	trailer[TRAILER_INDEX_LEVELS] = 1;
	trailer[TRAILER_LAST_BLOCK] = previous;
	trailer[TRAILER_COMPRESSION] = COMPRESSION_NONE;
	append_trailer(&out, trailer);
	return (LakeBytes) {out.data, out.len};
}
