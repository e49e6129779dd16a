/*
 * Reading a possibly compressed file from start to end, with bounded memory.
 *
 * Users overwrite such files, so they must bypass the disk cache.  Opening a file without its size
 * does that.
 */
#include <errno.h>
#include <iconv.h>
#include <string.h>
#include <strings.h>

#include "codec/codec_stream.h"
#include "io/file.h"
#include "io/http/http_pool.h"
#include "plain_files/file_stream.h"

#define REMOTE_BLOCK_SIZE	((size_t) 4 << 20)
#define MAX_BLOCKS			4
#define CONVERSION_SIZE		8192

typedef struct StreamBlock
{
	LakeArena  *arena;			/* owns the request */
	ReadRange	range;
	ReadBatch  *batch;
} StreamBlock;

typedef struct Conversion
{
	iconv_t		descriptor;
	const char *encoding;
	uint64_t	newlines;		/* converted so far */
	size_t		source_length;
	char		source[CONVERSION_SIZE];
	char		result[CONVERSION_SIZE];
	LakeBytes	unread;			/* the rest of result */
} Conversion;

struct FileStream
{
	LakeArena  *arena;
	InputFile  *file;
	CodecStream *decoder;
	Conversion *conversion;		/* NULL if there is none */
	StreamBlock blocks[MAX_BLOCKS]; /* a ring */
	uint64_t	blocks_started;
	uint64_t	blocks_received;
	uint64_t	bytes_started;
	uint64_t	bytes_received;
	LakeBytes	input;			/* the rest of the last block received */
	bool		is_finished;
	bool		has_lookahead;
	char		lookahead;		/* the byte after a skipped CR */
};

LakeCodec
file_stream_codec(const char *location)
{
	const char *dot = strrchr(location, '.');

	if (dot == NULL)
		return CODEC_NONE;
	if (strcasecmp(dot, ".gz") == 0)
		return CODEC_GZIP;
	if (strcasecmp(dot, ".zst") == 0)
		return CODEC_ZSTD;
	return CODEC_NONE;
}

FileStream *
file_stream_open(LakeArena *arena, ObjectStore *store, const char *location, int64_t size,
				 LakeCodec codec)
{
	FileStream *stream = lake_alloc(arena, sizeof *stream);

	if (size == 0 && codec != CODEC_NONE)
		lake_throw(LAKE_ERROR_CORRUPT, "compressed file \"%s\" is empty", location);
	stream->arena = arena;
	stream->file = lake_file_open_stream(store, arena, location);
	if (size != LAKE_SIZE_UNKNOWN && (uint64_t) size != stream->file->size)
		lake_throw(LAKE_ERROR_IO, "file \"%s\" has changed since it was listed", location);
	if (stream->file->is_gzip_encoded)
		codec = CODEC_GZIP;
	stream->decoder = codec_stream_decoder(arena, codec);
	return stream;
}

static void
start_block(FileStream *stream, size_t size)
{
	StreamBlock *block = &stream->blocks[stream->blocks_started++ % MAX_BLOCKS];
	uint64_t	left = stream->file->size - stream->bytes_started;
	size_t		len = left < size ? (size_t) left : size;

	if (block->arena == NULL)
		block->arena = lake_arena_create(stream->arena, "lake stream block");
	lake_arena_reset(block->arena);
	if (len > block->range.len)
		block->range.dst = lake_alloc_raw(stream->arena, len);
	block->range = (ReadRange) {stream->file, stream->bytes_started, len, block->range.dst};
	block->batch = lake_read_start(block->arena, &block->range, 1);
	stream->bytes_started += len;
}

/* The read-ahead grows gradually, because a sample or a LIMIT needs only the start of a file. */
static void
receive_block(FileStream *stream)
{
	uint64_t	index = stream->blocks_received++;
	StreamBlock *block = &stream->blocks[index % MAX_BLOCKS];
	bool		reads_ahead = index > 0 && lake_file_can_prefetch(stream->file);
	uint64_t	depth = !reads_ahead ? 1 : index < MAX_BLOCKS ? index : MAX_BLOCKS;

	while (stream->blocks_started < index + depth && stream->bytes_started < stream->file->size)
		start_block(stream, reads_ahead ? REMOTE_BLOCK_SIZE : LAKE_OPEN_AHEAD_SIZE);
	lake_read_wait(block->batch, 0);
	stream->input = (LakeBytes) {block->range.dst, block->range.len};
	stream->bytes_received += block->range.len;
}

static size_t
read_decompressed(FileStream *stream, void *buffer, size_t size)
{
	size_t		done = 0;

	while (done < size && !stream->is_finished)
	{
		bool		is_last = stream->bytes_received == stream->file->size;
		size_t		len = codec_stream_run(stream->decoder, &stream->input, is_last,
										   (char *) buffer + done, size - done);

		lake_check_interrupts();
		done += len;
		stream->is_finished = len == 0 && is_last;
		if (len == 0 && !is_last)
			receive_block(stream);
	}
	return done;
}

static void
close_conversion(void *conversion)
{
	iconv_t		descriptor = ((Conversion *) conversion)->descriptor;

	if (descriptor != (iconv_t) - 1)
		iconv_close(descriptor);
}

void
file_stream_convert(FileStream *stream, const char *encoding)
{
	Conversion *conversion = lake_alloc(stream->arena, sizeof *conversion);

	conversion->encoding = lake_strdup(stream->arena, encoding);
	conversion->descriptor = (iconv_t) - 1;
	lake_defer(stream->arena, close_conversion, conversion);
	if ((conversion->descriptor = iconv_open("UTF-8", encoding)) == (iconv_t) - 1)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "this system cannot convert from encoding \"%s\"",
				   encoding);
	stream->conversion = conversion;
}

/* Converts more input, which can yield nothing.  Returns false at the end of the file. */
static bool
convert_more(FileStream *stream, Conversion *conversion)
{
	size_t		left = conversion->source_length;
	size_t		room = CONVERSION_SIZE;
	char	   *source = conversion->source;
	char	   *result = conversion->result;
	bool		has_failed;

	left += read_decompressed(stream, source + left, CONVERSION_SIZE - left);
	if (left == 0)
		return false;

	/* EINVAL means that the input ends within a character. */
	has_failed = iconv(conversion->descriptor, &source, &left, &result, &room) == (size_t) -1 &&
		(errno == EILSEQ || (errno == EINVAL && source == conversion->source));
	conversion->unread = (LakeBytes) {(uint8_t *) conversion->result, CONVERSION_SIZE - room};
	for (size_t i = 0; i < conversion->unread.len; i++)
		conversion->newlines += conversion->result[i] == '\n';
	if (has_failed)
		lake_throw(LAKE_ERROR_ENCODING, "invalid byte sequence for encoding \"%s\" in line %llu",
				   conversion->encoding, (unsigned long long) conversion->newlines + 1);
	memmove(conversion->source, source, conversion->source_length = left);
	return true;
}

static size_t
read_converted(FileStream *stream, char *buffer, size_t size)
{
	LakeBytes  *unread = &stream->conversion->unread;
	size_t		done = 0;

	while (done < size && (unread->len > 0 || convert_more(stream, stream->conversion)))
	{
		size_t		len = unread->len < size - done ? unread->len : size - done;

		memcpy(buffer + done, unread->data, len);
		*unread = (LakeBytes) {unread->data + len, unread->len - len};
		done += len;
	}
	return done;
}

size_t
file_stream_read(FileStream *stream, void *buffer, size_t size)
{
	char	   *bytes = buffer;
	size_t		done = 0;

	if (stream->blocks_started > stream->blocks_received)
		http_pool_poll();
	if (stream->has_lookahead && size > 0)
	{
		bytes[done++] = stream->lookahead;
		stream->has_lookahead = false;
	}
	return done + (stream->conversion != NULL ? read_converted(stream, bytes + done, size - done) :
				   read_decompressed(stream, bytes + done, size - done));
}

void
file_stream_skip_lines(FileStream *stream, int count)
{
	char		c;

	while (count > 0 && file_stream_read(stream, &c, 1) == 1)
	{
		count -= c == '\n' || c == '\r';
		if (c == '\r' && file_stream_read(stream, &stream->lookahead, 1) == 1)
			stream->has_lookahead = stream->lookahead != '\n';
	}
}

int64_t
file_stream_position(const FileStream *stream)
{
	return (int64_t) (stream->bytes_received - stream->input.len);
}
