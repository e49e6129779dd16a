/*
 * A batch source through which the processes of a parallel query exchange the
 * rows of a partial plan.
 *
 * Each process writes its share of the rows to a file, and waits for the others.
 * It can then read all rows, or those of a partition that it has claimed.  A file
 * has the blocks of all partitions, followed by their directory and its length.
 *
 * A process waits only for others that are writing, never for one that might be
 * blocked on a full tuple queue.  One that arrives late finds the files complete.
 */
#include "postgres.h"

#include "access/parallel.h"
#include "nodes/pg_list.h"
#include "port/atomics.h"
#include "storage/barrier.h"
#include "storage/sharedfileset.h"
#include "utils/memutils.h"
#include "utils/wait_event.h"

#include "base/bytes.h"
#include "kernel/word_block.h"
#include "pg/util/runtime_pg.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/node/shared_source.h"

#define PHASE_WRITING	0
#define DEFAULT_PARTITION_BITS 5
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
	int64		partition;		/* or SHARED_ALL_KEYS */
} BlockEntry;

/* The file of one process */
typedef struct Share
{
	File		file;
	uint64		size;			/* while it is written */
	LakeBuffer	directory;		/* BlockEntries */
} Share;

typedef struct PartitionWriter
{
	Share	   *share;
	int			partition;
	BlockWriter *blocks;		/* created on first use */
	uint64		bytes;
} PartitionWriter;

typedef struct SharedSource
{
	ColumnSource source;
	const WordType *const *types;
	int			column_count;
	int			key_count;
	bool		copies_keys;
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

/* A BlockSink for a PartitionWriter */
static void
write_block(void *arg, LakeBytes block)
{
	PartitionWriter *writer = arg;
	BlockEntry	entry = {writer->share->size, block.len, writer->partition};

	append_bytes(writer->share, block.data, block.len);
	buffer_append(&writer->share->directory, &entry, sizeof entry);
	writer->bytes += block.len;
}

static int
column_count_of(const SharedSource *self, int selection)
{
	return selection == SHARED_ALL_KEYS ? self->key_count : self->column_count;
}

static void
write_rows(SharedSource *self, PartitionWriter *writer, const WordColumn *columns,
		   const uint32 *rows, uint32 count)
{
	if (writer->blocks == NULL)
		writer->blocks = block_writer_create(lake_arena_of(self->context), self->types,
											 column_count_of(self, writer->partition),
											 write_block, writer);
	block_writer_add(writer->blocks, columns, rows, count);
}

/* Writes a batch.  writers has one element per partition, and then that for the keys. */
static void
write_batch(SharedSource *self, PartitionWriter *writers, const WordColumn *columns, uint32 count)
{
	MemoryContext caller = MemoryContextSwitchTo(self->memory.context);
	uint64	   *hashes = palloc(count * sizeof *hashes);
	RowPartitions rows;

	word_hash_rows(self->types, columns, self->key_count, count, hashes);
	/* hash_spill.c uses other seeds. */
	word_partition_rows(hashes, count, 0, self->bits, &rows);
	for (int i = 0; i < 1 << self->bits; i++)
		write_rows(self, &writers[i], columns, rows.rows + rows.starts[i],
				   rows.starts[i + 1] - rows.starts[i]);
	if (self->copies_keys)
		write_rows(self, &writers[1 << self->bits], columns, word_all_rows(), count);
	MemoryContextSwitchTo(caller);
}

static void
write_share(SharedSource *self, BatchSource *input, SpillCounters *counters)
{
	Share	   *share = open_share(self, pg_atomic_fetch_add_u32(&self->shared->file_count, 1),
								   true);
	PartitionWriter writers[(1 << MAX_PARTITION_BITS) + 1];
	int			partitions = 1 << self->bits;
	BatchReader reader = {&self->memory};
	const WordColumn *columns;
	uint64		rows = 0;

	for (int i = 0; i <= partitions; i++)
		writers[i] = (PartitionWriter) {share, i < partitions ? i : SHARED_ALL_KEYS};
	while ((columns = batch_reader_columns(&reader, input, false, self->column_count,
										   NULL)) != NULL)
	{
		write_batch(self, writers, columns, reader.count);
		rows += reader.count;
	}
	for (int i = 0; i <= partitions; i++)
	{
		if (writers[i].blocks != NULL)
			block_writer_flush(writers[i].blocks);
		counters->partitions += i < partitions && writers[i].bytes > 0;
	}
	pg_atomic_fetch_add_u64(&self->shared->rows, rows);
	pg_atomic_fetch_add_u64(&self->shared->bytes, share->size - writers[partitions].bytes);
	append_bytes(share, share->directory.data, share->directory.len);
	append_bytes(share, &share->directory.len, sizeof share->directory.len);
	counters->bytes += share->size;
	close_shares(self);
}

static void
read_directory(Share *share)
{
	uint64		end = FileSize(share->file) - sizeof share->directory.len;
	size_t		length;

	read_bytes(share, end, &length, sizeof length);
	buffer_reserve(&share->directory, length);
	read_bytes(share, end - length, share->directory.data, length);
	share->directory.len = length;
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
	*partition = pg_atomic_fetch_add_u32(&((SharedSource *) source)->shared->next_partition, 1);
	return *partition < 1 << ((SharedSource *) source)->bits;
}

void
shared_source_select(BatchSource *source, int selection)
{
	SharedSource *self = (SharedSource *) source;

	column_source_clear(source);
	self->selection = selection;
	self->next_share = self->next_entry = 0;
}

/* Returns the next selected block, palloc'd, or NULL at the end. */
static uint8 *
read_block(SharedSource *self)
{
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
			block = MemoryContextAllocHuge(CurrentMemoryContext, entry->size);
			read_bytes(share, entry->offset, block, entry->size);
			return block;
		}
	}
	return NULL;
}

static uint32
load_rows(ColumnSource *source, uint32 limit, bool may_stop)
{
	SharedSource *self = (SharedSource *) source;
	MemoryContext caller = batch_memory_begin(&self->memory);
	int			column_count = column_count_of(self, self->selection);
	WordColumn *columns = palloc(sizeof *columns * column_count);
	uint8	   *block = read_block(self);

	MemoryContextSwitchTo(caller);
	source->columns = columns;
	return block == NULL ? 0 : block_decode(block, column_count, columns);
}

BatchSource *
shared_source_create(const WordType *const *types, int column_count, int key_count,
					 bool copies_keys)
{
	SharedSource *self = palloc0(sizeof *self);

	column_source_init(&self->source, load_rows);
	self->types = types;
	self->column_count = column_count;
	self->key_count = key_count;
	self->copies_keys = copies_keys;
	self->bits = DEFAULT_PARTITION_BITS;
	self->context = AllocSetContextCreate(CurrentMemoryContext, "lake shared rows",
										  ALLOCSET_DEFAULT_SIZES);
	batch_memory_init(&self->memory);
	return &self->source.source;
}

void
shared_source_set_partitions(BatchSource *source, int bits)
{
	((SharedSource *) source)->bits = bits;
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
