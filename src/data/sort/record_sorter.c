/*
 * A stable external sort of byte strings.
 *
 * Records are collected in blocks.  When memory is full, they are sorted and
 * appended to a temporary file as a run.  At the end the runs are merged, in
 * several passes if there is not enough memory to read all of them at once.
 *
 * A record has the same form in memory and on disk: a header, the key and the
 * payload.  Most comparisons use only an abbreviated key, which is stored
 * with the pointer to the record to avoid a cache miss.
 */
#include "base/short_copy.h"
#include "data/sort/record_sorter.h"
#include "runtime/array.h"
#include "runtime/temp_file.h"
#include "types/value.h"

#define MIN_MEMORY			((size_t) 128 << 10)
/* Allowance for the arenas themselves and their small allocations. */
#define OVERHEAD_BYTES		((size_t) 48 << 10)
#define MIN_BLOCK_BYTES		((size_t) 16 << 10)
#define MAX_BLOCK_BYTES		((size_t) 64 << 10)
/* Allowance for the allocator's header, and a RunReader, for each block. */
#define BLOCK_OVERHEAD		256
#define MAX_RECORD_BYTES	(((size_t) 1 << 30) - 1)
#define ABBREVIATED_BYTES	15
#define INTERRUPT_INTERVAL	1024

typedef struct RecordHeader
{
	uint32_t	key_len;
	uint32_t	payload_len;
} RecordHeader;

typedef struct SortItem
{
	/* big-endian: the zero-padded start of the key, then its capped length */
	uint64_t	high;
	uint64_t	low;
	const uint8_t *record;
} SortItem;

/* Sorting needs an item for each record, and half as many again to merge. */
#define ITEM_BYTES			(sizeof(SortItem) * 3 / 2)

typedef struct Block
{
	struct Block *next;
	size_t		len;
	size_t		capacity;
	uint8_t		data[];
} Block;

/* A temporary file that holds consecutive runs. */
typedef struct RunFile
{
	LakeArena  *arena;
	LakeTempFile *file;
	LAKE_ARRAY(uint64_t) ends;		/* end offset of each run */
	uint64_t	size;			/* bytes written, excluding the write buffer */
} RunFile;

typedef struct RunReader
{
	SortItem	item;			/* current record, within buffer */
	uint64_t	offset;			/* part of the run that is not yet buffered */
	uint64_t	end;
	uint8_t    *buffer;
	size_t		position;		/* start of the next record in buffer */
	size_t		len;
} RunReader;

struct RecordSorter
{
	LakeArena  *arena;
	LakeArena  *work;			/* the blocks and items, or the readers */
	size_t		limit;			/* bytes available to "work" */
	size_t		block_bytes;	/* size of blocks and of the write buffer */
	size_t		read_bytes;		/* size of read buffers; fits any record */
	bool		is_reading;

	/* records in memory */
	Block	   *first;
	Block	   *last;
	size_t		count;
	size_t		used;			/* bytes, including the future items */
	SortItem   *items;
	size_t		next_item;

	/* records on disk */
	RunFile    *runs;			/* NULL until the first spill */
	uint8_t    *write_buffer;
	size_t		write_len;
	RunReader **heap;			/* binary heap, smallest record first */
	size_t		heap_count;
	bool		top_is_consumed;
};

/* ---- records ---- */

static inline size_t
record_size(const uint8_t *record)
{
	RecordHeader header;

	memcpy(&header, record, sizeof header);
	return sizeof header + header.key_len + header.payload_len;
}

static inline LakeBytes
record_key(const uint8_t *record)
{
	RecordHeader header;

	memcpy(&header, record, sizeof header);
	return (LakeBytes) {record + sizeof header, header.key_len};
}

static inline void
item_init(SortItem *item, const uint8_t *record)
{
	LakeBytes	key = record_key(record);
	bool		is_long = key.len > ABBREVIATED_BYTES;
	size_t		length = is_long ? ABBREVIATED_BYTES : key.len;
	uint64_t	words[2] = {0};
	unsigned __int128 prefix;

	/*
	 * A copy of constant size is much faster, and the payload usually allows
	 * it.
	 */
	if (record_size(record) >= sizeof(RecordHeader) + sizeof words)
		memcpy(words, key.data, sizeof words);
	else
		memcpy(words, key.data, length);
	prefix = (unsigned __int128) __builtin_bswap64(words[0]) << 64 | __builtin_bswap64(words[1]);
	prefix &= ~(~(unsigned __int128) 0 >> 8 * length);
	item->high = (uint64_t) (prefix >> 64);
	item->low = (uint64_t) prefix | (is_long ? UINT8_MAX : key.len);
	item->record = record;
}

/* Is the key of a less than that of b? */
static inline bool
item_precedes(const SortItem *a, const SortItem *b)
{
	if ((uint8_t) a->low == UINT8_MAX && a->low == b->low && a->high == b->high)
		return value_compare_bytes(record_key(a->record), record_key(b->record)) < 0;
	/* The outcome is unpredictable, so avoid branches. */
	return (a->high < b->high) | ((a->high == b->high) & (a->low < b->low));
}

/* ---- sorting in memory ---- */

/* Takes linear time for sorted input.  spare has room for count / 2 items. */
static void
merge_sort(SortItem *items, size_t count, SortItem *spare)
{
	size_t		half = count / 2;
	const SortItem *left = spare;
	const SortItem *right = items + half;
	SortItem   *out = items;

	if (count < 2)
		return;
	merge_sort(items, half, spare);
	merge_sort(items + half, count - half, spare);
	if (count >= INTERRUPT_INTERVAL)
		lake_check_interrupts();
	if (!item_precedes(right, right - 1))
		return;
	memcpy(spare, items, half * sizeof *items);
	while (left < spare + half && right < items + count)
	{
		bool		takes_right = item_precedes(right, left);

		*out++ = *(takes_right ? right : left);
		right += takes_right;
		left += !takes_right;
	}
	memcpy(out, left, (size_t) (spare + half - left) * sizeof *items);
}

/* Fills sorter->items with the records in memory, in key order. */
static void
sort_blocks(RecordSorter *sorter)
{
	SortItem   *item = lake_alloc_raw(sorter->work, (sorter->count + 1) * ITEM_BYTES);

	sorter->items = item;
	for (const Block *block = sorter->first; block != NULL; block = block->next)
	{
		lake_check_interrupts();
		for (size_t at = 0; at < block->len; at += record_size(block->data + at))
			item_init(item++, block->data + at);
	}
	merge_sort(sorter->items, sorter->count, item);
	sorter->next_item = 0;
}

/* Returns the next of the sorted records in memory, or NULL. */
static const uint8_t *
next_in_memory(RecordSorter *sorter)
{
	size_t		ahead = sorter->next_item + 8;

	if (sorter->next_item == sorter->count)
		return NULL;
	if (ahead % INTERRUPT_INTERVAL == 0)
		lake_check_interrupts();
	if (ahead < sorter->count)
		__builtin_prefetch(sorter->items[ahead].record);
	return sorter->items[sorter->next_item++].record;
}

/* ---- writing runs ---- */

static RunFile *
run_file_create(LakeArena *parent)
{
	LakeArena  *arena = lake_arena_create(parent, "lake sort runs");
	RunFile    *runs = lake_alloc(arena, sizeof *runs);

	runs->arena = arena;
	runs->file = lake_temp_create(arena);
	lake_array_init(&runs->ends, arena);
	return runs;
}

static void
run_file_append(RunFile *runs, const uint8_t *data, size_t len)
{
	lake_check_interrupts();
	lake_temp_write(runs->file, runs->size, data, len);
	runs->size += len;
}

static void
flush_writes(RecordSorter *sorter, RunFile *runs)
{
	if (sorter->write_len > 0)
		run_file_append(runs, sorter->write_buffer, sorter->write_len);
	sorter->write_len = 0;
}

/* Appends all records that next() returns to the file, as one run. */
static void
write_run(RecordSorter *sorter, RunFile *runs,
		  const uint8_t *(*next) (RecordSorter *sorter))
{
	const uint8_t *record;

	while ((record = next(sorter)) != NULL)
	{
		size_t		size = record_size(record);

		if (size > sorter->block_bytes - sorter->write_len)
			flush_writes(sorter, runs);
		if (size > sorter->block_bytes)
			run_file_append(runs, record, size);
		else
		{
			memcpy(sorter->write_buffer + sorter->write_len, record, size);
			sorter->write_len += size;
		}
	}
	flush_writes(sorter, runs);
	lake_array_append(&runs->ends, runs->size);
}

/* Moves the records in memory to a new run. */
static void
spill(RecordSorter *sorter)
{
	if (sorter->runs == NULL)
	{
		sorter->write_buffer = lake_alloc_raw(sorter->arena, sorter->block_bytes);
		sorter->runs = run_file_create(sorter->arena);
	}
	sort_blocks(sorter);
	write_run(sorter, sorter->runs, next_in_memory);
	lake_arena_reset(sorter->work);
	sorter->first = sorter->last = NULL;
	sorter->count = sorter->used = 0;
}

/* ---- merging runs ---- */

/* Moves to the run's next record, or returns false at its end. */
static bool
reader_advance(const RecordSorter *sorter, RunReader *reader)
{
	size_t		left = reader->len - reader->position;

	if (left < sizeof(RecordHeader) ||
		left < record_size(reader->buffer + reader->position))
	{
		size_t		wanted = sorter->read_bytes - left;

		if (reader->offset == reader->end)
			return false;
		if (wanted > reader->end - reader->offset)
			wanted = (size_t) (reader->end - reader->offset);
		lake_check_interrupts();
		memmove(reader->buffer, reader->buffer + reader->position, left);
		lake_temp_read(sorter->runs->file, reader->offset, reader->buffer + left,
					   wanted);
		reader->offset += wanted;
		reader->position = 0;
		reader->len = left + wanted;
	}
	item_init(&reader->item, reader->buffer + reader->position);
	reader->position += record_size(reader->item.record);
	return true;
}

/* For equal keys the earlier run comes first, which keeps the sort stable. */
static inline bool
reader_precedes(const RunReader *a, const RunReader *b)
{
	return a->end < b->end ? !item_precedes(&b->item, &a->item) :
		item_precedes(&a->item, &b->item);
}

static void
sift_down(RunReader **heap, size_t count, size_t at)
{
	RunReader  *reader = heap[at];

	for (size_t child; (child = 2 * at + 1) < count; at = child)
	{
		if (child + 1 < count && reader_precedes(heap[child + 1], heap[child]))
			child++;
		if (!reader_precedes(heap[child], reader))
			break;
		heap[at] = heap[child];
	}
	heap[at] = reader;
}

/* Starts merging at most fan_in runs, beginning with run number first. */
static void
begin_merge(RecordSorter *sorter, size_t first, size_t fan_in)
{
	const uint64_t *ends = sorter->runs->ends.items;
	size_t		left = sorter->runs->ends.count - first;
	size_t		count = left < fan_in ? left : fan_in;
	RunReader  *readers;

	lake_arena_reset(sorter->work);
	readers = lake_alloc_array(sorter->work, count, sizeof *readers);
	sorter->heap = lake_alloc_array(sorter->work, count, sizeof *sorter->heap);
	sorter->heap_count = 0;
	sorter->top_is_consumed = false;
	for (size_t i = 0; i < count; i++)
	{
		readers[i].offset = first + i == 0 ? 0 : ends[first + i - 1];
		readers[i].end = ends[first + i];
		readers[i].buffer = lake_alloc_raw(sorter->work, sorter->read_bytes);
		if (reader_advance(sorter, &readers[i]))
			sorter->heap[sorter->heap_count++] = &readers[i];
	}
	for (size_t i = sorter->heap_count / 2; i-- > 0;)
		sift_down(sorter->heap, sorter->heap_count, i);
}

/* Returns the next record of the current merge, or NULL. */
static const uint8_t *
next_merged(RecordSorter *sorter)
{
	if (sorter->top_is_consumed)
	{
		if (!reader_advance(sorter, sorter->heap[0]))
			sorter->heap[0] = sorter->heap[--sorter->heap_count];
		sift_down(sorter->heap, sorter->heap_count, 0);
	}
	sorter->top_is_consumed = sorter->heap_count > 0;
	return sorter->heap_count > 0 ? sorter->heap[0]->item.record : NULL;
}

/* Combines runs until one merge can read them all, and starts that merge. */
static void
begin_final_merge(RecordSorter *sorter)
{
	size_t		fan_in = sorter->limit / (sorter->read_bytes + BLOCK_OVERHEAD);

	if (fan_in < 2)
		fan_in = 2;
	spill(sorter);
	while (sorter->runs->ends.count > fan_in)
	{
		RunFile    *merged = run_file_create(sorter->arena);

		for (size_t i = 0; i < sorter->runs->ends.count; i += fan_in)
		{
			begin_merge(sorter, i, fan_in);
			write_run(sorter, merged, next_merged);
		}
		lake_arena_destroy(sorter->runs->arena);
		sorter->runs = merged;
	}
	begin_merge(sorter, 0, fan_in);
}

/* ---- interface ---- */

RecordSorter *
record_sorter_create(LakeArena *arena, size_t memory)
{
	LakeArena  *own = lake_arena_create(arena, "lake sorter");
	RecordSorter *sorter = lake_alloc(own, sizeof *sorter);

	if (memory < MIN_MEMORY)
		memory = MIN_MEMORY;
	lake_arena_exempt(own, memory);
	sorter->arena = own;
	sorter->work = lake_arena_create(own, "lake sort records");
	sorter->block_bytes = memory < 64 * MAX_BLOCK_BYTES ? MIN_BLOCK_BYTES :
		MAX_BLOCK_BYTES;
	sorter->read_bytes = sorter->block_bytes;
	sorter->limit = memory - OVERHEAD_BYTES - sorter->block_bytes;
	return sorter;
}

/* Returns space for a record of size bytes, spilling first if necessary. */
static uint8_t *
reserve_record(RecordSorter *sorter, size_t size)
{
	/* A large record gets its own block, so that little space is wasted. */
	size_t		capacity = size > sorter->block_bytes / 2 ? size : sorter->block_bytes;
	Block	   *block;

	if (sorter->count > 0 &&
		sorter->used + capacity + BLOCK_OVERHEAD + ITEM_BYTES > sorter->limit)
		spill(sorter);
	block = sorter->last;
	if (block == NULL || size > block->capacity - block->len)
	{
		block = lake_alloc_raw(sorter->work, sizeof *block + capacity);
		block->next = NULL;
		block->len = 0;
		block->capacity = capacity;
		if (sorter->last == NULL)
			sorter->first = block;
		else
			sorter->last->next = block;
		sorter->last = block;
		sorter->used += capacity + BLOCK_OVERHEAD;
	}
	sorter->used += ITEM_BYTES;
	sorter->count++;
	block->len += size;
	return block->data + block->len - size;
}

void
record_sorter_add(RecordSorter *sorter, LakeBytes key, LakeBytes payload)
{
	RecordHeader header = {(uint32_t) key.len, (uint32_t) payload.len};
	size_t		size = sizeof header + key.len + payload.len;
	uint8_t    *record;

	if (size > MAX_RECORD_BYTES)
		lake_throw(LAKE_ERROR_LIMIT, "row of %zu bytes is too large to sort", size);
	if (size > sorter->read_bytes)
		sorter->read_bytes = size;
	record = reserve_record(sorter, size);
	memcpy(record, &header, sizeof header);
	short_copy(record + sizeof header, key.data, key.len);
	short_copy(record + sizeof header + key.len, payload.data, payload.len);
}

bool
record_sorter_next(RecordSorter *sorter, LakeBytes *key, LakeBytes *payload)
{
	const uint8_t *record;

	if (!sorter->is_reading)
	{
		if (sorter->runs == NULL)
			sort_blocks(sorter);
		else
			begin_final_merge(sorter);
		sorter->is_reading = true;
	}
	record = sorter->runs == NULL ? next_in_memory(sorter) : next_merged(sorter);
	if (record == NULL)
		return false;
	*key = record_key(record);
	payload->data = key->data + key->len;
	payload->len = record_size(record) - sizeof(RecordHeader) - key->len;
	return true;
}

bool
record_sorter_has_spilled(const RecordSorter *sorter)
{
	return sorter->runs != NULL;
}

void
record_sorter_destroy(RecordSorter *sorter)
{
	lake_arena_destroy(sorter->arena);
}
