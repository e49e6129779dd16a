/*
 * The decoder of Snappy's elements.
 *
 * Most Parquet files use Snappy, and decoding it is the largest part of a scan.  libsnappy cannot
 * be interrupted, and Debian's build calls memmove() for each element, which takes up to twice as
 * long as this file.  The fuzzer and the unit tests compare the two.
 *
 * An element is a literal or a copy of earlier output, and yields about six bytes on average.
 * decode_element() handles all kinds, and checks every access.  decode_short_elements() is a
 * shortcut for the usual kinds, where both buffers have room to copy more bytes than necessary.
 */
#include <string.h>

#include "codec/snappy_decoder.h"

/* The low two bits of an element's first byte, its tag */
enum
{
	TAG_LITERAL, TAG_COPY_1, TAG_COPY_2, TAG_COPY_4
};

/* From this value on, a literal's tag tells how many bytes hold its length. */
#define LONG_LITERAL	60

/* A short element yields at most 64 bytes.  It is copied in pieces of 16. */
#define PIECE			16
#define MAX_SHORT_LEN	64

/* From the start of an element, the shortcut accesses fewer bytes than this in each buffer. */
#define MARGIN			(MAX_SHORT_LEN + PIECE)

/* The shortcut returns after this much output.  Every 256th return checks for interrupts. */
#define STRETCH			((size_t) 32 << 10)

static bool
decode_element(BlockDecoder *block, size_t tag)
{
	size_t		len = tag >> 2;
	size_t		distance;

	switch (tag & 3)
	{
		case TAG_LITERAL:
			return (len < LONG_LITERAL ||
					codec_block_integer(block, len - LONG_LITERAL + 1, &len)) &&
				codec_block_literal(block, len + 1);
		case TAG_COPY_1:
			return codec_block_integer(block, 1, &distance) &&
				codec_block_match(block, (tag >> 5) << 8 | distance, (len & 7) + 4);
		default:
			return codec_block_integer(block, (tag & 3) == TAG_COPY_2 ? 2 : 4, &distance) &&
				codec_block_match(block, distance, len + 1);
	}
}

/* ---- short elements ---- */

/*
 * What a tag says.  The distance of a copy is "base" plus the next two bytes under "mask".  An
 * element is copied in pieces if its distance is at least "min_distance".  A literal has distance
 * 0, and so has each kind that the shortcut leaves to decode_element(), where the minimum is 1.
 */
typedef struct ShortElement
{
	uint16_t	len;
	uint16_t	base;
	uint16_t	mask;
	uint16_t	min_distance;
} ShortElement;

/* The four kinds, for the upper six bits of a tag */
#define LITERAL(n)	{(n) + 1, 0, 0, (n) >= LONG_LITERAL}
#define COPY_1(n)	{((n) & 7) + 4, (n) >> 3 << 8, 0xff, ((n) & 7) + 4}
#define COPY_2(n)	{(n) + 1, 0, 0xffff, (n) + 1}
#define COPY_4(n)	{0, 0, 0, 1}

#define TAGS_4(n)	LITERAL(n), COPY_1(n), COPY_2(n), COPY_4(n)
#define TAGS_16(n)	TAGS_4(n), TAGS_4((n) + 1), TAGS_4((n) + 2), TAGS_4((n) + 3)
#define TAGS_64(n)	TAGS_16(n), TAGS_16((n) + 4), TAGS_16((n) + 8), TAGS_16((n) + 12)

static const ShortElement short_elements[256] = {TAGS_64(0), TAGS_64(16), TAGS_64(32), TAGS_64(48)};

/* Like memmove(), which the compiler would not inline.  size is a constant, at most PIECE. */
static inline void
move_bytes(uint8_t *to, const uint8_t *from, size_t size)
{
	uint8_t		bytes[PIECE];

	memcpy(bytes, from, size);
	memcpy(to, bytes, size);
}

/* Copies at least len bytes.  Only bytes beyond len may overlap their copy. */
static inline void
copy_pieces(uint8_t *to, const uint8_t *from, size_t len)
{
	move_bytes(to, from, PIECE);
	if (__builtin_expect(len > PIECE, 0))
	{
		move_bytes(to + PIECE, from + PIECE, PIECE);
		move_bytes(to + 2 * PIECE, from + 2 * PIECE, PIECE);
		move_bytes(to + 3 * PIECE, from + 3 * PIECE, PIECE);
	}
}

/* Repeats the distance bytes before "to" over at least len bytes, and fewer than len + PIECE. */
static inline void
repeat_pattern(uint8_t *to, size_t distance, size_t len)
{
	const uint8_t *from = to - distance;
	const uint8_t *end = to + len;

	/* Each step doubles the pattern, until it is as long as a piece. */
	for (; to - from < PIECE && to < end; to += to - from)
		move_bytes(to, from, PIECE);
	for (; to < end; to += PIECE, from += PIECE)
		move_bytes(to, from, PIECE);
}

/* Makes the compiler forget what it knows about a variable.  This emits no instruction. */
#define HIDE(variable) __asm__("" : "+r" (variable))

/*
 * Returns the value for a kind of element.  A branch would often be mispredicted.  With the
 * arguments hidden, the compiler uses a conditional move instead.
 */
static inline uintptr_t
choose(size_t kind, uintptr_t for_literal, uintptr_t for_copy)
{
	HIDE(kind);
	HIDE(for_literal);
	HIDE(for_copy);
	return kind == TAG_LITERAL ? for_literal : for_copy;
}

/*
 * Decodes up to STRETCH bytes.  Stops early at an element that is unusual or invalid, or within
 * MARGIN of the end of a buffer.
 */
static void
decode_short_elements(BlockDecoder *block)
{
	size_t		room = block->dst_size - block->produced;
	const uint8_t *start = block->dst;
	const uint8_t *src = block->src;
	uint8_t    *dst = block->dst + block->produced;
	const uint8_t *src_limit;
	const uint8_t *dst_limit;

	if (block->src_end - src <= MARGIN || room <= MARGIN)
		return;
	src_limit = block->src_end - MARGIN;
	dst_limit = dst + (room - MARGIN < STRETCH ? room - MARGIN : STRETCH);
	for (size_t tag = *src; src < src_limit && dst < dst_limit;)
	{
		const ShortElement *element = &short_elements[tag];
		size_t		kind = tag & 3;
		size_t		len = element->len;
		size_t		distance = element->base + ((src[1] | (size_t) src[2] << 8) & element->mask);
		size_t		literal_size = (tag >> 2) + 2;
		size_t		copy_size = kind + 1;

		/* This is an integer, because the distance has not been checked yet. */
		uintptr_t	from = choose(kind, (uintptr_t) src + 1, (uintptr_t) dst - distance);

		/*
		 * The time per element is that from one tag to the next.  Reading
		 * both places where that can be is faster than choosing one first.
		 */
		tag = choose(kind, src[literal_size], src[copy_size]);
		if (__builtin_expect(distance > (size_t) (dst - start), 0))
			break;
		if (__builtin_expect(distance >= element->min_distance, 1))
			copy_pieces(dst, (const uint8_t *) from, len);
		else if (distance > 0)
			repeat_pattern(dst, distance, len);
		else
			break;
		dst += len;
		src += choose(kind, literal_size, copy_size);
	}
	block->src = src;
	block->produced = (size_t) (dst - start);
}

bool
snappy_decode_elements(BlockDecoder *block)
{
	size_t		tag;

	while (codec_block_integer(block, 1, &tag))
	{
		if (!decode_element(block, tag))
			return false;
		decode_short_elements(block);
	}
	return block->produced == block->dst_size;
}
