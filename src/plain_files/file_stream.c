/*
 * Reading a possibly compressed file from start to end, with bounded memory.
 *
 * Users overwrite such files, so they must bypass the disk cache.  Opening a file without its size
 * does that.
 */
#include <string.h>
#include <strings.h>

#include "codec/codec_stream.h"
#include "io/file.h"
#include "io/http/http_pool.h"
#include "plain_files/file_stream.h"

#define REMOTE_BLOCK_SIZE	((size_t) 4 << 20)
#define MAX_BLOCKS			4

typedef struct StreamBlock
{
	LakeArena  *arena;			/* owns the request */
	ReadRange	range;
	ReadBatch  *batch;
} StreamBlock;

struct FileStream
{
	LakeArena  *arena;
	InputFile  *file;
	CodecStream *decoder;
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

size_t
file_stream_read(FileStream *stream, void *buffer, size_t size)
{
	size_t		done = 0;

	if (stream->blocks_started > stream->blocks_received)
		http_pool_poll();
	if (stream->has_lookahead && size > 0)
	{
		((char *) buffer)[done++] = stream->lookahead;
		stream->has_lookahead = false;
	}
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
