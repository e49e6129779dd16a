/*
 * Gzip files that can be rewritten without compressing unchanged text again.
 *
 * A segment is a fixed amount of text that is deflated by itself.  It ends with an
 * empty stored block, as after zlib's Z_FULL_FLUSH, so it fills whole bytes and can
 * be copied to any block boundary of another stream.  The text between segments is
 * in stored blocks (RFC 1951, section 3.2.4).
 *
 * The result is one gzip member without optional header fields, because some
 * readers support nothing else.  It therefore has no index, and we find the segments
 * of another process's file by searching for their last four bytes.
 */
#include <libdeflate.h>
#include <string.h>
#include <zlib.h>

#include "base/bits.h"
#include "codec/codec_int.h"
#include "codec/gzip.h"
#include "codec/gzip_segments.h"
#include "runtime/array.h"

/* Level 6 saves 12% more, but doubles the time to compress a whole file. */
#define LEVEL			2

/* Exceeds the compressed size of any segment. */
#define SEGMENT_BOUND	(GZIP_SEGMENT_SIZE + 1024)

#define STORED_HEADER	5
#define TRAILER			8
#define MAX_DEFLATE_RATIO 1032
#define CRC_POLYNOMIAL	0xedb88320

static const uint8_t header[] = {0x1f, 0x8b, Z_DEFLATED, 0, 0, 0, 0, 0, 0, 0xff};
static const uint8_t flush_marker[] = {0, 0, 0xff, 0xff};
static const uint8_t final_block[] = {1, 0, 0, 0xff, 0xff};

typedef struct Segment
{
	const uint8_t *text;
	size_t		offset;			/* in the file */
	size_t		len;			/* compressed bytes */
	uint32_t	crc;			/* of text */
} Segment;

struct GzipSegments
{
	const uint8_t *file;
	LAKE_ARRAY(Segment) list;		/* in the order of the file */
	uint32_t	crc;			/* of all text so far */
	uint32_t	crc_shift;		/* x^(8 * GZIP_SEGMENT_SIZE) modulo the
								 * polynomial */
};

static GzipSegments *
create_segments(LakeArena *arena)
{
	GzipSegments *segments = lake_alloc(arena, sizeof *segments);

	lake_array_init(&segments->list, arena);
	segments->crc_shift = (uint32_t) crc32_combine(1u << 31, 0, GZIP_SEGMENT_SIZE);
	return segments;
}

/* Combines the CRCs like crc32_combine(), which is slow before zlib 1.2.12. */
static void
add_segment(GzipSegments *segments, Segment segment)
{
	uint32_t	term = segments->crc;

	segments->crc = segment.crc;
	for (uint32_t bits = segments->crc_shift; bits != 0; bits <<= 1)
	{
		segments->crc ^= (bits >> 31) * term;
		term = (term >> 1) ^ (term & 1) * CRC_POLYNOMIAL;
	}
	lake_array_append(&segments->list, segment);
}

/* Returns the length of the segment that data begins with, or 0 if it has no end. */
static size_t
segment_length(const uint8_t *data, size_t len)
{
	const uint8_t *marker = memmem(data, len < SEGMENT_BOUND ? len : SEGMENT_BOUND,
								   flush_marker, sizeof flush_marker);

	return marker == NULL ? 0 : (size_t) (marker - data) + sizeof flush_marker;
}

/* ---- compression ---- */

typedef struct Writer
{
	LakeArena  *scratch;
	LakeBuffer	out;
	GzipSegments *segments;
	const GzipSegments *base;
	size_t		next_in_base;	/* parts keep their order, so search from here */
	z_stream   *stream;			/* NULL until it is needed */
} Writer;

static void
write_stored(Writer *writer, const uint8_t *text, size_t len)
{
	buffer_append_byte(&writer->out, 0);
	buffer_append(&writer->out, (uint16_t[]) {(uint16_t) len, (uint16_t) ~len}, STORED_HEADER - 1);
	buffer_append(&writer->out, text, len);
	writer->segments->crc = libdeflate_crc32(writer->segments->crc, text, len);
}

/* Copies the segment of the base whose text is at origin, or returns false. */
static bool
copy_segment(Writer *writer, const uint8_t *text, const uint8_t *origin)
{
	const GzipSegments *base = writer->base;

	for (size_t i = writer->next_in_base; base != NULL && i < base->list.count; i++)
	{
		const Segment *old = &base->list.items[i];

		if (old->text != origin)
			continue;
		add_segment(writer->segments, (Segment) {text, writer->out.len, old->len, old->crc});
		buffer_append(&writer->out, base->file + old->offset, old->len);
		writer->next_in_base = i + 1;
		return true;
	}
	return false;
}

static void
destroy_stream(void *arg)
{
	deflateEnd(arg);
}

/* This uses zlib, because libdeflate can only write complete streams. */
static void
compress_segment(Writer *writer, const uint8_t *text)
{
	LakeBuffer *out = &writer->out;
	z_stream   *stream = writer->stream;
	size_t		len;

	if (stream == NULL)
	{
		stream = writer->stream = lake_alloc(writer->scratch, sizeof *stream);
		lake_defer(writer->scratch, destroy_stream, stream);
		if (deflateInit2(stream, LEVEL, Z_DEFLATED, -MAX_WBITS, 8, Z_DEFAULT_STRATEGY) != Z_OK)
			codec_throw_no_state("zlib");
	}
	buffer_reserve(out, SEGMENT_BOUND);
	stream->next_in = (uint8_t *) (uintptr_t) text;
	stream->avail_in = GZIP_SEGMENT_SIZE;
	stream->next_out = out->data + out->len;
	stream->avail_out = SEGMENT_BOUND;
	if (deflate(stream, Z_FULL_FLUSH) != Z_OK || stream->avail_out == 0)
		lake_throw(LAKE_ERROR_INTERNAL, "could not compress a gzip segment");
	len = SEGMENT_BOUND - stream->avail_out;

	/*
	 * We could not find the segment again if it began with a stored block, or
	 * contained the marker by chance.
	 */
	if (out->data[out->len] == 0 || segment_length(out->data + out->len, len) != len)
	{
		write_stored(writer, text, GZIP_SEGMENT_SIZE);
		return;
	}
	add_segment(writer->segments,
				(Segment) {text, out->len, len, libdeflate_crc32(0, text, GZIP_SEGMENT_SIZE)});
	out->len += len;
}

static void
write_part(Writer *writer, const GzipPart *part)
{
	size_t		done = 0;

	for (; done + GZIP_SEGMENT_SIZE <= part->text.len; done += GZIP_SEGMENT_SIZE)
	{
		lake_check_interrupts();
		if (done + GZIP_SEGMENT_SIZE > part->origin.len ||
			!copy_segment(writer, part->text.data + done, part->origin.data + done))
			compress_segment(writer, part->text.data + done);
	}
	if (done < part->text.len)
		write_stored(writer, part->text.data + done, part->text.len - done);
}

const GzipSegments *
gzip_segments_compress(LakeArena *arena, const GzipPart *parts, size_t count,
					   const GzipSegments *base, LakeBytes *file)
{
	Writer		writer = {.segments = create_segments(arena), .base = base};
	size_t		estimate = 2 * SEGMENT_BOUND;
	size_t		total = 0;

	for (size_t i = 0; base != NULL && i < base->list.count; i++)
		estimate += base->list.items[i].len;
	for (size_t i = 0; i < count; i++)
	{
		estimate += STORED_HEADER + parts[i].text.len % GZIP_SEGMENT_SIZE;
		total += parts[i].text.len;
	}
	writer.scratch = lake_arena_create(arena, "gzip compressor");
	buffer_init(&writer.out, arena);
	buffer_reserve(&writer.out, estimate);
	buffer_append(&writer.out, header, sizeof header);
	for (size_t i = 0; i < count; i++)
		write_part(&writer, &parts[i]);
	buffer_append(&writer.out, final_block, sizeof final_block);
	buffer_append(&writer.out, (uint32_t[]) {writer.segments->crc, (uint32_t) total}, TRAILER);
	lake_arena_destroy(writer.scratch);
	writer.segments->file = writer.out.data;
	*file = (LakeBytes) {writer.out.data, writer.out.len};
	return writer.segments;
}

/* ---- decompression ---- */

typedef struct Reader
{
	GzipSegments *segments;
	const GzipSegments *base;
	size_t		next_in_base;
	ByteCursor	in;				/* the blocks before the final one */
	uint8_t    *out;
	size_t		out_left;
	CodecContext *context;
	uint8_t		stream[SEGMENT_BOUND + sizeof final_block];
} Reader;

/* Like read_segment(), returns the bytes of text, or 0 if the input is invalid. */
static size_t
read_stored(Reader *reader)
{
	uint32_t	lengths = bits_load_u32le(cursor_take(&reader->in, STORED_HEADER) + 1);
	size_t		len = lengths & 0xffff;

	if (len != ~lengths >> 16 || len > cursor_left(&reader->in) || len > reader->out_left)
		return 0;
	memcpy(reader->out, cursor_take(&reader->in, len), len);
	reader->segments->crc = libdeflate_crc32(reader->segments->crc, reader->out, len);
	return len;
}

/* Copies the text of a segment of the base that the input continues with, if any. */
static bool
read_known_segment(Reader *reader, size_t offset)
{
	const GzipSegments *base = reader->base;

	for (size_t i = reader->next_in_base; base != NULL && i < base->list.count; i++)
	{
		const Segment *old = &base->list.items[i];

		if (old->len > cursor_left(&reader->in) ||
			memcmp(reader->in.pos, base->file + old->offset, old->len) != 0)
			continue;
		memcpy(reader->out, old->text, GZIP_SEGMENT_SIZE);
		add_segment(reader->segments, (Segment) {reader->out, offset, old->len, old->crc});
		reader->in.pos += old->len;
		reader->next_in_base = i + 1;
		return true;
	}
	return false;
}

/* Decoding a segment as a stream of its own proves that it can be reused. */
static size_t
read_segment(Reader *reader)
{
	size_t		offset = (size_t) (reader->in.pos - reader->segments->file);
	size_t		len;

	if (reader->out_left < GZIP_SEGMENT_SIZE)
		return 0;
	if (read_known_segment(reader, offset))
		return GZIP_SEGMENT_SIZE;
	len = segment_length(reader->in.pos, cursor_left(&reader->in));
	memcpy(reader->stream, cursor_take(&reader->in, len), len);
	memcpy(reader->stream + len, final_block, sizeof final_block);
	if (!codec_deflate_decompress_exactly(reader->context, reader->stream, len + sizeof final_block,
										  reader->out, GZIP_SEGMENT_SIZE))
		return 0;
	add_segment(reader->segments, (Segment) {reader->out, offset, len,
											 libdeflate_crc32(0, reader->out, GZIP_SEGMENT_SIZE)});
	return GZIP_SEGMENT_SIZE;
}

static bool
read_blocks(Reader *reader)
{
	while (cursor_left(&reader->in) >= STORED_HEADER)
	{
		size_t		len = *reader->in.pos == 0 ? read_stored(reader) : read_segment(reader);

		if (len == 0)
			return false;
		reader->out += len;
		reader->out_left -= len;
		lake_check_interrupts();
	}
	return cursor_left(&reader->in) == 0 && reader->out_left == 0;
}

const GzipSegments *
gzip_segments_decompress(LakeArena *arena, LakeBytes file, size_t limit, const GzipSegments *base,
						 LakeBytes *text)
{
	size_t		overhead = sizeof header + sizeof final_block + TRAILER;
	const uint8_t *trailer;
	GzipSegments *segments;
	LakeArena  *scratch;
	Reader	   *reader;
	uint8_t    *data;
	size_t		size;

	if (file.len < overhead || memcmp(file.data, header, sizeof header) != 0)
		return NULL;
	trailer = file.data + file.len - TRAILER;
	size = bits_load_u32le(trailer + 4);
	if (memcmp(trailer - sizeof final_block, final_block, sizeof final_block) != 0 ||
		size > limit || size / MAX_DEFLATE_RATIO > file.len)
		return NULL;
	scratch = lake_arena_create(arena, "gzip decompressor");
	reader = lake_alloc_raw(scratch, sizeof *reader);
	reader->segments = segments = create_segments(arena);
	segments->file = file.data;
	reader->base = base;
	reader->next_in_base = 0;
	cursor_init(&reader->in, file.data + sizeof header, file.len - overhead, "gzip file");
	reader->out = data = lake_alloc_raw(arena, size);
	reader->out_left = size;
	reader->context = codec_context_create(scratch);
	if (read_blocks(reader) && segments->crc == bits_load_u32le(trailer))
		*text = (LakeBytes) {data, size};
	else
	{
		lake_free(arena, data);
		segments = NULL;
	}
	lake_arena_destroy(scratch);
	return segments;
}
