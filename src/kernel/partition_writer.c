/*
 * Divides rows into partitions by their hashes, and serializes each partition in blocks.
 *
 * A block has its number of rows, each column, and then the values that words point to.
 * Writing a byte to a file costs more than packing it, so a column omits the high bytes that
 * all its words share.  Only this program reads the blocks, so they are not validated.
 *
 * The first distinct values of each column go to a pool instead of the blocks.  A column with
 * few values thus comes back with identical words for equal values, as it does from a
 * dictionary, and the results for it can still be cached.
 */
#include "base/bytes.h"
#include "base/hash.h"
#include "kernel/packed_decimal.h"
#include "kernel/partition_writer.h"

#define BLOCK_BYTES			((size_t) 32 << 10) /* of words, and again of values */
#define CACHE_LINE_BYTES	INT64_C(64)
#define PARTITION_SALT		UINT64_C(0x2545f4914f6cdd1d)

/* Columns are padded to a multiple of this, which lets the compiler vectorize loops. */
#define STRIDE				8

/*
 * At first, each partition has room for only this fraction of a block.  A few rows would otherwise
 * touch a page of memory for each column of each partition.
 */
#define FIRST_ROOM_DIVISOR	6

#define POOL_BYTES			((size_t) 64 << 10)
#define POOL_SLOT_BITS		14	/* at most half of them are used */
#define MAX_POOLED_SIZE		256
#define MAX_POOLED_VALUES	1024	/* for each column */
#define RECENT_BITS			10

/* The first two are the bytes of false and true, for use as NULL flags. */
typedef enum CellKind
{
	CELL_WORD,
	CELL_NULL,
	CELL_POINTER,				/* the word is an offset in the block's values */
	CELL_POOLED,				/* or in the pool */
	CELL_MIXED					/* only in a header */
} CellKind;

/* It is followed by the low bytes of the words and, if they differ, by their kinds. */
typedef struct ColumnHeader
{
	Word		base;			/* the high bytes */
	uint32_t	width;			/* 0, 2, 4 or 8 */
	uint32_t	kind;
} ColumnHeader;

typedef struct PoolSlot
{
	uint16_t	offset;
	uint16_t	size;			/* 0 if the slot is free */
} PoolSlot;

/* A pointer of the current generation whose value is in the pool */
typedef struct RecentValue
{
	Word		pointer;
	Word		offset;
} RecentValue;

typedef struct WriterColumn
{
	const WordType *type;
	Word	   *words;			/* by partition and row */
	uint8_t    *kinds;			/* likewise; NULL while all are CELL_WORD */
	bool		is_stored;		/* false while all of its cells have been NULL */
	int			pooled;			/* values that it has tried to add */
	uint64_t	generation;
	RecentValue *recent;		/* by the hash of the pointer; or NULL */

	/* For the current batch */
	bool		has_pointers;
	Word	   *batch_words;
	uint8_t    *batch_kinds;
} WriterColumn;

struct PartitionWriter
{
	LakeArena  *arena;
	PartitionSink sink;
	void	   *arg;
	int			partition_count;
	int			column_count;
	WriterColumn *columns;
	uint32_t	capacity;		/* of a block, in rows */
	uint32_t	room;			/* rows allocated for each partition so far */
	uint32_t	counts[1 << MAX_PARTITION_BITS];
	size_t		value_bytes[1 << MAX_PARTITION_BITS];
	LakeBuffer	values[1 << MAX_PARTITION_BITS];
	LakeBuffer	block;
	LakeBuffer	pool;
	PoolSlot   *slots;			/* NULL while the pool is empty */
	uint64_t	size;
};

static uint32_t
block_capacity(int column_count)
{
	size_t		rows = BLOCK_BYTES / ((size_t) column_count * (sizeof(Word) + 1) + 1) /
		STRIDE * STRIDE;

	/* With a power of two, the ends of all partitions would compete for one cache set. */
	return rows < STRIDE ? STRIDE : rows > VECTOR_ROWS - STRIDE ? VECTOR_ROWS - STRIDE :
		(uint32_t) rows;
}

PartitionWriter *
partition_writer_create(LakeArena *arena, const WordType *const *types, int column_count, int bits,
						PartitionSink sink, void *arg)
{
	PartitionWriter *writer = lake_alloc(arena, sizeof *writer);

	writer->arena = arena;
	writer->sink = sink;
	writer->arg = arg;
	writer->partition_count = 1 << bits;
	writer->column_count = column_count;
	writer->capacity = block_capacity(column_count);
	writer->room = (writer->capacity / FIRST_ROOM_DIVISOR / STRIDE + 1) * STRIDE;
	writer->columns = lake_alloc_array(arena, (size_t) column_count, sizeof *writer->columns);
	for (int i = 0; i < column_count; i++)
		writer->columns[i].type = types[i];
	for (int i = 0; i < writer->partition_count; i++)
		buffer_init(&writer->values[i], arena);
	buffer_init(&writer->block, arena);
	buffer_init(&writer->pool, arena);
	return writer;
}

void
partition_choose(const uint64_t *hashes, uint32_t count, uint64_t seed, int first, int bits,
				 uint8_t *result)
{
	/* word_mix() would give the hash of a longer key, and crowd that key's slots. */
	uint64_t	factor = word_mix(PARTITION_SALT, seed) | 1;

	for (uint32_t i = 0; i < count; i++)
		result[i] = (uint8_t) (first + (int) ((hashes[i] >> 32) * factor >> (64 - bits)));
}

/* Appends size bytes, padded to a multiple of 8, and returns them for the caller to fill. */
static inline void *
extend(LakeBuffer *buffer, size_t size)
{
	size = word_align(size);
	if (size > buffer->capacity - buffer->len)
		buffer_reserve(buffer, size);
	buffer->len += size;
	if (size > 0)
		memset(buffer->data + buffer->len - sizeof(Word), 0, sizeof(Word));
	return buffer->data + buffer->len - size;
}

/* ---- blocks ---- */

static inline uint32_t
padded(uint32_t count)
{
	return (count + STRIDE - 1) / STRIDE * STRIDE;
}

static void
narrow_words(const Word *restrict words, uint32_t count, uint32_t width, void *restrict low)
{
	if (width == 2)
		for (uint32_t i = 0; i < padded(count); i++)
			((uint16_t *) low)[i] = (uint16_t) words[i];
	else if (width == 4)
		for (uint32_t i = 0; i < padded(count); i++)
			((uint32_t *) low)[i] = (uint32_t) words[i];
	else
		memcpy(low, words, padded(count) * width);
}

static void
widen_words(const void *restrict low, uint32_t count, ColumnHeader header, Word *restrict words)
{
	if (header.width == 0)
		for (uint32_t i = 0; i < padded(count); i++)
			words[i] = header.base;
	else if (header.width == 2)
		for (uint32_t i = 0; i < padded(count); i++)
			words[i] = header.base + ((const uint16_t *) low)[i];
	else if (header.width == 4)
		for (uint32_t i = 0; i < padded(count); i++)
			words[i] = header.base + ((const uint32_t *) low)[i];
	else
		for (uint32_t i = 0; i < padded(count); i++)
			words[i] = header.base + ((const Word *) low)[i];
}

static void
encode_column(LakeBuffer *block, Word *words, uint8_t *kinds, uint32_t count)
{
	ColumnHeader header = {0, 0, kinds == NULL ? CELL_WORD : kinds[0]};
	uint64_t	differences = 0;

	for (uint32_t i = count; i < padded(count); i++)
		words[i] = words[0];
	for (uint32_t i = 0; i < padded(count); i++)
		differences |= (uint64_t) (words[i] ^ words[0]);
	if (differences >> 32 != 0)
		header.width = 8;
	else if (differences >> 16 != 0)
		header.width = 4;
	else if (differences != 0)
		header.width = 2;
	else
		header.width = 0;
	if (header.width < 8)
		header.base = words[0] & -((Word) 1 << 8 * header.width);
	if (kinds != NULL && memcmp(kinds, kinds + 1, count - 1) != 0)
		header.kind = CELL_MIXED;
	buffer_append(block, &header, sizeof header);
	narrow_words(words, count, header.width, extend(block, padded(count) * header.width));
	if (kinds != NULL && header.kind == CELL_MIXED)
		memcpy(extend(block, count), kinds, count);
	if (kinds != NULL)
		memset(kinds, CELL_WORD, count);
}

static void
flush_partition(PartitionWriter *writer, int partition)
{
	LakeBuffer *block = &writer->block;
	LakeBuffer *values = &writer->values[partition];
	uint32_t	count = writer->counts[partition];
	uint32_t	first = (uint32_t) partition * writer->room;

	if (count == 0)
		return;
	block->len = 0;
	buffer_append(block, (uint32_t[]) {count, 0}, sizeof(Word));
	for (const WriterColumn *column = writer->columns;
		 column < writer->columns + writer->column_count; column++)
	{
		if (column->is_stored)
			encode_column(block, column->words + first,
						  column->kinds == NULL ? NULL : column->kinds + first, count);
		else
			buffer_append(block, &(ColumnHeader) {0, 0, CELL_NULL}, sizeof(ColumnHeader));
	}
	memcpy(block->data + sizeof count, &(uint32_t) {(uint32_t) block->len}, sizeof count);
	buffer_append(block, values->data, values->len);
	writer->sink(writer->arg, partition, (LakeBytes) {block->data, block->len}, count);
	writer->size += count * (size_t) writer->column_count * (sizeof(Word) + 1) + values->len;
	/* One huge value must not inflate the buffer of every partition. */
	if (values->len > 2 * BLOCK_BYTES)
	{
		lake_free(writer->arena, values->data);
		buffer_init(values, writer->arena);
	}
	writer->counts[partition] = 0;
	writer->value_bytes[partition] = values->len = 0;
}

size_t
partition_block_space(size_t size, int column_count)
{
	return size + block_capacity(column_count) * (size_t) column_count * (sizeof(Word) + 1);
}

/* Converts offsets to pointers, and kinds to NULL flags.  Returns the kinds as a bitmask. */
static int
resolve_pointers(Word *words, uint8_t *kinds, uint32_t count, const Word *bases)
{
	int			seen = 0;

	for (uint32_t i = 0; i < count; i++)
	{
		seen |= 1 << kinds[i];
		words[i] += bases[kinds[i]];
		kinds[i] = kinds[i] == CELL_NULL;
	}
	return seen;
}

uint32_t
partition_block_decode(uint8_t *block, size_t size, const ValuePool *pool, int column_count,
					   WordColumn *columns)
{
	const uint32_t *sizes = (const void *) block;
	uint32_t	count = sizes[0];
	const uint8_t *next = block + sizeof(Word);
	uint8_t    *space = block + size;
	const Word	bases[CELL_MIXED + 1] = {
		[CELL_POINTER] = word_from_pointer(block + sizes[1]),
		[CELL_POOLED] = word_from_pointer(pool->bytes.data)
	};

	for (int column = 0; column < column_count; column++)
	{
		ColumnHeader header = *(const ColumnHeader *) (const void *) next;
		Word	   *words = (void *) space;
		uint8_t    *kinds = space + padded(count) * sizeof *words;
		int			seen = 1 << header.kind;

		space = kinds + padded(count);
		header.base += bases[header.kind];
		widen_words(next + sizeof header, count, header, words);
		next += sizeof header + padded(count) * header.width;
		if (header.kind == CELL_NULL)
			memset(kinds, true, count);
		else if (header.kind == CELL_MIXED)
		{
			seen = resolve_pointers(words, memcpy(kinds, next, count), count, bases);
			next += padded(count);
		}
		columns[column].values = words;
		columns[column].nulls = seen & 1 << CELL_NULL ? (const bool *) kinds : NULL;
		columns[column].generation = seen & 1 << CELL_POINTER ? GENERATION_NONE :
			seen & 1 << CELL_POOLED ? pool->generation : GENERATION_PERMANENT;
	}
	return count;
}

/* ---- adding rows ---- */

/* Finds a value in the pool, or adds it.  Returns its offset, or -1 if there is no room. */
static Word
pool_value(PartitionWriter *writer, WriterColumn *column, const void *value, size_t size)
{
	size_t		position = hash_xxh3(value, size) >> (64 - POOL_SLOT_BITS);
	PoolSlot   *slot;

	if (writer->slots == NULL)
		writer->slots = lake_alloc(writer->arena, sizeof *slot << POOL_SLOT_BITS);
	while ((slot = &writer->slots[position++ % (1 << POOL_SLOT_BITS)])->size != 0)
	{
		if (slot->size == size && memcmp(writer->pool.data + slot->offset, value, size) == 0)
			return slot->offset;
	}
	column->pooled++;
	if (writer->pool.len + size > POOL_BYTES)
		return -1;
	*slot = (PoolSlot) {(uint16_t) writer->pool.len, (uint16_t) size};
	memcpy(extend(&writer->pool, size), value, size);
	return slot->offset;
}

/* Is a column free of pointers?  A type that has other words too is that of packed decimals. */
static bool
is_plain(const WordType *type, WordColumn column, uint32_t count)
{
	Word		all = -1;

	if (type->size == NULL)
		return true;
	if (count == 0 || word_is_null(&column, 0) || type->size(type, column.values[0]) > 0)
		return false;
	for (uint32_t i = 0; i < count; i++)
		all &= column.values[i];
	return packed_is_valid(all);
}

/*
 * Finds the kinds of count cells whose type has pointers, and replaces those to pooled values.
 * Adds the bytes that the others point to to row_bytes.
 */
static void
classify_cells(PartitionWriter *writer, WriterColumn *column, WordColumn input, uint32_t count,
			   size_t *row_bytes)
{
	const WordType *type = column->type;
	bool		is_stable = input.generation != GENERATION_NONE;
	RecentValue *recents;
	Word	   *words;
	uint8_t    *kinds;

	if (column->recent == NULL)
	{
		column->recent = lake_alloc(writer->arena, sizeof(RecentValue) << RECENT_BITS);
		column->batch_words = word_alloc(writer->arena, VECTOR_ROWS);
		column->batch_kinds = lake_alloc_raw(writer->arena, VECTOR_ROWS);
	}
	if (input.generation != column->generation)
		memset(column->recent, 0, sizeof(RecentValue) << RECENT_BITS);
	column->generation = input.generation;
	recents = column->recent;
	words = column->batch_words;
	kinds = column->batch_kinds;
	for (uint32_t i = 0; i < count; i++)
	{
		Word		word = input.values[i];
		RecentValue *recent = &recents[(uint64_t) word * PARTITION_SALT >> (64 - RECENT_BITS)];
		CellKind	kind = CELL_POOLED;
		Word		offset;
		size_t		size;

		if (word_is_null(&input, i))
			kind = CELL_NULL;
		else if (recent->pointer == word && word != 0)
			word = recent->offset;
		else if ((size = type->size(type, word)) == 0)
			kind = CELL_WORD;
		else if (column->pooled < MAX_POOLED_VALUES && size <= MAX_POOLED_SIZE &&
				 (offset = pool_value(writer, column, word_to_pointer(word), size)) >= 0)
		{
			*recent = (RecentValue) {is_stable ? word : 0, offset};
			word = offset;
		}
		else
		{
			kind = CELL_POINTER;
			row_bytes[i] += word_align(size);
		}
		words[i] = word;
		kinds[i] = (uint8_t) kind;
	}
}

/* Allocates the arrays of a column that has had only NULLs, and stores those. */
static void
begin_storing(PartitionWriter *writer, WriterColumn *column)
{
	size_t		partition_count = (size_t) writer->partition_count;

	column->words = word_alloc(writer->arena, (uint32_t) partition_count * writer->room);
	for (size_t partition = 0; partition < partition_count; partition++)
	{
		uint32_t	count = writer->counts[partition];

		if (count == 0)
			continue;
		if (column->kinds == NULL)
			column->kinds = lake_alloc_array(writer->arena, partition_count, writer->room);
		memset(column->words + partition * writer->room, 0, count * sizeof(Word));
		memset(column->kinds + partition * writer->room, CELL_NULL, count);
	}
	column->is_stored = true;
}

/* Loads the memory to which the next value will be appended, which may be beyond the buffer. */
static inline __attribute__((always_inline))
void
prefetch_end(const LakeBuffer *buffer)
{
	Word		end = word_from_pointer(buffer->data + buffer->len);

	__builtin_prefetch(word_to_pointer(end + CACHE_LINE_BYTES), 1);
	__builtin_prefetch(word_to_pointer(end + 2 * CACHE_LINE_BYTES), 1);
}

/* Stores the rows from "first" up to "end" of a column at their places in its arrays. */
static void
store_cells(PartitionWriter *writer, WriterColumn *column, WordColumn input,
			const uint8_t *partitions, const uint32_t *places, uint32_t first, uint32_t end)
{
	bool		has_pointers = column->has_pointers;
	const Word *from = has_pointers ? column->batch_words : input.values;
	const uint8_t *kinds = has_pointers ? column->batch_kinds : (const uint8_t *) input.nulls;
	Word	   *words = column->words;
	uint8_t    *stored_kinds;

	/* The partitions do not fit in the cache, and stores alone would miss it one at a time. */
	for (uint32_t i = first; i < end; i++)
		__builtin_prefetch(&words[places[i]], 1);
	for (uint32_t i = first; i < end; i++)
		words[places[i]] = from[i];
	if (kinds != NULL && column->kinds == NULL)
		column->kinds = lake_alloc_array(writer->arena, (size_t) writer->partition_count,
										 writer->room);
	stored_kinds = column->kinds;
	for (uint32_t i = first; kinds != NULL && i < end; i++)
		__builtin_prefetch(&stored_kinds[places[i]], 1);
	for (uint32_t i = first; kinds != NULL && i < end; i++)
	{
		stored_kinds[places[i]] = kinds[i];
		if (kinds[i] == CELL_POINTER)
		{
			LakeBuffer *values = &writer->values[partitions[i]];
			size_t		size = column->type->size(column->type, from[i]);

			words[places[i]] = (Word) values->len;
			memcpy(extend(values, size), word_to_pointer(from[i]), size);
			prefetch_end(values);
		}
	}
}

/* Makes room for a whole block in each partition. */
static void
enlarge_partitions(PartitionWriter *writer)
{
	size_t		partition_count = (size_t) writer->partition_count;

	for (int i = 0; i < writer->column_count; i++)
	{
		WriterColumn *column = &writer->columns[i];
		uint32_t	word_count = (uint32_t) partition_count * writer->capacity;
		Word	   *words;
		uint8_t    *kinds = NULL;

		if (!column->is_stored)
			continue;
		words = word_alloc(writer->arena, word_count);
		if (column->kinds != NULL)
			kinds = lake_alloc_array(writer->arena, partition_count, writer->capacity);
		for (size_t partition = 0; partition < partition_count; partition++)
		{
			size_t		from = partition * writer->room;
			size_t		to = partition * writer->capacity;

			memcpy(words + to, column->words + from, writer->counts[partition] * sizeof *words);
			if (kinds != NULL)
				memcpy(kinds + to, column->kinds + from, writer->counts[partition]);
		}
		lake_free(writer->arena, column->words);
		lake_free(writer->arena, column->kinds);
		column->words = words;
		column->kinds = kinds;
	}
	writer->room = writer->capacity;
}

void
partition_writer_add(PartitionWriter *writer, const WordColumn *columns, const uint8_t *partitions,
					 uint32_t count)
{
	uint32_t	places[VECTOR_ROWS];
	size_t		row_bytes[VECTOR_ROWS];

	memset(row_bytes, 0, count * sizeof *row_bytes);
	for (int i = 0; i < writer->column_count; i++)
	{
		WriterColumn *column = &writer->columns[i];

		if (!column->is_stored &&
			(columns[i].nulls == NULL || memchr(columns[i].nulls, false, count) != NULL))
			begin_storing(writer, column);
		column->has_pointers = column->is_stored && !is_plain(column->type, columns[i], count);
		if (column->has_pointers)
			classify_cells(writer, column, columns[i], count, row_bytes);
	}
	for (uint32_t first = 0, end = 0; first < count; first = end)
	{
		uint32_t	room = writer->room;
		bool		is_full = false;

		for (; end < count && !is_full; end++)
		{
			uint32_t	partition = partitions[end];
			uint32_t	row = writer->counts[partition]++;

			places[end] = partition * room + row;
			is_full = (writer->value_bytes[partition] += row_bytes[end]) > BLOCK_BYTES ||
				row + 1 == room;
		}
		for (int i = 0; i < writer->column_count; i++)
		{
			if (writer->columns[i].is_stored)
				store_cells(writer, &writer->columns[i], columns[i], partitions, places, first,
 end);
		}
		if (is_full && room < writer->capacity && writer->counts[partitions[end - 1]] == room)
			enlarge_partitions(writer);
		else if (is_full)
			flush_partition(writer, partitions[end - 1]);
	}
}

ValuePool
partition_writer_finish(PartitionWriter *writer, LakeArena *arena)
{
	LakeBuffer	copy;

	for (int i = 0; i < writer->partition_count; i++)
		flush_partition(writer, i);
	buffer_init(&copy, arena);
	buffer_append(&copy, writer->pool.data, writer->pool.len);
	return (ValuePool) {{copy.data, copy.len}, word_new_generation()};
}

uint64_t
partition_writer_size(const PartitionWriter *writer)
{
	return writer->size;
}
