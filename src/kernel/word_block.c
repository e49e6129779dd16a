/*
 * Serialization of word columns, for temporary files.
 *
 * A block consists of a header, the words of each column, a CellKind byte for
 * each word, and the values that words point to.  Such a word holds the offset
 * of its value in the block.  Only this program reads the blocks that it
 * writes, so they are not validated.
 */
#include "kernel/word_block.h"

#define PREFETCH_ROWS 8

#define BLOCK_BYTES		((size_t) 32 << 10)
#define MAX_VALUE_BYTES BLOCK_BYTES /* a block ends when it has more */
#define MIN_BLOCK_ROWS	8

/* The first two are the bytes of false and true, for use as NULL flags. */
typedef enum CellKind
{
	CELL_WORD,
	CELL_NULL,
	CELL_POINTER
} CellKind;

typedef struct BlockHeader
{
	uint32_t	count;
	uint32_t	capacity;		/* the length of each column, a multiple of 8 */
	uint64_t	size;			/* of the block; also a multiple of 8 */
} BlockHeader;

struct BlockWriter
{
	LakeArena  *arena;
	const WordType *const *types;
	int			column_count;
	bool		has_pointers;	/* can any column have them? */
	BlockSink	sink;
	void	   *arg;
	BlockHeader header;
	size_t		fixed_size;		/* of the header, words and kinds */
	uint8_t    *data;
	size_t		size;
	size_t		allocated;
};

static Word *
block_words(uint8_t *block, const BlockHeader *header, int column)
{
	return (Word *) (block + sizeof *header) + (size_t) column * header->capacity;
}

static uint8_t *
block_kinds(uint8_t *block, const BlockHeader *header, int column_count, int column)
{
	return (uint8_t *) block_words(block, header, column_count) +
		(size_t) column * header->capacity;
}

BlockWriter *
block_writer_create(LakeArena *arena, const WordType *const *types, int column_count,
					BlockSink sink, void *arg)
{
	BlockWriter *writer = lake_alloc(arena, sizeof *writer);
	size_t		row_size = (size_t) column_count * (sizeof(Word) + 1);
	size_t		capacity = BLOCK_BYTES / (row_size + 1) / 8 * 8;

	capacity = capacity < MIN_BLOCK_ROWS ? MIN_BLOCK_ROWS :
		capacity > VECTOR_ROWS ? VECTOR_ROWS : capacity;
	writer->arena = arena;
	writer->types = types;
	writer->column_count = column_count;
	for (int i = 0; i < column_count; i++)
		writer->has_pointers |= types[i]->size != NULL;
	writer->sink = sink;
	writer->arg = arg;
	writer->header.capacity = (uint32_t) capacity;
	writer->fixed_size = sizeof(BlockHeader) + capacity * row_size;
	writer->size = writer->allocated = writer->fixed_size;
	writer->data = lake_alloc(arena, writer->allocated);
	return writer;
}

/* Appends a value to the block, and returns its offset. */
static Word
add_value(BlockWriter *writer, Word value, size_t size)
{
	size_t		offset = writer->size;
	size_t		end = (offset + size + sizeof(Word) - 1) / sizeof(Word) * sizeof(Word);

	if (end > writer->allocated)
	{
		writer->data = lake_realloc(writer->arena, writer->data, offset, end + BLOCK_BYTES);
		writer->allocated = end + BLOCK_BYTES;
	}
	memset(writer->data + end - sizeof(Word), 0, sizeof(Word));
	memcpy(writer->data + offset, word_to_pointer(value), size);
	writer->size = end;
	return (Word) offset;
}

/*
 * Stores the columns that can have pointers, for as many of count rows as the block has
 * room for, and returns their number.
 */
static uint32_t
add_pointers(BlockWriter *writer, const WordColumn *columns, uint32_t first, uint32_t count)
{
	const BlockHeader *header = &writer->header;
	uint32_t	i;

	for (i = 0; i < count && writer->size <= writer->fixed_size + MAX_VALUE_BYTES; i++)
	{
		for (int column = 0; column < writer->column_count; column++)
		{
			const WordType *type = writer->types[column];
			Word		value = columns[column].values[first + i];
			CellKind	kind = CELL_WORD;
			size_t		size;

			if (type->size == NULL)
				continue;
			/* The values of sorted rows are scattered in memory. */
			if (i + PREFETCH_ROWS < count)
				__builtin_prefetch(word_to_pointer(columns[column].values[first + i +
																		  PREFETCH_ROWS]));
			if (word_is_null(&columns[column], first + i))
				kind = CELL_NULL;
			else if ((size = type->size(type, value)) > 0)
			{
				kind = CELL_POINTER;
				value = add_value(writer, value, size);
			}
			block_words(writer->data, header, column)[header->count + i] = value;
			block_kinds(writer->data, header, writer->column_count, column)[header->count + i] =
				(uint8_t) kind;
		}
	}
	return i;
}

static void
add_words(BlockWriter *writer, int index, WordColumn column, uint32_t count)
{
	const BlockHeader *header = &writer->header;
	Word	   *words = block_words(writer->data, header, index) + header->count;
	uint8_t    *kinds = block_kinds(writer->data, header, writer->column_count, index) +
		header->count;

	memcpy(words, column.values, count * sizeof *words);
	if (column.nulls != NULL)
		memcpy(kinds, column.nulls, count);
}

void
block_writer_add(BlockWriter *writer, const WordColumn *columns, uint32_t count)
{
	BlockHeader *header = &writer->header;

	for (uint32_t first = 0; count > 0;)
	{
		uint32_t	room = header->capacity - header->count;
		uint32_t	length = count < room ? count : room;

		if (writer->has_pointers)
			length = add_pointers(writer, columns, first, length);
		for (int i = 0; i < writer->column_count; i++)
		{
			if (writer->types[i]->size == NULL)
				add_words(writer, i, word_column_from(columns[i], first), length);
		}
		first += length;
		count -= length;
		header->count += length;
		if (length == room || writer->size > writer->fixed_size + MAX_VALUE_BYTES)
			block_writer_flush(writer);
	}
}

/* Shortens the columns of a block that is less than half full. */
static void
shrink_block(BlockWriter *writer)
{
	BlockHeader old = writer->header;
	BlockHeader *header = &writer->header;
	uint8_t    *data = writer->data;
	int			columns = writer->column_count;
	size_t		saved;

	header->capacity = (old.count + 7) / 8 * 8;
	saved = (old.capacity - header->capacity) * (size_t) columns * (sizeof(Word) + 1);
	for (int column = 0; column < columns; column++)
	{
		const uint8_t *kinds = block_kinds(data, &old, columns, column);
		const Word *from = block_words(data, &old, column);
		Word	   *to = block_words(data, header, column);

		for (uint32_t i = 0; i < old.count; i++)
			to[i] = from[i] - (kinds[i] == CELL_POINTER ? (Word) saved : 0);
	}
	for (int column = 0; column < columns; column++)
		memmove(block_kinds(data, header, columns, column),
				block_kinds(data, &old, columns, column), old.count);
	memmove(data + writer->fixed_size - saved, data + writer->fixed_size,
			writer->size - writer->fixed_size);
	writer->size -= saved;
}

void
block_writer_flush(BlockWriter *writer)
{
	uint32_t	capacity = writer->header.capacity;

	if (writer->header.count == 0)
		return;
	if (writer->header.count < capacity / 2)
		shrink_block(writer);
	writer->header.size = writer->size;
	memcpy(writer->data, &writer->header, sizeof writer->header);
	writer->sink(writer->arg, (LakeBytes) {writer->data, writer->size});
	writer->header = (BlockHeader) {0, capacity, 0};
	writer->size = writer->fixed_size;
	memset(block_kinds(writer->data, &writer->header, writer->column_count, 0), CELL_WORD,
		   capacity * (size_t) writer->column_count);
	/* One huge value must not inflate the buffer for good. */
	if (writer->allocated > writer->fixed_size + 3 * BLOCK_BYTES)
	{
		writer->data = lake_realloc(writer->arena, writer->data, writer->size, writer->size);
		writer->allocated = writer->size;
	}
}

uint32_t
block_row_count(const uint8_t *block)
{
	return ((const BlockHeader *) block)->count;
}

size_t
block_size(const uint8_t *block)
{
	return ((const BlockHeader *) block)->size;
}

uint32_t
block_decode(uint8_t *block, int column_count, WordColumn *columns)
{
	BlockHeader header;

	memcpy(&header, block, sizeof header);
	for (int column = 0; column < column_count; column++)
	{
		Word	   *words = block_words(block, &header, column);
		uint8_t    *kinds = block_kinds(block, &header, column_count, column);
		uint8_t		seen = 0;

		for (uint32_t i = 0; i < header.count; i++)
		{
			seen |= kinds[i];
			if (kinds[i] == CELL_POINTER)
			{
				words[i] = word_from_pointer(block + words[i]);
				kinds[i] = CELL_WORD;
			}
		}
		columns[column] = (WordColumn)
		{
			.values = words,
				.nulls = (seen & CELL_NULL) != 0 ? (const bool *) kinds : NULL,
				.generation = (seen & CELL_POINTER) != 0 ? GENERATION_NONE : GENERATION_PERMANENT
		};
	}
	return header.count;
}
