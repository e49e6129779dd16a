/*
 * A sequence of rows that can be read by position, from memory or a temporary file.
 */
#include "kernel/sort/block_store.h"
#include "kernel/word_block.h"
#include "runtime/temp_file.h"

/* Less than the limit of temp_file.h, which a block can exceed */
#define MAX_IO_BYTES	((size_t) 16 << 20)

typedef struct StoredBlock
{
	int64_t		end;			/* the position after its last row */
	size_t		size;
	uint64_t	offset;			/* in the file */
	WordColumn *columns;		/* followed by the block; NULL if in the file */
} StoredBlock;

struct BlockStore
{
	LakeArena  *arena;
	int			column_count;
	BlockWriter *writer;
	size_t		memory_left;
	size_t		largest;
	LakeTempFile *file;			/* created on first use */
	uint64_t	file_end;
	size_t		file_blocks;	/* that have not been trimmed */
	uint64_t   *written;
	StoredBlock *blocks;
	size_t		block_count;
	size_t		block_capacity;
	size_t		trimmed_count;	/* of the first blocks */
	int64_t		trimmed_rows;
	int64_t		row_count;
};

static void
write_block(BlockStore *store, StoredBlock *block, const uint8_t *data)
{
	if (store->file == NULL)
		store->file = lake_temp_create(store->arena);
	if (store->file_blocks++ == 0)
		store->file_end = 0;
	block->offset = store->file_end;
	for (size_t done = 0; done < block->size; done += MAX_IO_BYTES)
		lake_temp_write(store->file, block->offset + done, data + done,
						block->size - done < MAX_IO_BYTES ? block->size - done : MAX_IO_BYTES);
	store->file_end += block->size;
	*store->written += block->size;
}

/* A BlockSink for a BlockStore. */
static void
add_block(void *arg, LakeBytes bytes)
{
	BlockStore *store = arg;
	StoredBlock block = {store->row_count + block_row_count(bytes.data), bytes.len, 0, NULL};

	if (bytes.len > store->memory_left)
		write_block(store, &block, bytes.data);
	else
	{
		block.columns = lake_alloc_raw(store->arena, bytes.len +
									   (size_t) store->column_count * sizeof(WordColumn));
		block_decode(memcpy(block.columns + store->column_count, bytes.data, bytes.len),
					 store->column_count, block.columns);
		store->memory_left -= bytes.len;
	}
	if (store->block_count == store->block_capacity)
	{
		size_t		capacity = store->block_capacity * 2 + 16;

		store->blocks = lake_realloc(store->arena, store->blocks,
									 store->block_count * sizeof block, capacity * sizeof block);
		store->block_capacity = capacity;
	}
	store->blocks[store->block_count++] = block;
	store->row_count = block.end;
	store->largest = bytes.len > store->largest ? bytes.len : store->largest;
}

BlockStore *
block_store_create(LakeArena *arena, const WordType *const *types, int column_count, size_t memory,
				   uint64_t *written)
{
	BlockStore *store = lake_alloc(arena, sizeof *store);

	store->arena = arena;
	store->column_count = column_count;
	store->writer = block_writer_create(arena, types, column_count, add_block, store);
	store->memory_left = memory;
	store->written = written;
	return store;
}

void
block_store_add(BlockStore *store, const WordColumn *columns, const uint32_t *rows, uint32_t count)
{
	block_writer_add(store->writer, columns, rows, count);
}

int64_t
block_store_flush(BlockStore *store)
{
	block_writer_flush(store->writer);
	return store->row_count;
}

size_t
block_store_largest(const BlockStore *store)
{
	return store->largest;
}

void
block_store_trim(BlockStore *store, int64_t position)
{
	while (store->trimmed_count < store->block_count &&
		   store->blocks[store->trimmed_count].end <= position)
	{
		const StoredBlock *block = &store->blocks[store->trimmed_count++];

		store->trimmed_rows = block->end;
		if (block->columns == NULL)
			store->file_blocks--;
		else
			store->memory_left += block->size;
		lake_free(store->arena, block->columns);
		lake_check_interrupts();
	}
	if (store->trimmed_count * 2 > store->block_count)
	{
		store->block_count -= store->trimmed_count;
		memmove(store->blocks, store->blocks + store->trimmed_count,
				store->block_count * sizeof(StoredBlock));
		store->trimmed_count = 0;
	}
}

void
block_store_discard(BlockStore *store)
{
	if (store->file != NULL)
		lake_temp_discard(store->file);
}

static void
read_block(BlockStore *store, BlockCursor *cursor, const StoredBlock *block)
{
	size_t		header = (size_t) store->column_count * sizeof(WordColumn);

	if (header + block->size > cursor->allocated)
	{
		cursor->buffer = lake_realloc(store->arena, cursor->buffer, 0, header + block->size);
		cursor->allocated = header + block->size;
	}
	for (size_t done = 0; done < block->size; done += MAX_IO_BYTES)
		lake_temp_read(store->file, block->offset + done, cursor->buffer + header + done,
					   block->size - done < MAX_IO_BYTES ? block->size - done : MAX_IO_BYTES);
	cursor->columns = (WordColumn *) cursor->buffer;
	block_decode(cursor->buffer + header, store->column_count, cursor->columns);
}

void
block_store_load(BlockStore *store, BlockCursor *cursor, int64_t position)
{
	size_t		low = store->trimmed_count;
	size_t		high = store->block_count;

	if (position < store->trimmed_rows || position >= store->row_count)
		lake_throw(LAKE_ERROR_INTERNAL, "row %lld is not stored", (long long) position);
	lake_check_interrupts();
	while (low < high)
	{
		size_t		middle = (low + high) / 2;

		if (store->blocks[middle].end <= position)
			low = middle + 1;
		else
			high = middle;
	}
	cursor->first = cursor->end = 0;
	cursor->columns = store->blocks[low].columns;
	cursor->is_copy = cursor->columns == NULL;
	if (cursor->is_copy)
		read_block(store, cursor, &store->blocks[low]);
	cursor->first = low == store->trimmed_count ? store->trimmed_rows : store->blocks[low - 1].end;
	cursor->end = store->blocks[low].end;
}
