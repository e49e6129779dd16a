/*
 * A copy of a table's rows that can be searched repeatedly by key.
 *
 * Each row is stored as a record: the 32-bit hash of its keys, its length, and
 * its packed values.  If there are keys, a 32-bit row number precedes the values.
 * The high bits of the hash select a bucket.
 *
 * If all records fit in memory, each hash is finally replaced by a link to the
 * next record of its bucket.  Otherwise the records are sorted by bucket into a
 * temporary file, and a directory gives the offset of each bucket, so that a
 * search needs one read.  A search in several buckets merges them by row number.
 *
 * Without keys, every search returns all rows.  As many as fit in memory are
 * then kept as vectors, which need no unpacking.
 */
#include <math.h>
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/sort.h"
#include "data/sort/bucket_sorter.h"
#include "data/sort/packed_row.h"
#include "data/sort/row_cache.h"
#include "runtime/array.h"
#include "runtime/interrupts.h"
#include "runtime/temp_file.h"
#include "types/value.h"

#define MAX_ROW_BYTES ((size_t) 1000 << 20)

/* Links are 32-bit offsets plus one, so that zero can end a chain. */
#define MAX_MEMORY ((size_t) 3 << 30)
#define IO_BYTES ((size_t) 64 << 10)
#define MERGE_IO_BYTES ((size_t) 2 << 10)
#define MAX_MERGE_BUFFER ((size_t) 1 << 20)
#define SEGMENT_ROWS 1024
#define PREFETCH_DISTANCE 16

/* A search for more combinations of key values returns all rows. */
#define MAX_HASHES 65536

/* Results start small and grow, because the caller may need only one row. */
#define FIRST_RESULT_ROWS 64
#define MAX_RESULT_BYTES ((size_t) 1 << 20)

/* A search's position in one bucket */
typedef struct BucketCursor
{
	uint64_t	next;			/* link or file offset of a record */
	uint64_t	end;			/* of the bucket in the file */
	uint32_t	number;			/* of that record's row */
} BucketCursor;

struct RowCache
{
	LakeArena  *arena;
	const LakeSchema *schema;
	size_t		memory;
	int			key_count;
	int		   *keys;			/* positions in the schema */
	RowCacheCounters counters;

	RowBuffer  *resident;		/* the first rows, if there are no keys */
	bool		resident_is_full;
	/* Records in memory, or a buffer for writing or reading the file. */
	LakeBuffer	records;
	LAKE_ARRAY(size_t) segments;	/* offset of every SEGMENT_ROWS-th record */
	BucketSorter *sorter;		/* receives the records with keys instead */
	LakeTempFile *file;			/* NULL if everything is in memory */
	uint64_t	file_size;

	int			bucket_bits;
	uint32_t   *heads;			/* link to each bucket's first record */
	uint64_t   *directory;		/* offset of each bucket, and of the end */

	/* State of the current search. */
	bool		finds_all;
	bool		wants_resident;
	LakeBuffer	hashes;			/* to search for, sorted */
	LAKE_ARRAY(BucketCursor) cursors;	/* a heap, with the lowest number first */
	bool		has_returned;	/* the record at the first cursor? */
	size_t		position;		/* of the next record in "records" */
	uint64_t	read_from;		/* the part of the file that is left to read */
	uint64_t	read_to;
	RowBuffer  *result;
	uint32_t	result_rows;
};

/* ---- hashing ---- */

static inline uint32_t
mix(uint32_t hash, uint64_t word)
{
	word = (word ^ (word >> 32) ^ ((uint64_t) hash << 20)) * UINT64_C(0x9e3779b97f4a7c15);
	return (uint32_t) (word >> 32);
}

/* All NaNs are equal, and so are the two zeros. */
static inline uint64_t
float_word(double value)
{
	uint64_t	word;

	if (value == 0 || isnan(value))
		return value != 0;
	memcpy(&word, &value, sizeof word);
	return word;
}

static inline uint64_t
bytes_word(LakeBytes value)
{
	lake_check_long_value(value.len);
	return hash_xxh64(value.data, value.len, 0);
}

static uint64_t
value_word(const LakeType *type, const LakeValue *value)
{
	switch (value_form(type))
	{
		case VALUE_FLOAT:
			return float_word(value->d);
		case VALUE_DECIMAL:
			return (uint64_t) value->decimal;
		case VALUE_BYTES:
			return bytes_word(value->bytes);
		default:
			return (uint64_t) value->i;
	}
}

#define HASH_ROWS(type, word) \
	for (uint32_t i = 0; i < batch->selected_count; i++) \
	{ \
		uint32_t	row = batch->selection[i]; \
		\
		if (!vector_is_null(&column, row)) \
			hashes[i] = mix(hashes[i], (uint64_t) word(((const type *) values) \
						[column.dict != NULL ? column.codes[row] : row])); \
	}

/* Adds a key to the hashes of the selected rows, like value_word() would. */
static void
hash_column(LakeVector column, const LakeBatch *batch, uint32_t *hashes)
{
	const void *values = column.dict != NULL ? column.dict->values : column.values;

	switch (column.layout)
	{
		case VECTOR_BOOL:
			HASH_ROWS(uint8_t, (int64_t));
			break;
		case VECTOR_I32:
			HASH_ROWS(int32_t, (int64_t));
			break;
		case VECTOR_I64:
			HASH_ROWS(int64_t, (int64_t));
			break;
		case VECTOR_I128:
			HASH_ROWS(LakeInt128, (int64_t));
			break;
		case VECTOR_F32:
			HASH_ROWS(float, float_word);
			break;
		case VECTOR_F64:
			HASH_ROWS(double, float_word);
			break;
		case VECTOR_BYTES:
			HASH_ROWS(LakeBytes, bytes_word);
			break;
		default:
			lake_throw(LAKE_ERROR_INTERNAL, "cannot hash a nested value");
	}
}

static inline size_t
bucket_of(const RowCache *cache, uint32_t hash)
{
	return hash_bucket(hash, cache->bucket_bits);
}

/* Returns the leaf with the given operator that every matching row satisfies. */
static const Predicate *
find_condition(const Predicate *predicate, PredicateOp op, int32_t field_id)
{
	if (predicate == NULL)
		return NULL;
	for (int i = 0; predicate->op == PREDICATE_AND && i < predicate->child_count; i++)
	{
		if (find_condition(predicate->children[i], op, field_id) != NULL)
			return predicate->children[i];
	}
	return predicate->op == op && predicate->field_id == field_id ? predicate : NULL;
}

/* ---- records ---- */

static inline void
append_record(RowCache *cache, uint32_t hash, uint32_t number, const LakeVector *const *columns,
			  uint32_t row)
{
	LakeBuffer *out = &cache->records;
	size_t		start = out->len;
	size_t		length;

	if (out->capacity - start < SHORT_HEADER)
		buffer_reserve(out, SHORT_HEADER);
	memcpy(out->data + start, &hash, sizeof hash);
	out->len += SHORT_HEADER;
	if (cache->key_count > 0)
		buffer_append(out, &number, sizeof number);
	row_pack(out, columns, cache->schema->field_count, row);
	length = out->len - start - SHORT_HEADER;
	out->data[start + sizeof hash] = length < LONG_ROW ? (uint8_t) length : LONG_ROW;
	if (length < LONG_ROW)
		return;
	if (length > MAX_ROW_BYTES)
		lake_throw(LAKE_ERROR_LIMIT, "row of %zu bytes is too large to cache", length);
	buffer_reserve(out, sizeof(uint32_t));
	memmove(out->data + start + LONG_HEADER, out->data + start + SHORT_HEADER, length);
	memcpy(out->data + start + SHORT_HEADER, &(uint32_t) {(uint32_t) length}, sizeof(uint32_t));
	out->len += sizeof(uint32_t);
}

static void
note_memory(RowCache *cache, size_t bytes)
{
	if (cache->counters.memory_bytes < bytes)
		cache->counters.memory_bytes = bytes;
}

static void
append_to_file(RowCache *cache)
{
	const LakeBuffer *buffer = &cache->records;

	for (size_t done = 0; done < buffer->len; done += IO_BYTES)
	{
		size_t		left = buffer->len - done;

		lake_check_interrupts();
		lake_temp_write(cache->file, cache->file_size + done, buffer->data + done,
						left < IO_BYTES ? left : IO_BYTES);
	}
}

static void
spill(RowCache *cache)
{
	note_memory(cache, cache->records.len + row_buffer_size(cache->resident));
	if (cache->file == NULL)
	{
		cache->file = lake_temp_create(cache->arena);
		if (cache->key_count > 0)
			cache->sorter = bucket_sorter_create(cache->arena, cache->memory);
	}
	if (cache->sorter != NULL)
		bucket_sorter_add(cache->sorter, (LakeBytes) {cache->records.data, cache->records.len});
	else
		append_to_file(cache);
	cache->file_size += cache->records.len;
	cache->records.len = 0;
	cache->counters.disk_bytes = cache->file_size;
	if (cache->records.capacity > 2 * IO_BYTES)
	{
		lake_free(cache->arena, cache->records.data);
		buffer_init(&cache->records, cache->arena);
	}
}

/* Reads ahead until "size" bytes are buffered, or the range is exhausted. */
static void
read_ahead(RowCache *cache, size_t size)
{
	LakeBuffer *buffer = &cache->records;
	size_t		kept = buffer->len - cache->position;
	uint64_t	left = cache->read_to - cache->read_from;
	size_t		least = cache->cursors.count > 1 ? MERGE_IO_BYTES : IO_BYTES;

	if (kept >= size || left == 0)
		return;
	size = size - kept > least ? size - kept : least;
	if (size > left)
		size = (size_t) left;
	if (kept > 0)
		memmove(buffer->data, buffer->data + cache->position, kept);
	cache->position = 0;
	buffer->len = kept;
	buffer_reserve(buffer, size);
	lake_check_interrupts();
	lake_temp_read(cache->file, cache->read_from, buffer->data + kept, size);
	buffer->len += size;
	cache->read_from += size;
}

/* Prepares to read a range of the file, or else all records in memory. */
static void
begin_reading(RowCache *cache, uint64_t from, uint64_t to)
{
	cache->position = 0;
	cache->read_from = from;
	cache->read_to = to;
	if (cache->file != NULL)
		cache->records.len = 0;
}

static bool
read_record(RowCache *cache, Record *record)
{
	read_ahead(cache, LONG_HEADER);
	if (cache->position == cache->records.len)
		return false;
	read_ahead(cache, parse_record(cache->records.data + cache->position).size);
	*record = parse_record(cache->records.data + cache->position);
	cache->position += record->size;
	return true;
}

/* ---- building ---- */

RowCache *
row_cache_create(LakeArena *arena, const LakeSchema *schema,
				 const Predicate *example, size_t memory)
{
	RowCache   *cache = lake_alloc(arena, sizeof *cache);

	lake_arena_exempt(arena, memory);
	cache->arena = arena;
	cache->schema = schema;
	cache->memory = memory < MAX_MEMORY ? memory : MAX_MEMORY;
	cache->keys = lake_alloc_array(arena, (size_t) schema->field_count + 1, sizeof(int));
	for (int i = 0; i < schema->field_count; i++)
	{
		if (find_condition(example, PREDICATE_EQ, schema->fields[i].id) != NULL)
			cache->keys[cache->key_count++] = i;
	}
	for (int i = 0; cache->key_count == 0 && i < schema->field_count; i++)
	{
		if (find_condition(example, PREDICATE_IN, schema->fields[i].id) != NULL)
			cache->keys[cache->key_count++] = i;
	}
	cache->resident = row_buffer_create(arena, schema);
	cache->resident_is_full = cache->key_count > 0;
	cache->result = row_buffer_create(arena, schema);
	buffer_init(&cache->records, arena);
	lake_array_init(&cache->segments, arena);
	buffer_init(&cache->hashes, arena);
	lake_array_init(&cache->cursors, arena);
	return cache;
}

/* Keeps rows as vectors while they fit, and returns their number. */
static uint32_t
add_resident(RowCache *cache, const LakeVector *const *columns, const LakeBatch *batch)
{
	uint32_t	done = 0;

	while (done < batch->selected_count && !cache->resident_is_full)
	{
		VectorBuilder *builders = row_buffer_columns(cache->resident);

		for (int i = 0; i < cache->schema->field_count; i++)
			vector_append_copy(&builders[i], columns[i], batch->selection[done]);
		row_buffer_end_row(cache->resident);
		if (done++ % 8 == 0)
			cache->resident_is_full = row_buffer_size(cache->resident) >= cache->memory;
	}
	return done;
}

void
row_cache_add(RowCache *cache, const LakeVector *const *columns, const LakeBatch *batch)
{
	uint32_t	hashes[BATCH_MAX_ROWS];
	uint32_t	first = add_resident(cache, columns, batch);
	uint64_t	rows = cache->counters.rows;

	/* The buckets will take up to one link for each row. */
	uint64_t	links = (rows + batch->selected_count) * sizeof(uint32_t);
	size_t		limit = cache->file != NULL || cache->key_count == 0 ? IO_BYTES :
		links < cache->memory ? cache->memory - links : 0;

	if (cache->key_count > 0 && rows + batch->selected_count > UINT32_MAX)
		lake_throw(LAKE_ERROR_LIMIT, "too many rows to cache");
	memset(hashes, 0, batch->selected_count * sizeof *hashes);
	for (int i = 0; i < cache->key_count; i++)
		hash_column(*columns[cache->keys[i]], batch, hashes);
	for (uint32_t i = first; i < batch->selected_count; i++)
	{
		if ((rows + i) % SEGMENT_ROWS == 0 && cache->file == NULL)
			lake_array_append(&cache->segments, cache->records.len);
		append_record(cache, hashes[i], (uint32_t) (rows + i), columns, batch->selection[i]);
		if (cache->records.len > limit)
		{
			spill(cache);
			limit = IO_BYTES;
		}
	}
	cache->counters.rows += batch->selected_count;
}

/* Chooses the smallest power of two that gives at least "count" buckets. */
static size_t
set_buckets(RowCache *cache, uint64_t count)
{
	while (((uint64_t) 1 << cache->bucket_bits) < count)
		cache->bucket_bits++;
	return (size_t) 1 << cache->bucket_bits;
}

/* Links the records in [from, to) into their buckets, the last one first. */
static void
link_segment(RowCache *cache, size_t from, size_t to)
{
	uint8_t    *data = cache->records.data;
	uint32_t	offsets[SEGMENT_ROWS];
	uint32_t   *heads[SEGMENT_ROWS];
	int			count = 0;

	for (; from < to; count++)
	{
		Record		record = parse_record(data + from);

		offsets[count] = (uint32_t) from;
		heads[count] = &cache->heads[bucket_of(cache, record.word)];
		from += record.size;
	}
	while (count-- > 0)
	{
		if (count >= PREFETCH_DISTANCE)
			__builtin_prefetch(heads[count - PREFETCH_DISTANCE], 1);
		memcpy(data + offsets[count], heads[count], sizeof(uint32_t));
		*heads[count] = offsets[count] + 1;
	}
}

static void
index_memory(RowCache *cache)
{
	const size_t *segments = cache->segments.items;
	size_t		buckets = set_buckets(cache, cache->counters.rows / 3);
	size_t		end = cache->records.len;

	buffer_trim(&cache->records);
	cache->heads = lake_alloc_array(cache->arena, buckets, sizeof *cache->heads);
	note_memory(cache, end + buckets * sizeof *cache->heads);
	for (size_t i = cache->segments.count; i-- > 0; end = segments[i])
	{
		lake_check_interrupts();
		link_segment(cache, segments[i], end);
	}
}

static void
index_file(RowCache *cache)
{
	size_t		memory;

	cache->directory = bucket_sorter_finish(cache->sorter, cache->arena, cache->file,
											&cache->bucket_bits, &memory);
	cache->sorter = NULL;
	note_memory(cache, memory);
}

void
row_cache_finish(RowCache *cache)
{
	note_memory(cache, row_buffer_size(cache->resident));
	if (cache->file != NULL)
		spill(cache);
	if (cache->key_count > 0 && cache->file != NULL)
		index_file(cache);
	else if (cache->key_count > 0)
		index_memory(cache);
}

/* ---- searching ---- */

static inline uint32_t *
search_hashes(const RowCache *cache)
{
	return (uint32_t *) (void *) cache->hashes.data;
}

static int
compare_hashes(const void *a, const void *b)
{
	uint32_t	left = *(const uint32_t *) a;
	uint32_t	right = *(const uint32_t *) b;

	return (left > right) - (left < right);
}

/*
 * Hashes each combination of the values that the predicate allows for the keys.
 * Returns false if it allows too many.
 */
static bool
hash_predicate(RowCache *cache, const Predicate *predicate)
{
	size_t		count = 1;

	buffer_append(&cache->hashes, &(uint32_t) {0}, sizeof(uint32_t));
	for (int i = 0; i < cache->key_count; i++)
	{
		int32_t		id = cache->schema->fields[cache->keys[i]].id;
		const Predicate *leaf = find_condition(predicate, PREDICATE_EQ, id);
		uint32_t   *hashes;

		if (leaf == NULL)
			leaf = find_condition(predicate, PREDICATE_IN, id);
		if (leaf == NULL || count * (size_t) leaf->value_count > MAX_HASHES)
			return false;
		buffer_reserve(&cache->hashes, count * (size_t) leaf->value_count * sizeof *hashes);
		hashes = search_hashes(cache);
		for (size_t value = (size_t) leaf->value_count; value-- > 0;)
		{
			uint64_t	word = value_word(leaf->type, &leaf->values[value]);

			for (size_t j = 0; j < count; j++)
				hashes[value * count + j] = mix(hashes[j], word);
		}
		count *= (size_t) leaf->value_count;
		cache->hashes.len = count * sizeof *hashes;
	}
	lake_sort(cache->hashes.data, count, sizeof(uint32_t), compare_hashes);
	return cache->key_count > 0;
}

/* Are the records read in the order of their storage, rather than by bucket? */
static bool
is_sequential(const RowCache *cache)
{
	return cache->key_count == 0 || (cache->finds_all && cache->file == NULL);
}

static bool
is_wanted(const RowCache *cache, uint32_t hash)
{
	const uint32_t *hashes = search_hashes(cache);
	size_t		count = cache->hashes.len / sizeof *hashes;
	size_t		position = LOWER_BOUND(size_t, i, count, hashes[i] < hash);

	return cache->finds_all || (position < count && hashes[position] == hash);
}

/* Returns the record at a cursor, which is valid until the next call. */
static inline Record
record_at(RowCache *cache, const BucketCursor *cursor)
{
	uint64_t	buffered_from = cache->read_from - cache->records.len;
	Record		record = {0};

	if (cache->file == NULL)
		return parse_record(cache->records.data + cursor->next - 1);
	if (cursor->next >= buffered_from && cursor->next < cache->read_from)
		cache->position = (size_t) (cursor->next - buffered_from);
	else
		begin_reading(cache, cursor->next, cursor->end);
	(void) read_record(cache, &record);
	return record;
}

static inline void
skip_record(const RowCache *cache, BucketCursor *cursor, Record record)
{
	cursor->next = cache->file == NULL ? record.word : cursor->next + record.size;
}

/* Advances a cursor to a record that may match.  Returns false at the end of its bucket. */
static bool
seek_match(RowCache *cache, BucketCursor *cursor)
{
	while (cursor->next != cursor->end)
	{
		Record		record = record_at(cache, cursor);

		/* In memory, a link has replaced the hash. */
		if (cache->file == NULL || is_wanted(cache, record.word))
		{
			memcpy(&cursor->number, record.row, sizeof cursor->number);
			return true;
		}
		skip_record(cache, cursor, record);
	}
	return false;
}

/* Restores the order of the heap below a cursor. */
static void
sift_down(RowCache *cache, size_t at)
{
	BucketCursor *heap = cache->cursors.items;
	BucketCursor moved = heap[at];

	for (size_t child = 2 * at + 1; child < cache->cursors.count; child = 2 * at + 1)
	{
		if (child + 1 < cache->cursors.count && heap[child + 1].number < heap[child].number)
			child++;
		if (moved.number <= heap[child].number)
			break;
		heap[at] = heap[child];
		at = child;
	}
	heap[at] = moved;
}

static void
add_cursor(RowCache *cache, size_t bucket)
{
	BucketCursor cursor = {0};

	cursor.next = cache->file == NULL ? cache->heads[bucket] : cache->directory[bucket];
	cursor.end = cache->file == NULL ? 0 : cache->directory[bucket + 1];
	lake_array_append(&cache->cursors, cursor);
}

/*
 * Reads the buckets of all cursors into the buffer if they fit, and makes it stand for the file.
 * Otherwise a merge needs a read whenever it changes buckets.
 */
static void
buffer_buckets(RowCache *cache)
{
	LakeBuffer *buffer = &cache->records;
	uint64_t	total = 0;

	for (size_t i = 0; i < cache->cursors.count; i++)
		total += cache->cursors.items[i].end - cache->cursors.items[i].next;
	if (total > MAX_MERGE_BUFFER)
		return;
	buffer_reserve(buffer, (size_t) total);
	for (size_t i = 0; i < cache->cursors.count; i++)
	{
		BucketCursor *cursor = &cache->cursors.items[i];
		size_t		size = (size_t) (cursor->end - cursor->next);

		lake_check_interrupts();
		if (size > 0)
			lake_temp_read(cache->file, cursor->next, buffer->data + buffer->len, size);
		cursor->next = buffer->len;
		cursor->end = buffer->len += size;
	}
	cache->read_from = cache->read_to = total;
}

/* Makes a heap of cursors for the buckets that the search needs. */
static void
begin_merge(RowCache *cache)
{
	const uint32_t *hashes = search_hashes(cache);
	size_t		kept = 0;

	for (size_t i = 0; cache->finds_all && i < (size_t) 1 << cache->bucket_bits; i++)
		add_cursor(cache, i);
	for (size_t i = 0; !cache->finds_all && i < cache->hashes.len / sizeof *hashes; i++)
	{
		if (i == 0 || bucket_of(cache, hashes[i]) != bucket_of(cache, hashes[i - 1]))
			add_cursor(cache, bucket_of(cache, hashes[i]));
	}
	if (cache->file != NULL && cache->cursors.count > 1)
		buffer_buckets(cache);
	for (size_t i = 0; i < cache->cursors.count; i++)
	{
		if (seek_match(cache, &cache->cursors.items[i]))
			cache->cursors.items[kept++] = cache->cursors.items[i];
	}
	cache->cursors.count = kept;
	for (size_t i = kept / 2; i-- > 0;)
		sift_down(cache, i);
}

void
row_cache_search(RowCache *cache, const Predicate *predicate)
{
	cache->hashes.len = 0;
	cache->cursors.count = 0;
	cache->has_returned = false;
	cache->result_rows = FIRST_RESULT_ROWS;
	cache->finds_all = (predicate == NULL || predicate->op != PREDICATE_FALSE) &&
		!hash_predicate(cache, predicate);
	cache->wants_resident = cache->finds_all && row_buffer_count(cache->resident) > 0;
	begin_reading(cache, 0, cache->finds_all ? cache->file_size : 0);
	if (!is_sequential(cache))
		begin_merge(cache);
}

static bool
next_record(RowCache *cache, Record *record)
{
	BucketCursor *first = cache->cursors.items;

	if (is_sequential(cache))
		return cache->finds_all && read_record(cache, record);
	if (cache->has_returned)
	{
		if (!seek_match(cache, first))
			*first = first[--cache->cursors.count];
		sift_down(cache, 0);
	}
	cache->has_returned = cache->cursors.count > 0;
	if (!cache->has_returned)
		return false;
	*record = record_at(cache, first);
	skip_record(cache, first, *record);
	return true;
}

RowBuffer *
row_cache_next(RowCache *cache)
{
	uint32_t	rows = 0;
	size_t		bytes = 0;
	Record		record;

	if (cache->wants_resident)
	{
		cache->wants_resident = false;
		return cache->resident;
	}
	row_buffer_reuse(cache->result);
	for (; rows < cache->result_rows && bytes < MAX_RESULT_BYTES &&
		 next_record(cache, &record); rows++)
	{
		row_unpack(cache->result, record.row + (cache->key_count > 0 ? sizeof(uint32_t) : 0));
		bytes += record.size;
	}
	cache->counters.values_unpacked += (uint64_t) rows * (uint64_t) cache->schema->field_count;
	if (cache->result_rows < BATCH_MAX_ROWS)
		cache->result_rows *= 4;
	return rows > 0 ? cache->result : NULL;
}

bool
row_cache_is_key(const RowCache *cache, int field)
{
	for (int i = 0; i < cache->key_count; i++)
	{
		if (cache->keys[i] == field)
			return true;
	}
	return false;
}

const RowCacheCounters *
row_cache_counters(const RowCache *cache)
{
	return &cache->counters;
}
