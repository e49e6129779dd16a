/*
 * A batch source through which the processes of a parallel query exchange the
 * rows of a partial plan.
 *
 * Each process writes its share of the rows to a file, and waits for the others.
 * It can then read all rows, or those of a partition that it has claimed.  A file
 * has the blocks of all partitions and their pools, followed by a directory and its length.
 *
 * A process waits only for others that are writing, never for one that might be
 * blocked on a full tuple queue.  One that arrives late finds the files complete.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "nodes/pg_list.h"
#include "port/atomics.h"
#include "port/pg_bitutils.h"
#include "storage/barrier.h"
#include "storage/sharedfileset.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

#include "base/bytes.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/node/shared_source.h"

#define PHASE_WRITING	0
#define POOL_ENTRY		(-3)
#define MAX_IO_BYTES	((Size) 16 << 20)

typedef struct SharedRows
{
	dsm_handle	segment;
	Barrier		barrier;
	pg_atomic_uint32 file_count;
	pg_atomic_uint32 next_partition;
	pg_atomic_uint64 rows;
	pg_atomic_uint64 bytes;
	SharedFileSet files;
} SharedRows;

typedef struct BlockEntry
{
	uint64		offset;
	uint64		size;
	int64		partition;		/* or SHARED_ALL_KEYS, or POOL_ENTRY */
} BlockEntry;

/* The file of one process */
typedef struct Share
{
	File		file;
	uint64		size;			/* while it is written */
	LakeBuffer	directory;		/* BlockEntries */
	ValuePool	pools[2];		/* for the rows, and for the copied keys */
} Share;

typedef struct SharedSource
{
	ColumnSource source;
	const WordType *const *types;
	int			column_count;
	int			key_count;
	bool		copies_keys;
	Bitmapset  *const *kept;	/* by key, if they are separate; else NULL */
	int			bits;			/* there are 2^bits partitions */
	SharedRows *shared;			/* NULL if no workers can be used */
	BatchMemory memory;

	MemoryContext context;		/* for the following */
	List	   *shares;			/* the open files */
	int			selection;
	int			next_share;
	Size		next_entry;
} SharedSource;

/* ---- files ---- */

/* Creates or opens the file with this number, and appends it to self->shares. */
static Share *
open_share(SharedSource *self, uint32 number, bool is_new)
{
	MemoryContext caller = MemoryContextSwitchTo(self->context);
	Share	   *share = palloc0(sizeof *share);
	char	   *name = psprintf("%u", number);

	share->file = is_new ? FileSetCreate(&self->shared->files.fs, name) :
		FileSetOpen(&self->shared->files.fs, name, O_RDONLY);
	if (share->file <= 0)
		ereport(ERROR,
				errcode_for_file_access(),
				errmsg("could not open temporary file: %m"));
	buffer_init(&share->directory, lake_arena_of(self->context));
	self->shares = lappend(self->shares, share);
	MemoryContextSwitchTo(caller);
	return share;
}

static void
close_shares(SharedSource *self)
{
	while (self->shares != NIL)
	{
		File		file = ((Share *) llast(self->shares))->file;

		self->shares = list_delete_last(self->shares);
		FileClose(file);
	}
	MemoryContextReset(self->context);
}

static void
append_bytes(Share *share, const void *data, Size size)
{
	for (Size done = 0; done < size; done += MAX_IO_BYTES)
	{
		Size		length = Min(size - done, MAX_IO_BYTES);

		if (FileWrite(share->file, unconstify(char *, (const char *) data) + done, length,
					  share->size + done, WAIT_EVENT_BUFFILE_WRITE) != (ssize_t) length)
			ereport(ERROR,
					errcode_for_file_access(),
					errmsg("could not write to temporary file: %m"));
	}
	share->size += size;
}

static void
read_bytes(const Share *share, uint64 offset, void *data, Size size)
{
	for (Size done = 0; done < size; done += MAX_IO_BYTES)
	{
		Size		length = Min(size - done, MAX_IO_BYTES);

		/* A short read does not set errno. */
		errno = EIO;
		if (FileRead(share->file, (char *) data + done, length, offset + done,
					 WAIT_EVENT_BUFFILE_READ) != (ssize_t) length)
			ereport(ERROR,
					errcode_for_file_access(),
					errmsg("could not read from temporary file: %m"));
	}
}

/* ---- writing ---- */

/* A PartitionSink for a Share */
static void
write_block(void *arg, int partition, LakeBytes block, uint32 count)
{
	Share	   *share = arg;
	BlockEntry	entry = {share->size, block.len, partition};

	append_bytes(share, block.data, block.len);
	buffer_append(&share->directory, &entry, sizeof entry);
}

static void
write_keys(void *arg, int partition, LakeBytes block, uint32 count)
{
	write_block(arg, SHARED_ALL_KEYS, block, count);
}

/* Returns the base-2 logarithm of the number of partitions of each separate key. */
static int
bits_per_key(const SharedSource *self)
{
	return self->bits - pg_ceil_log2_32(self->key_count);
}

/* Writes a batch.  The second writer is for the copied keys. */
static void
write_batch(SharedSource *self, PartitionWriter **writers, const WordColumn *columns, uint32 count)
{
	static const uint8 only_partition[VECTOR_ROWS];
	MemoryContext caller = MemoryContextSwitchTo(self->memory.context);
	uint64	   *hashes = palloc(count * sizeof *hashes);
	WordColumn *kept = palloc(self->column_count * sizeof *kept);
	uint8		partitions[VECTOR_ROWS];

	/* hash_spill.c uses other seeds. */
	if (self->kept == NULL)
	{
		word_hash_rows(self->types, columns, self->key_count, count, hashes);
		partition_choose(hashes, count, 0, 0, self->bits, partitions);
		partition_writer_add(writers[0], columns, partitions, count);
	}
	for (int key = 0; self->kept != NULL && key < self->key_count; key++)
	{
		for (int i = 0; i < self->column_count; i++)
			kept[i] = bms_is_member(i, self->kept[key]) ? columns[i] : word_null_column();
		word_hash_rows(self->types + key, columns + key, 1, count, hashes);
		partition_choose(hashes, count, 0, key << bits_per_key(self), bits_per_key(self),
						 partitions);
		partition_writer_add(writers[0], kept, partitions, count);
	}
	if (self->copies_keys)
		partition_writer_add(writers[1], columns, only_partition, count);
	MemoryContextSwitchTo(caller);
}

static void
write_share(SharedSource *self, BatchSource *input, SpillCounters *counters)
{
	Share	   *share = open_share(self, pg_atomic_fetch_add_u32(&self->shared->file_count, 1),
								   true);
	LakeArena  *arena = lake_arena_of(self->context);
	PartitionWriter *writers[] = {
		partition_writer_create(arena, self->types, self->column_count, self->bits,
								write_block, share),
		partition_writer_create(arena, self->types, self->key_count, 0, write_keys, share)
	};
	BatchReader reader = {&self->memory};
	const WordColumn *columns;
	uint64		rows = 0;

	while ((columns = batch_reader_columns(&reader, input, false, self->column_count,
										   NULL)) != NULL)
	{
		write_batch(self, writers, columns, reader.count);
		rows += reader.count;
	}
	for (int i = 0; i < lengthof(writers); i++)
		share->pools[i] = partition_writer_finish(writers[i], arena);
	for (int i = 0; i < lengthof(writers); i++)
		write_block(share, POOL_ENTRY, share->pools[i].bytes, 0);
	pg_atomic_fetch_add_u64(&self->shared->rows, rows);
	pg_atomic_fetch_add_u64(&self->shared->bytes, partition_writer_size(writers[0]));
	append_bytes(share, share->directory.data, share->directory.len);
	append_bytes(share, &share->directory.len, sizeof share->directory.len);
	counters->partitions += Min(rows, 1 << self->bits);
	counters->bytes += share->size;
	close_shares(self);
}

/* Reads the directory, and the pools, which are its last entries. */
static void
read_directory(Share *share)
{
	uint64		end = FileSize(share->file) - sizeof share->directory.len;
	size_t		length;

	read_bytes(share, end, &length, sizeof length);
	buffer_reserve(&share->directory, length);
	read_bytes(share, end - length, share->directory.data, length);
	share->directory.len = length;
	for (int i = lengthof(share->pools); i-- > 0;)
	{
		const BlockEntry *entry;
		uint8	   *bytes;

		share->directory.len -= sizeof *entry;
		entry = (const BlockEntry *) (share->directory.data + share->directory.len);
		bytes = MemoryContextAlloc(GetMemoryChunkContext(share), entry->size);
		read_bytes(share, entry->offset, bytes, entry->size);
		share->pools[i] = (ValuePool) {{bytes, entry->size}, word_new_generation()};
	}
}

uint64
shared_source_fill(BatchSource *source, BatchSource *input, uint64 *bytes, SpillCounters *counters)
{
	SharedSource *self = (SharedSource *) source;
	SharedRows *shared = self->shared;

	close_shares(self);
	if (BarrierAttach(&shared->barrier) == PHASE_WRITING)
	{
		write_share(self, input, counters);
		BarrierArriveAndWait(&shared->barrier, WAIT_EVENT_HASH_BUILD_HASH_INNER);
	}
	BarrierDetach(&shared->barrier);
	for (uint32 i = 0; i < pg_atomic_read_u32(&shared->file_count); i++)
		read_directory(open_share(self, i, false));
	*bytes = pg_atomic_read_u64(&shared->bytes);
	return pg_atomic_read_u64(&shared->rows);
}

/* ---- reading ---- */

bool
shared_source_claim(BatchSource *source, int *partition)
{
	SharedSource *self = (SharedSource *) source;

	*partition = pg_atomic_fetch_add_u32(&self->shared->next_partition, 1);
	return *partition <
		(self->kept == NULL ? 1 << self->bits : self->key_count << bits_per_key(self));
}

int
shared_source_key_of(const BatchSource *source, int partition)
{
	return partition >> bits_per_key((const SharedSource *) source);
}

void
shared_source_select(BatchSource *source, int selection)
{
	SharedSource *self = (SharedSource *) source;

	column_source_clear(source);
	self->selection = selection;
	self->next_share = self->next_entry = 0;
}

/* Decodes the next selected block, palloc'd, and returns its number of rows, or 0 at the end. */
static uint32
read_block(SharedSource *self, WordColumn *columns)
{
	bool		reads_keys = self->selection == SHARED_ALL_KEYS;
	int			column_count = reads_keys ? self->key_count : self->column_count;

	for (; self->next_share < list_length(self->shares); self->next_share++, self->next_entry = 0)
	{
		const Share *share = list_nth(self->shares, self->next_share);

		while (self->next_entry < share->directory.len / sizeof(BlockEntry))
		{
			const BlockEntry *entry =
				(const BlockEntry *) share->directory.data + self->next_entry++;
			uint8	   *block;

			if (self->selection == SHARED_ALL_ROWS ? entry->partition < 0 :
				entry->partition != self->selection)
				continue;
			block = MemoryContextAllocHuge(CurrentMemoryContext,
										   partition_block_space(entry->size, column_count));
			read_bytes(share, entry->offset, block, entry->size);
			return partition_block_decode(block, entry->size, &share->pools[reads_keys],
										  column_count, columns);
		}
	}
	return 0;
}

static uint32
load_rows(ColumnSource *source, uint32 limit, bool may_stop)
{
	SharedSource *self = (SharedSource *) source;
	MemoryContext caller = batch_memory_begin(&self->memory);
	WordColumn *columns = palloc(sizeof *columns * self->column_count);
	uint32		count = read_block(self, columns);

	MemoryContextSwitchTo(caller);
	source->columns = columns;
	return count;
}

BatchSource *
shared_source_create(const WordType *const *types, int column_count, int key_count, int bits,
					 bool copies_keys)
{
	SharedSource *self = palloc0(sizeof *self);

	column_source_init(&self->source, load_rows);
	self->types = types;
	self->column_count = column_count;
	self->key_count = key_count;
	self->copies_keys = copies_keys;
	self->bits = bits;
	self->context = AllocSetContextCreate(CurrentMemoryContext, "lake shared rows",
										  ALLOCSET_DEFAULT_SIZES);
	batch_memory_init(&self->memory);
	return &self->source.source;
}

void
shared_source_separate_keys(BatchSource *source, Bitmapset *const *kept)
{
	((SharedSource *) source)->kept = kept;
}

/* ---- shared memory ---- */

Size
shared_source_size(void)
{
	return MAXALIGN(sizeof(SharedRows));
}

bool
shared_source_is_attached(const BatchSource *source)
{
	return ((const SharedSource *) source)->shared != NULL;
}

static void
reset_shared(SharedRows *shared)
{
	BarrierInit(&shared->barrier, 0);
	pg_atomic_init_u32(&shared->file_count, 0);
	pg_atomic_init_u32(&shared->next_partition, 0);
	pg_atomic_init_u64(&shared->rows, 0);
	pg_atomic_init_u64(&shared->bytes, 0);
}

void
shared_source_initialize(BatchSource *source, dsm_segment *segment, void *address)
{
	SharedRows *shared = address;

	/* Without a segment there are no workers. */
	if (segment == NULL)
		return;
	shared->segment = dsm_segment_handle(segment);
	reset_shared(shared);
	SharedFileSetInit(&shared->files, segment);
	((SharedSource *) source)->shared = shared;
}

void
shared_source_reinitialize(BatchSource *source)
{
	SharedSource *self = (SharedSource *) source;

	if (self->shared == NULL)
		return;
	close_shares(self);
	SharedFileSetDeleteAll(&self->shared->files);
	reset_shared(self->shared);
}

void
shared_source_attach(BatchSource *source, void *address)
{
	SharedRows *shared = address;

	SharedFileSetAttach(&shared->files, dsm_find_mapping(shared->segment));
	((SharedSource *) source)->shared = shared;
}

void
shared_source_detach(BatchSource *source)
{
	close_shares((SharedSource *) source);
	((SharedSource *) source)->shared = NULL;
}
