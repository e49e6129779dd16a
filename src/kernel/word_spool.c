/*
 * A sequence of rows that any number of cursors read at their own pace.
 *
 * The first blocks stay in memory, where they are decoded once and never move, so
 * adding rows does not disturb a reader.  The others are in a file, each after its size.
 */
#include "kernel/word_block.h"
#include "kernel/word_spool.h"
#include "runtime/temp_file.h"

/* Less than the limit of temp_file.h, which a block can exceed */
#define MAX_IO_BYTES ((size_t) 16 << 20)

/* A block in memory.  Its data follows the columns. */
typedef struct SpoolBlock SpoolBlock;
struct SpoolBlock
{
	SpoolBlock *next;
	uint32_t	count;
	WordColumn	columns[];
};

/* Everything that word_spool_clear() discards */
typedef struct SpoolContents
{
	BlockWriter *writer;		/* created on first use */
	SpoolBlock *first;
	SpoolBlock *last;
	size_t		memory;
	LakeTempFile *file;			/* created on first use */
	uint64_t	file_size;
} SpoolContents;

struct WordSpool
{
	LakeArena  *arena;
	const WordType *const *types;
	int			column_count;
	size_t		memory_limit;
	LakeArena  *contents_arena;
	SpoolContents contents;
	size_t		peak_memory;
	uint64_t	peak_disk;
};

struct SpoolCursor
{
	WordSpool  *spool;
	const SpoolBlock *block;	/* the last one read from memory, or NULL */
	uint64_t	offset;			/* of the next block in the file */
	uint8_t    *buffer;
	size_t		buffer_size;
	WordColumn *columns;		/* of the block in the buffer */
};

WordSpool *
word_spool_create(LakeArena *arena, const WordType *const *types, int column_count,
				  size_t memory_limit)
{
	WordSpool  *spool = lake_alloc(arena, sizeof *spool);

	spool->arena = arena;
	spool->types = types;
	spool->column_count = column_count;
	spool->memory_limit = memory_limit;
	spool->contents_arena = lake_arena_create(arena, "spooled rows");
	return spool;
}

/* ---- writing ---- */

static void
write_to_file(WordSpool *spool, LakeBytes data)
{
	SpoolContents *contents = &spool->contents;

	if (contents->file == NULL)
		contents->file = lake_temp_create(spool->contents_arena);
	lake_temp_write(contents->file, contents->file_size, &data.len, sizeof data.len);
	contents->file_size += sizeof data.len;
	for (size_t done = 0; done < data.len; done += MAX_IO_BYTES)
		lake_temp_write(contents->file, contents->file_size + done, data.data + done,
						data.len - done < MAX_IO_BYTES ? data.len - done : MAX_IO_BYTES);
	contents->file_size += data.len;
	if (spool->peak_disk < contents->file_size)
		spool->peak_disk = contents->file_size;
}

/* A BlockSink for a WordSpool. */
static void
store_block(void *arg, LakeBytes data)
{
	WordSpool  *spool = arg;
	SpoolContents *contents = &spool->contents;
	size_t		size = sizeof(SpoolBlock) + (size_t) spool->column_count * sizeof(WordColumn) +
		data.len;
	SpoolBlock *block;

	if (contents->file != NULL || contents->memory + size > spool->memory_limit)
	{
		write_to_file(spool, data);
		return;
	}
	block = lake_alloc_raw(spool->contents_arena, size);
	block->next = NULL;
	block->count = block_decode(memcpy(block->columns + spool->column_count, data.data, data.len),
								spool->column_count, block->columns);
	*(contents->last != NULL ? &contents->last->next : &contents->first) = block;
	contents->last = block;
	contents->memory += size;
	if (spool->peak_memory < contents->memory)
		spool->peak_memory = contents->memory;
}

void
word_spool_add(WordSpool *spool, const WordColumn *columns, uint32_t count)
{
	if (spool->contents.writer == NULL)
	{
		lake_arena_exempt(spool->contents_arena, spool->memory_limit);
		spool->contents.writer = block_writer_create(spool->contents_arena, spool->types,
													 spool->column_count, store_block, spool);
	}
	block_writer_add(spool->contents.writer, columns, word_all_rows(), count);
}

void
word_spool_flush(WordSpool *spool)
{
	if (spool->contents.writer != NULL)
		block_writer_flush(spool->contents.writer);
}

void
word_spool_clear(WordSpool *spool)
{
	if (spool->contents.file != NULL)
		lake_temp_discard(spool->contents.file);
	lake_arena_reset(spool->contents_arena);
	spool->contents = (SpoolContents) {0};
}

void
word_spool_usage(const WordSpool *spool, size_t *memory, uint64_t *disk)
{
	*memory = spool->peak_memory;
	*disk = spool->peak_disk;
}

/* ---- reading ---- */

SpoolCursor *
word_spool_open(WordSpool *spool)
{
	SpoolCursor *cursor = lake_alloc(spool->arena, sizeof *cursor);

	cursor->spool = spool;
	cursor->columns = lake_alloc_array(spool->arena, (size_t) spool->column_count,
									   sizeof(WordColumn));
	return cursor;
}

uint32_t
word_spool_read(SpoolCursor *cursor, const WordColumn **columns)
{
	const WordSpool *spool = cursor->spool;
	const SpoolContents *contents = &spool->contents;
	const SpoolBlock *block = cursor->block != NULL ? cursor->block->next : contents->first;
	size_t		size;

	if (block != NULL)
	{
		cursor->block = block;
		*columns = block->columns;
		return block->count;
	}
	if (cursor->offset == contents->file_size)
		return 0;
	lake_temp_read(contents->file, cursor->offset, &size, sizeof size);
	cursor->offset += sizeof size;
	if (size > cursor->buffer_size)
	{
		cursor->buffer = lake_realloc(spool->arena, cursor->buffer, 0, size);
		cursor->buffer_size = size;
	}
	for (size_t done = 0; done < size; done += MAX_IO_BYTES)
		lake_temp_read(contents->file, cursor->offset + done, cursor->buffer + done,
					   size - done < MAX_IO_BYTES ? size - done : MAX_IO_BYTES);
	cursor->offset += size;
	*columns = cursor->columns;
	return block_decode(cursor->buffer, spool->column_count, cursor->columns);
}

void
word_spool_rewind(SpoolCursor *cursor)
{
	cursor->block = NULL;
	cursor->offset = 0;
}
