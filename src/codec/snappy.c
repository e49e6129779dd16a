/*
 * Snappy compression and decompression.  Parquet uses raw blocks; Avro follows
 * each block with the big-endian CRC-32 of the uncompressed data.
 */
#include <libdeflate.h>
#include <snappy-c.h>

#include "base/bits.h"
#include "codec/codec_int.h"
#include "codec/snappy.h"

/*
 * Upper bound on the compression ratio: at best, a 3-byte copy element yields
 * 64 bytes.  A larger declared size is rejected before memory is allocated.
 */
#define MAX_EXPANSION	22

#define AVRO_CRC_SIZE	4

bool
codec_snappy_decompress(CodecContext *context,
						const uint8_t *src, size_t src_size,
						uint8_t *dst, size_t dst_size)
{
	size_t		size = dst_size;

	(void) context;
	return snappy_uncompress((const char *) src, src_size, (char *) dst, &size) == SNAPPY_OK &&
		size == dst_size;
}

bool
codec_snappy_append(CodecContext *context,
					const uint8_t *src, size_t src_size,
					LakeBuffer *dst, size_t limit)
{
	size_t		size = 0;

	if (snappy_uncompressed_length((const char *) src, src_size,
								   &size) != SNAPPY_OK ||
		size / MAX_EXPANSION > src_size)
		return false;
	if (size > limit)
		codec_throw_limit(limit);
	/* An empty block also needs a buffer to point into. */
	buffer_reserve(dst, size > 0 ? size : 1);
	if (!codec_snappy_decompress(context, src, src_size,
								 dst->data + dst->len, size))
		return false;
	dst->len += size;
	return true;
}

/* Returns true if the big-endian checksum at crc matches data. */
static bool
has_crc(const uint8_t *crc, const uint8_t *data, size_t size)
{
	uint32_t	actual = 0;

	for (size_t done = 0; done < size; done += CODEC_CHUNK_MAX)
	{
		lake_check_interrupts();
		actual = libdeflate_crc32(actual, data + done, codec_chunk(size - done));
	}
	return actual == bits_load_u32be(crc);
}

bool
codec_snappy_avro_decompress(CodecContext *context,
							 const uint8_t *src, size_t src_size,
							 uint8_t *dst, size_t dst_size)
{
	if (src_size < AVRO_CRC_SIZE)
		return false;
	src_size -= AVRO_CRC_SIZE;
	return codec_snappy_decompress(context, src, src_size, dst, dst_size) &&
		has_crc(src + src_size, dst, dst_size);
}

bool
codec_snappy_avro_append(CodecContext *context,
						 const uint8_t *src, size_t src_size,
						 LakeBuffer *dst, size_t limit)
{
	size_t		start = dst->len;

	if (src_size < AVRO_CRC_SIZE)
		return false;
	src_size -= AVRO_CRC_SIZE;
	return codec_snappy_append(context, src, src_size, dst, limit) &&
		has_crc(src + src_size, dst->data + start, dst->len - start);
}

bool
codec_snappy_compress(CodecContext *context, int level,
					  const uint8_t *src, size_t src_size, LakeBuffer *dst)
{
	size_t		size = snappy_max_compressed_length(src_size);

	(void) context;
	(void) level;
	/* The format limits the uncompressed size to 32 bits. */
	if (src_size > UINT32_MAX)
		return false;
	buffer_reserve(dst, size);
	if (snappy_compress((const char *) src, src_size,
						(char *) dst->data + dst->len, &size) != SNAPPY_OK)
		return false;
	dst->len += size;
	return true;
}

bool
codec_snappy_avro_compress(CodecContext *context, int level,
						   const uint8_t *src, size_t src_size,
						   LakeBuffer *dst)
{
	uint32_t	crc = __builtin_bswap32(libdeflate_crc32(0, src, src_size));

	if (!codec_snappy_compress(context, level, src, src_size, dst))
		return false;
	buffer_append(dst, &crc, sizeof crc);
	return true;
}
