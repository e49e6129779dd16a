/*
 * A sequence of rows that can be read in order or by position, from memory or a temporary file.
 */
#include "base/sort.h"
#include "kernel/block_store.h"
#include "kernel/word_block.h"
#include "runtime/array.h"
#include "runtime/temp_file.h"

/*
 * Small blocks in the file share an extent of up to this size.  Otherwise a caller that
 * flushes each row would fill memory with the list of extents.
 */
#define SHARED_EXTENT_BYTES ((size_t) 16 << 10)

/* One block in memory, or consecutive blocks in the file */
typedef struct Extent
{
	int64_t		end;			/* the position after its last row */
	size_t		size;
	uint64_t	offset;			/* in the file */
	WordColumn *columns;		/* followed by the block; NULL if in the file */
} Extent;

struct BlockStore
{
	LakeArena  *arena;
	int			column_count;
	BlockWriter *writer;
	size_t		memory_limit;
	size_t		memory;
	size_t		peak_memory;
	size_t		largest;
	LakeTempFile *file;			/* created on first use */
	uint64_t	file_end;
	size_t		file_extents;	/* that have not been trimmed */
	uint64_t   *written;
	LAKE_ARRAY(Extent) extents;
	size_t		trimmed_count;	/* of the first extents */
	int64_t		trimmed_rows;
	int64_t		row_count;
};

static void
write_block(BlockStore *store, LakeBytes block, int64_t end)
{
	Extent	   *last = store->file_extents > 0 ?
		&store->extents.items[store->extents.count - 1] : NULL;

	if (store->file == NULL)
		store->file = lake_temp_create(store->arena);
	if (store->file_extents == 0)
		store->file_end = 0;
	lake_temp_write(store->file, store->file_end, block.data, block.len);
	if (last != NULL && last->columns == NULL && last->size + block.len <= SHARED_EXTENT_BYTES)
		*last = (Extent) {end, last->size + block.len, last->offset, NULL};
	else
	{
		lake_array_append(&store->extents, (Extent) {end, block.len, store->file_end, NULL});
		store->file_extents++;
	}
	store->file_end += block.len;
	*store->written += block.len;
}

/* A BlockSink for a BlockStore. */
static void
add_block(void *arg, LakeBytes block)
{
	BlockStore *store = arg;
	int64_t		end = store->row_count + block_row_count(block.data);
	size_t		size = (size_t) store->column_count * sizeof(WordColumn) + block.len;

	if (store->memory + size > store->memory_limit)
		write_block(store, block, end);
	else
	{
		WordColumn *columns = lake_alloc_raw(store->arena, size);

		block_decode(memcpy(columns + store->column_count, block.data, block.len),
					 store->column_count, columns);
		lake_array_append(&store->extents, (Extent) {end, size, 0, columns});
		store->memory += size;
		if (store->peak_memory < store->memory)
			store->peak_memory = store->memory;
	}
	store->row_count = end;
	store->largest = block.len > store->largest ? block.len : store->largest;
}

BlockStore *
block_store_create(LakeArena *arena, const WordType *const *types, int column_count, size_t memory,
				   uint64_t *written)
{
	BlockStore *store = lake_alloc(arena, sizeof *store);

	store->arena = arena;
	lake_array_init(&store->extents, arena);
	store->column_count = column_count;
	store->writer = block_writer_create(arena, types, column_count, add_block, store);
	store->memory_limit = memory;
	store->written = written;
	return store;
}

void
block_store_add(BlockStore *store, const WordColumn *columns, uint32_t count)
{
	block_writer_add(store->writer, columns, count);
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

size_t
block_store_peak_memory(const BlockStore *store)
{
	return store->peak_memory;
}

void
block_store_trim(BlockStore *store, int64_t position)
{
	while (store->trimmed_count < store->extents.count &&
		   store->extents.items[store->trimmed_count].end <= position)
	{
		const Extent *extent = &store->extents.items[store->trimmed_count++];

		store->trimmed_rows = extent->end;
		if (extent->columns == NULL)
			store->file_extents--;
		else
			store->memory -= extent->size;
		lake_free(store->arena, extent->columns);
		lake_check_interrupts();
	}
	if (store->trimmed_count * 2 > store->extents.count)
	{
		store->extents.count -= store->trimmed_count;
		memmove(store->extents.items, store->extents.items + store->trimmed_count,
				store->extents.count * sizeof(Extent));
		store->trimmed_count = 0;
	}
}

void
block_store_clear(BlockStore *store)
{
	block_store_trim(store, block_store_flush(store));
	store->row_count = store->trimmed_rows = 0;
}

void
block_store_discard(BlockStore *store)
{
	if (store->file != NULL)
		lake_temp_discard(store->file);
}

/* Reads the block that has a position, from an extent whose first row is "first". */
static void
read_block(BlockStore *store, BlockCursor *cursor, const Extent *extent, int64_t first,
		   int64_t position)
{
	size_t		header = (size_t) store->column_count * sizeof(WordColumn);
	uint8_t    *block;

	cursor->first = cursor->end = 0;
	if (header + extent->size > cursor->allocated)
	{
		cursor->buffer = lake_realloc(store->arena, cursor->buffer, 0, header + extent->size);
		cursor->allocated = header + extent->size;
	}
	block = cursor->buffer + header;
	lake_temp_read(store->file, extent->offset, block, extent->size);
	for (; first + block_row_count(block) <= position; block += block_size(block))
		first += block_row_count(block);
	cursor->columns = (WordColumn *) cursor->buffer;
	cursor->first = first;
	cursor->end = first + block_decode(block, store->column_count, cursor->columns);
}

void
block_store_load(BlockStore *store, BlockCursor *cursor, int64_t position)
{
	size_t		low = store->trimmed_count;

	if (position < store->trimmed_rows || position >= store->row_count)
		lake_throw(LAKE_ERROR_INTERNAL, "row %lld is not stored", (long long) position);
	lake_check_interrupts();
	low += LOWER_BOUND(size_t, i, store->extents.count - low,
					   store->extents.items[low + i].end <= position);
	cursor->first = low == store->trimmed_count ?
		store->trimmed_rows : store->extents.items[low - 1].end;
	cursor->end = store->extents.items[low].end;
	cursor->columns = store->extents.items[low].columns;
	cursor->is_copy = cursor->columns == NULL;
	if (cursor->is_copy)
		read_block(store, cursor, &store->extents.items[low], cursor->first, position);
}

uint32_t
block_store_next(BlockStore *store, BlockCursor *cursor)
{
	if (cursor->end >= store->row_count)
		return 0;
	block_store_load(store, cursor, cursor->end);
	return (uint32_t) (cursor->end - cursor->first);
}
