/*
 * Decoder for the RLE / bit-packed hybrid encoding, used for dictionary
 * codes, levels and booleans.
 *
 * The input does not record its number of values, so the caller decides when
 * to stop.  Bit-packed runs are padded to a multiple of eight values, but
 * some writers omit the final padding, so we accept a truncated run.
 *
 * Parquet format: Encodings.md, "Run Length Encoding / Bit-Packing Hybrid".
 */
#include <string.h>

#include "base/bits.h"
#include "base/bytes.h"
#include "parquet/encoding/encoding.h"
#include "parquet/encoding/hybrid.h"
#include "parquet/encoding/unpack.h"

/*
 * A shorter repeated run is written as if it had this many values, where the output
 * has room.  A loop whose length varies from run to run would be mispredicted.
 */
#define SHORT_RUN 16

void
hybrid_init(HybridDecoder *decoder, LakeBytes data, int width)
{
	memset(decoder, 0, sizeof *decoder);
	decoder->pos = data.data;
	/* Empty input may be a NULL pointer, on which arithmetic is undefined. */
	decoder->end = data.len == 0 ? data.data : data.data + data.len;
	decoder->width = width;
	if (width == 0)
		decoder->run_left = UINT64_MAX;
}

/* Starts a bit-packed run of groups * 8 values, or fewer if the input ends. */
static inline void
begin_packed(HybridDecoder *decoder, uint64_t groups)
{
	size_t		width = (size_t) decoder->width;
	size_t		bytes = (size_t) (decoder->end - decoder->pos);

	decoder->packed = true;
	decoder->packed_group = decoder->pos;
	decoder->packed_next = 0;
	if (groups <= bytes && groups * width <= bytes)
	{
		decoder->run_left = groups * 8;
		decoder->pos += groups * width;
	}
	else
	{
		decoder->run_left = (uint64_t) bytes * 8 / width;
		decoder->pos = decoder->end;
	}
}

/* Reads a run's header, which may be long, and its value, which may end the input. */
static void
begin_any_run(HybridDecoder *decoder)
{
	size_t		size = ((size_t) decoder->width + 7) / 8;
	uint8_t		bytes[4] = {0};
	ByteCursor	cursor;
	uint64_t	header;

	cursor_init(&cursor, decoder->pos, (size_t) (decoder->end - decoder->pos), "RLE data");
	header = cursor_varint(&cursor);
	decoder->pos = cursor.pos;
	if (header & 1)
	{
		begin_packed(decoder, header >> 1);
		return;
	}
	memcpy(bytes, cursor_take(&cursor, size), size);
	decoder->packed = false;
	decoder->run_value = bits_load_u32le(bytes);
	decoder->run_left = header >> 1;
	decoder->pos = cursor.pos;
}

/*
 * Starts a new run if the current one is exhausted.  Returns the number of
 * values left in the run, or 0 at the end of the input.
 *
 * Scattered NULLs and repeated keys make runs of a few values, for which the
 * header would cost more than the values do.  So the short header is inlined.
 */
static inline __attribute__((always_inline))
uint64_t
begin_run(HybridDecoder *decoder)
{
	/* Tolerate empty runs. */
	while (decoder->run_left == 0 && decoder->pos < decoder->end)
	{
		const uint8_t *pos = decoder->pos;
		int			size = (decoder->width + 7) / 8;

		if (*pos >= 0x80 || decoder->end - pos <= (ptrdiff_t) sizeof(uint32_t))
			begin_any_run(decoder);
		else if (*pos & 1)
		{
			decoder->pos++;
			begin_packed(decoder, *pos >> 1);
		}
		else
		{
			decoder->packed = false;
			decoder->run_value = bits_load_u32le(pos + 1) & UINT32_MAX >> (32 - 8 * size);
			decoder->run_left = *pos >> 1;
			decoder->pos += 1 + size;
		}
	}
	return decoder->run_left;
}

/*
 * Returns how many of the next count values are available in a single run.
 * Throws CORRUPT at the end of the input.
 */
static inline __attribute__((always_inline))
size_t
next_run(HybridDecoder *decoder, uint64_t count)
{
	uint64_t	left = begin_run(decoder);

	if (left == 0)
		encoding_throw_short(PARQUET_ENCODING_RLE, count);
	return (size_t) (left < count ? left : count);
}

/* Consumes count values of the current run. */
static inline void
advance(HybridDecoder *decoder, uint64_t count)
{
	if (decoder->packed)
	{
		uint64_t	next = decoder->packed_next + count;

		decoder->packed_group += next / 8 * (size_t) decoder->width;
		decoder->packed_next = (uint32_t) (next % 8);
	}
	if (decoder->width != 0)
		decoder->run_left -= count;
}

/* Stores count copies of value in out, which has room for the given number. */
static inline void
fill(uint32_t *out, uint32_t value, size_t count, size_t room)
{
	size_t		i = 0;

	for (; i < count && i + SHORT_RUN <= room; i += SHORT_RUN)
	{
		for (size_t k = 0; k < SHORT_RUN; k++)
			out[i + k] = value;
	}
	for (; i < count; i++)
		out[i] = value;
}

/*
 * Unpacks count values without consuming them.  The current bit-packed run
 * must have that many left.
 */
static void
read_packed(const HybridDecoder *decoder, uint32_t *out, size_t count)
{
	const uint8_t *group = decoder->packed_group;
	size_t		at = decoder->packed_next;

	if (at != 0)
	{
		uint32_t	values[8];
		size_t		n = count < 8 - at ? count : 8 - at;

		unpack_u32(group, decoder->width, values, 8);
		memcpy(out, values + at, n * sizeof *out);
		out += n;
		count -= n;
		group += decoder->width;
	}
	unpack_u32(group, decoder->width, out, count);
}

void
hybrid_read(HybridDecoder *decoder, uint32_t *out, size_t count)
{
	while (count > 0)
	{
		size_t		n = next_run(decoder, count);

		if (decoder->packed)
			read_packed(decoder, out, n);
		else
			fill(out, decoder->run_value, n, count);
		advance(decoder, n);
		out += n;
		count -= n;
	}
}

void
hybrid_read_bools(HybridDecoder *decoder, uint8_t flip, uint8_t *out,
				  size_t count)
{
	while (count > 0)
	{
		size_t		n = next_run(decoder, count);

		if (decoder->packed)
			unpack_bools(decoder->packed_group, decoder->packed_next, flip,
						 out, n);
		else if (decoder->run_value > 1)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "RLE value %u is out of range for bit width 1",
					   decoder->run_value);
		else if (n <= 4 * SHORT_RUN && count >= 4 * SHORT_RUN)
			memset(out, (int) (decoder->run_value ^ flip), 4 * SHORT_RUN);
		else
			memset(out, (int) (decoder->run_value ^ flip), n);
		advance(decoder, n);
		out += n;
		count -= n;
	}
}

void
hybrid_skip(HybridDecoder *decoder, uint64_t count)
{
	while (count > 0)
	{
		size_t		n = next_run(decoder, count);

		advance(decoder, n);
		count -= n;
	}
}

uint64_t
hybrid_peek_run(HybridDecoder *decoder, uint32_t *value)
{
	uint64_t	left = begin_run(decoder);

	*value = decoder->run_value;
	return decoder->packed ? 0 : left;
}
