/*
 * Grouping records by the high bits of their hash, in a temporary file.
 *
 * Records are divided into partitions as they arrive.  Each partition is then
 * sorted in memory by counting, which needs no comparisons.  Only a partition that
 * is too large for that goes through an external merge sort.
 */
#include "base/bytes.h"
#include "data/sort/bucket_sorter.h"
#include "data/sort/record_sorter.h"

#define MIN_MEMORY			((size_t) 1 << 20)
#define MAX_BLOCK_BYTES		((size_t) 32 << 10)
#define PARTITION_BITS		8
#define PARTITION_COUNT		(1 << PARTITION_BITS)
#define BUCKET_BYTES		1024
#define IO_BYTES			((size_t) 64 << 10)

/* Some whole records in the sorter's file */
typedef struct Extent
{
	uint64_t	offset;
	size_t		size;
} Extent;

typedef struct Partition
{
	uint8_t    *block;			/* records that are not written yet */
	size_t		used;
	uint64_t	size;			/* of its extents */
	LakeBuffer	extents;
} Partition;

struct BucketSorter
{
	LakeArena  *arena;
	size_t		memory;
	size_t		block_bytes;
	uint8_t    *blocks;			/* of all partitions */
	LakeTempFile *file;
	uint64_t	file_size;
	Partition	partitions[PARTITION_COUNT];

	/* For sorting */
	LakeTempFile *output;
	int			bits;
	uint64_t   *offsets;
	uint8_t    *workspace;
	size_t		workspace_size;
	size_t		peak_memory;
};

static void
write_bytes(LakeTempFile *file, uint64_t offset, const uint8_t *data, size_t size)
{
	for (size_t done = 0; done < size; done += IO_BYTES)
	{
		lake_check_interrupts();
		lake_temp_write(file, offset + done, data + done,
						size - done < IO_BYTES ? size - done : IO_BYTES);
	}
}

static void
note_memory(BucketSorter *sorter)
{
	size_t		size = lake_arena_size(sorter->arena);

	sorter->peak_memory = size > sorter->peak_memory ? size : sorter->peak_memory;
}

/* ---- partitioning ---- */

BucketSorter *
bucket_sorter_create(LakeArena *parent, size_t memory)
{
	LakeArena  *arena = lake_arena_create(parent, "lake bucket sorter");
	BucketSorter *sorter = lake_alloc(arena, sizeof *sorter);
	size_t		share;

	lake_arena_exempt(arena, memory);
	sorter->arena = arena;
	sorter->memory = memory > MIN_MEMORY ? memory : MIN_MEMORY;
	share = sorter->memory / 2 / PARTITION_COUNT;
	sorter->block_bytes = share < MAX_BLOCK_BYTES ? share : MAX_BLOCK_BYTES;
	sorter->blocks = lake_alloc_raw(arena, PARTITION_COUNT * sorter->block_bytes);
	sorter->file = lake_temp_create(arena);
	for (size_t i = 0; i < PARTITION_COUNT; i++)
	{
		sorter->partitions[i].block = sorter->blocks + i * sorter->block_bytes;
		buffer_init(&sorter->partitions[i].extents, arena);
	}
	return sorter;
}

static void
write_extent(BucketSorter *sorter, Partition *partition, const uint8_t *data, size_t size)
{
	if (size == 0)
		return;
	write_bytes(sorter->file, sorter->file_size, data, size);
	buffer_append(&partition->extents, &(Extent) {sorter->file_size, size}, sizeof(Extent));
	sorter->file_size += size;
	partition->size += size;
}

static void
flush_block(BucketSorter *sorter, Partition *partition)
{
	write_extent(sorter, partition, partition->block, partition->used);
	partition->used = 0;
}

void
bucket_sorter_add(BucketSorter *sorter, LakeBytes records)
{
	for (size_t at = 0; at < records.len;)
	{
		Record		record = parse_record(records.data + at);
		Partition  *partition = &sorter->partitions[hash_bucket(record.word, PARTITION_BITS)];

		if (partition->used + record.size > sorter->block_bytes)
			flush_block(sorter, partition);
		if (record.size > sorter->block_bytes)
			write_extent(sorter, partition, records.data + at, record.size);
		else
		{
			memcpy(partition->block + partition->used, records.data + at, record.size);
			partition->used += record.size;
		}
		at += record.size;
	}
}

/* ---- sorting ---- */

/* Reads an extent, and adds the size of each record to the offset after its bucket. */
static void
read_extent(BucketSorter *sorter, const Extent *extent, uint8_t *data)
{
	lake_check_interrupts();
	lake_temp_read(sorter->file, extent->offset, data, extent->size);
	for (size_t at = 0; at < extent->size;)
	{
		Record		record = parse_record(data + at);

		sorter->offsets[hash_bucket(record.word, sorter->bits) + 1] += record.size;
		at += record.size;
	}
}

/* Makes the workspace large enough.  Reusing it avoids page faults. */
static uint8_t *
reserve_workspace(BucketSorter *sorter, size_t size)
{
	if (size > sorter->workspace_size)
	{
		lake_free(sorter->arena, sorter->workspace);
		sorter->workspace = lake_alloc_raw(sorter->arena, size);
		sorter->workspace_size = size;
	}
	return sorter->workspace;
}

/* Turns the sizes of the buckets from "first" on into offsets. */
static void
sum_sizes(BucketSorter *sorter, size_t first)
{
	for (size_t i = 0; i < (size_t) 1 << (sorter->bits - PARTITION_BITS); i++)
		sorter->offsets[first + i + 1] += sorter->offsets[first + i];
}

/* "first" is the partition's first bucket. */
static void
sort_in_memory(BucketSorter *sorter, const Partition *partition, size_t first)
{
	const Extent *extents = (const void *) partition->extents.data;
	size_t		size = (size_t) partition->size;
	uint8_t    *input = reserve_workspace(sorter, 2 * size + 1);
	uint8_t    *output = input + size;
	size_t		buckets = (size_t) 1 << (sorter->bits - PARTITION_BITS);
	size_t	   *positions = lake_alloc_raw(sorter->arena, buckets * sizeof *positions);

	for (size_t at = 0; at < size; at += extents++->size)
		read_extent(sorter, extents, input + at);
	sum_sizes(sorter, first);
	for (size_t i = 0; i < buckets; i++)
		positions[i] = (size_t) (sorter->offsets[first + i] - sorter->offsets[first]);
	for (size_t at = 0, count = 0; at < size; count++)
	{
		Record		record = parse_record(input + at);
		size_t	   *position = &positions[hash_bucket(record.word, sorter->bits) - first];

		if (count % 65536 == 0)
			lake_check_interrupts();
		memcpy(output + *position, input + at, record.size);
		*position += record.size;
		at += record.size;
	}
	write_bytes(sorter->output, sorter->offsets[first], output, size);
	note_memory(sorter);
	lake_free(sorter->arena, positions);
}

static void
sort_externally(BucketSorter *sorter, const Partition *partition, size_t first)
{
	const Extent *extents = (const void *) partition->extents.data;
	RecordSorter *merger = record_sorter_create(sorter->arena, sorter->memory);
	uint64_t	offset = sorter->offsets[first];
	LakeBuffer	buffer;
	LakeBytes	key;
	LakeBytes	payload;

	lake_free(sorter->arena, sorter->workspace);
	sorter->workspace = NULL;
	sorter->workspace_size = 0;
	buffer_init(&buffer, sorter->arena);
	for (size_t i = 0; i < partition->extents.len / sizeof *extents; i++)
	{
		buffer_reserve(&buffer, extents[i].size);
		read_extent(sorter, &extents[i], buffer.data);
		for (size_t at = 0; at < extents[i].size; at += payload.len)
		{
			Record		record = parse_record(buffer.data + at);
			uint32_t	big_endian = __builtin_bswap32(record.word);

			payload = (LakeBytes) {buffer.data + at, record.size};
			record_sorter_add(merger,
							  (LakeBytes) {(const uint8_t *) &big_endian, sizeof big_endian},
							  payload);
		}
	}
	sum_sizes(sorter, first);
	note_memory(sorter);
	while (record_sorter_next(merger, &key, &payload))
	{
		buffer_append(&buffer, payload.data, payload.len);
		if (buffer.len < IO_BYTES)
			continue;
		write_bytes(sorter->output, offset, buffer.data, buffer.len);
		offset += buffer.len;
		buffer.len = 0;
	}
	write_bytes(sorter->output, offset, buffer.data, buffer.len);
	record_sorter_destroy(merger);
	lake_free(sorter->arena, buffer.data);
}

/* Chooses the number of buckets, whose offsets can take a quarter of the memory. */
static int
choose_bits(const BucketSorter *sorter)
{
	uint64_t	wanted = sorter->file_size / BUCKET_BYTES;
	uint64_t	allowed = sorter->memory / 8 / sizeof *sorter->offsets;
	int			bits = PARTITION_BITS;

	while ((UINT64_C(1) << bits) < wanted && (UINT64_C(1) << bits) < allowed)
		bits++;
	return bits;
}

uint64_t *
bucket_sorter_finish(BucketSorter *sorter, LakeArena *arena, LakeTempFile *file, int *bits,
					 size_t *peak_memory)
{
	uint64_t   *offsets;
	size_t		count;

	for (size_t i = 0; i < PARTITION_COUNT; i++)
		flush_block(sorter, &sorter->partitions[i]);
	lake_free(sorter->arena, sorter->blocks);
	*bits = sorter->bits = choose_bits(sorter);
	count = ((size_t) 1 << *bits) + 1;
	offsets = sorter->offsets = lake_alloc_array(arena, count, sizeof *offsets);
	sorter->memory -= count * sizeof *offsets;
	sorter->output = file;
	for (size_t i = 0; i < PARTITION_COUNT; i++)
	{
		const Partition *partition = &sorter->partitions[i];

		if (partition->size <= sorter->memory / 2)
			sort_in_memory(sorter, partition, i << (*bits - PARTITION_BITS));
		else
			sort_externally(sorter, partition, i << (*bits - PARTITION_BITS));
	}
	*peak_memory = sorter->peak_memory + count * sizeof *offsets;
	lake_temp_discard(sorter->file);
	lake_arena_destroy(sorter->arena);
	return offsets;
}
