/*
 * Recursive hash partitioning of rows into temporary files.
 *
 * The partitions of one split share a file.  Splits are processed depth first,
 * so only one file per level of recursion exists at a time.
 */
#include "kernel/hash_spill.h"
#include "runtime/array.h"
#include "runtime/temp_file.h"

#define DEFAULT_PARTITION_BITS 5

typedef struct Split Split;

typedef struct BlockAddress
{
	uint64_t	offset;
	size_t		size;
} BlockAddress;

typedef struct Partition
{
	uint64_t	rows;
	LAKE_ARRAY(BlockAddress) blocks;
} Partition;

struct Split
{
	LakeArena  *arena;
	LakeArena  *buffers;		/* for the writer */
	PartitionWriter *writer;	/* created on first use */
	ValuePool	pool;
	Split	   *parent;			/* has the partition that was split, or NULL */
	uint64_t	depth;
	SpillCounters *counters;
	LakeTempFile *file;			/* created on first use */
	uint64_t	file_size;
	uint64_t	rows;
	int			current;		/* the partition being read; initially -1 */
	int			bits;
	Partition	partitions[];	/* 2^bits */
};

struct HashSpill
{
	LakeArena  *arena;
	const WordType *const *types;
	int			column_count;
	SpillCounters *counters;
	Split	   *writing;		/* NULL if this pass has not split */
	Split	   *reading;		/* NULL in the first pass */
	size_t		next_block;
	uint8_t    *block;
	size_t		block_allocated;
	WordColumn *columns;
};

HashSpill *
hash_spill_create(LakeArena *arena, const WordType *const *types, int column_count,
				  SpillCounters *counters)
{
	HashSpill  *spill = lake_alloc(arena, sizeof *spill);

	spill->arena = arena;
	spill->types = types;
	spill->column_count = column_count;
	spill->counters = counters;
	spill->columns = lake_alloc_array(arena, (size_t) column_count, sizeof(WordColumn));
	return spill;
}

/* ---- writing ---- */

void
hash_spill_split_into(HashSpill *spill, int bits)
{
	LakeArena  *arena;
	Split	   *split;

	if (spill->writing != NULL)
		return;
	arena = lake_arena_create(spill->arena, "spilled partitions");
	split = lake_alloc(arena, sizeof *split + (sizeof(Partition) << bits));
	split->bits = bits;
	split->arena = arena;
	split->buffers = lake_arena_create(arena, "spill buffers");
	split->parent = spill->reading;
	split->depth = spill->reading == NULL ? 1 : spill->reading->depth + 1;
	split->counters = spill->counters;
	split->current = -1;
	spill->writing = split;
}

void
hash_spill_split(HashSpill *spill)
{
	hash_spill_split_into(spill, DEFAULT_PARTITION_BITS);
}

/* A PartitionSink for a Split */
static void
write_block(void *arg, int number, LakeBytes block, uint32_t count)
{
	Split	   *split = arg;
	Partition  *partition = &split->partitions[number];

	if (partition->rows == 0)
	{
		lake_array_init(&partition->blocks, split->arena);
		split->counters->partitions++;
	}
	partition->rows += count;
	if (split->file == NULL)
		split->file = lake_temp_create(split->arena);
	lake_temp_write(split->file, split->file_size, block.data, block.len);
	lake_array_append(&partition->blocks, (BlockAddress) {split->file_size, block.len});
	split->file_size += block.len;
	split->counters->bytes += block.len;
}

void
hash_spill_write(HashSpill *spill, const WordColumn *columns, const uint64_t *hashes,
				 uint32_t count)
{
	uint8_t		partitions[VECTOR_ROWS];
	Split	   *split;

	hash_spill_split(spill);
	split = spill->writing;
	split->rows += count;
	if (split->writer == NULL)
		split->writer = partition_writer_create(split->buffers, spill->types, spill->column_count,
												split->bits, write_block, split);
	partition_choose(hashes, count, split->depth, 0, split->bits, partitions);
	partition_writer_add(split->writer, columns, partitions, count);
}

/* ---- reading ---- */

bool
hash_spill_next_pass(HashSpill *spill)
{
	if (spill->writing != NULL)
	{
		if (spill->writing->writer != NULL)
			spill->writing->pool = partition_writer_finish(spill->writing->writer,
														   spill->writing->arena);
		lake_arena_destroy(spill->writing->buffers);
		spill->reading = spill->writing;
		spill->writing = NULL;
	}
	while (spill->reading != NULL && ++spill->reading->current == 1 << spill->reading->bits)
	{
		Split	   *finished = spill->reading;

		spill->reading = finished->parent;
		if (finished->file != NULL)
			lake_temp_discard(finished->file);
		lake_arena_destroy(finished->arena);
	}
	spill->next_block = 0;
	return spill->reading != NULL;
}

static const Partition *
current_partition(const HashSpill *spill)
{
	return &spill->reading->partitions[spill->reading->current];
}

uint32_t
hash_spill_read(HashSpill *spill, const WordColumn **columns)
{
	const Partition *partition = current_partition(spill);
	BlockAddress address;
	size_t		space;

	if (spill->next_block == partition->blocks.count)
		return 0;
	address = partition->blocks.items[spill->next_block++];
	space = partition_block_space(address.size, spill->column_count);
	if (space > spill->block_allocated)
	{
		spill->block = lake_realloc(spill->arena, spill->block, 0, space);
		spill->block_allocated = space;
	}
	lake_temp_read(spill->reading->file, address.offset, spill->block, address.size);
	*columns = spill->columns;
	return partition_block_decode(spill->block, address.size, &spill->reading->pool,
								  spill->column_count, spill->columns);
}

void
hash_spill_rewind(HashSpill *spill)
{
	spill->next_block = 0;
}

uint64_t
hash_spill_rows(const HashSpill *spill)
{
	return current_partition(spill)->rows;
}

bool
hash_spill_is_skewed(const HashSpill *spill)
{
	return hash_spill_rows(spill) * 2 > spill->reading->rows;
}
