/*
 * Reading and probing split-block bloom filters.
 *
 * A probe needs one 32-byte block, but a filter can occupy megabytes.  Small
 * filters are read together with their header.  Larger ones are read one
 * block at a time for the first few probes, then loaded in full.  If the
 * footer is cached, small filters stay in memory with it.
 *
 * Parquet format: BloomFilter.md; parquet.thrift, BloomFilterHeader.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "io/file.h"
#include "parquet/encoding/encoding.h"
#include "parquet/format/file_metadata.h"
#include "parquet/format/thrift.h"
#include "parquet/read/bloom.h"
#include "parquet/read/footer.h"

#define BLOCK_WORDS			8
#define BLOCK_BYTES			(BLOCK_WORDS * sizeof(uint32_t))
/* Size of the first read, enough for the header and a small filter */
#define FIRST_BYTES			((size_t) 4096)
#define MIN_HEADER_BYTES	15
/* Up to this size, fetching a whole filter is cheaper than another request. */
#define SMALL_FILTER_BYTES	((int64_t) 257 << 10)
/* How much of one file's filters is kept with its footer */
#define MAX_KEPT_BYTES		((int64_t) 256 << 10)

struct ParquetBloom
{
	const ParquetFile *file;
	LakeArena  *arena;
	ParquetExtent bits;			/* bitset; size is a multiple of BLOCK_BYTES */
	LakeBytes	loaded;			/* entire bitset, or empty if not loaded */
	int			single_blocks;	/* blocks read individually so far */
};

/* Shared by a cached ParquetFile and its attached copies */
typedef struct BloomKeeper
{
	LakeCache  *cache;
	const ParquetFile *value;	/* in the cache */
	LakeArena  *arena;			/* of that entry */
	int64_t		bytes;			/* kept so far */
} BloomKeeper;

/* ---- keeping filters in memory ---- */

void
parquet_bloom_keep(ParquetFile *file, LakeArena *entry, LakeCache *cache)
{
	file->keeper = lake_alloc(entry, sizeof *file->keeper);
	*file->keeper = (BloomKeeper) {cache, file, entry, 0};
}

/* Loads a filter and stores it in its chunk, if the footer is cached and has room for it. */
static void
keep_filter(ParquetBloom *bloom, ParquetChunk *chunk)
{
	BloomKeeper *keeper = bloom->file->keeper;
	bool		is_in_tail = bloom->file->tail.len > 0 &&
		(uint64_t) chunk->bloom.offset >= bloom->file->tail_offset;

	if (keeper == NULL || keeper->bytes + bloom->bits.size > MAX_KEPT_BYTES)
		return;
	if (bloom->loaded.len == 0)
		parquet_file_bytes(bloom->file, bloom->arena, &bloom->bits, PARQUET_MAX_BLOOM_BYTES,
						   &bloom->loaded);
	chunk->kept_bloom = is_in_tail ? bloom->loaded : bytes_copy(keeper->arena, bloom->loaded);
	keeper->bytes += bloom->bits.size;
	cache_measure(keeper->cache, keeper->value);
}

/* ---- the header ---- */

/*
 * Reads one of the header's unions and returns true if it holds member 1, the
 * only one that each of them defines.
 */
static bool
is_known_union(ByteCursor *cursor, const ThriftField *field)
{
	ThriftField member = {0};
	bool		is_known = false;

	if (field->type != THRIFT_STRUCT)
		return false;
	while (thrift_next(cursor, &member))
	{
		is_known = member.id == 1 && member.type == THRIFT_STRUCT;
		thrift_skip(cursor, &member);
	}
	return is_known;
}

/*
 * Parses the header and get the sizes of the bitset and header, both in bytes.
 * Returns false if the filter is invalid or unsupported.
 */
static bool
read_header(LakeBytes bytes, int64_t *bit_size, size_t *header_size)
{
	ThriftField field = {0};
	ByteCursor	cursor;
	int			known = 0;

	if (!thrift_is_struct(bytes))
		return false;
	cursor_init(&cursor, bytes.data, bytes.len, "Parquet bloom filter");
	*bit_size = 0;
	while (thrift_next(&cursor, &field))
	{
		if (field.id == 1 && field.type >= THRIFT_I16 &&
			field.type <= THRIFT_I64)
			*bit_size = thrift_i64(&cursor, &field);
		else if (field.id >= 2 && field.id <= 4)
		{
			/* algorithm BLOCK, hash XXHASH, compression UNCOMPRESSED */
			if (!is_known_union(&cursor, &field))
				return false;
			known |= 1 << field.id;
		}
		else
			thrift_skip(&cursor, &field);
	}
	*header_size = (size_t) (cursor.pos - bytes.data);
	return known == (1 << 2 | 1 << 3 | 1 << 4) && *bit_size > 0 &&
		*bit_size % (int64_t) BLOCK_BYTES == 0 &&
		(uint64_t) *bit_size <= PARQUET_MAX_BLOOM_BYTES;
}

/* Fetches up to FIRST_BYTES of a filter; false if its location is invalid. */
static bool
read_first_bytes(const ParquetFile *file, LakeArena *arena,
				 const ParquetExtent *place, LakeBytes *bytes)
{
	ParquetExtent first = {place->offset, (int64_t) FIRST_BYTES};
	int64_t		left;

	if (place->offset <= 0 || place->size < 0)
		return false;
	left = (int64_t) file->data_end - place->offset;
	if (left < MIN_HEADER_BYTES)
		return false;
	if (place->size > 0 && place->size < left)
		left = place->size;
	if (left < first.size)
		first.size = left;
	return parquet_file_bytes(file, arena, &first, FIRST_BYTES, bytes);
}

ParquetBloom *
parquet_bloom_read(const ParquetFile *file, LakeArena *arena, int row_group,
				   const ParquetField *field)
{
	ParquetChunk *chunk;
	ParquetBloom *bloom;
	LakeBytes	first;
	size_t		header_size;

	if (field->shape != PARQUET_PRIMITIVE)
		return NULL;
	chunk = &file->row_groups[row_group].chunks[field->leaf];
	if (chunk->unsupported != PARQUET_UNSUPPORTED_NONE || chunk->bloom.offset <= 0)
		return NULL;
	bloom = lake_alloc(arena, sizeof *bloom);
	bloom->file = file;
	bloom->arena = arena;
	bloom->loaded = chunk->kept_bloom;
	bloom->bits.size = (int64_t) bloom->loaded.len;
	if (bloom->loaded.len > 0)
		return bloom;
	if (!read_first_bytes(file, arena, &chunk->bloom, &first) ||
		!read_header(first, &bloom->bits.size, &header_size))
		return NULL;
	bloom->bits.offset = chunk->bloom.offset + (int64_t) header_size;
	/* The footer's optional length covers both header and bitset. */
	if ((uint64_t) bloom->bits.size >
		file->data_end - (uint64_t) bloom->bits.offset ||
		(chunk->bloom.size > 0 &&
		 bloom->bits.size != chunk->bloom.size - (int64_t) header_size))
		return NULL;
	if ((size_t) bloom->bits.size <= first.len - header_size)
		bloom->loaded = encoding_bytes(first.data + header_size,
									   (size_t) bloom->bits.size);
	keep_filter(bloom, chunk);
	return bloom;
}

/* ---- probing ---- */

/* Returns the number of the block that a hash belongs to, in a bitset of size bytes. */
static uint64_t
block_of(uint64_t hash, int64_t size)
{
	return (hash >> 32) * ((uint64_t) size / BLOCK_BYTES) >> 32;
}

/* Copies one block of the bitset into words, fetching it if necessary. */
static void
read_block(ParquetBloom *bloom, uint64_t block, uint32_t *words)
{
	ParquetExtent place = bloom->bits;
	size_t		start = (size_t) block * BLOCK_BYTES;

	if (bloom->loaded.len == 0 && bloom->single_blocks == PARQUET_BLOOM_SINGLE_PROBES)
		parquet_file_bytes(bloom->file, bloom->arena, &place,
						   PARQUET_MAX_BLOOM_BYTES, &bloom->loaded);
	if (bloom->loaded.len > 0)
	{
		memcpy(words, bloom->loaded.data + start, BLOCK_BYTES);
		return;
	}
	bloom->single_blocks++;
	lake_file_read(bloom->file->file, (uint64_t) place.offset + start,
				   BLOCK_BYTES, words);
}

bool
parquet_bloom_may_contain(ParquetBloom *bloom, LakeBytes value)
{
	static const uint32_t salts[BLOCK_WORDS] = {
		0x47b6137b, 0x44974d91, 0x8824ad5b, 0xa2b7289d,
		0x705495c7, 0x2df1424b, 0x9efc4947, 0x5c6bfb31
	};
	uint64_t	hash = hash_xxh64(value.data, value.len, 0);
	uint32_t	words[BLOCK_WORDS];

	read_block(bloom, block_of(hash, bloom->bits.size), words);
	for (int i = 0; i < BLOCK_WORDS; i++)
	{
		uint32_t	bit = (uint32_t) hash * salts[i] >> 27;

		if ((words[i] >> bit & 1) == 0)
			return false;
	}
	return true;
}

/* ---- prefetching ---- */

bool
parquet_bloom_exists(const ParquetFile *file, int row_group, const ParquetField *field)
{
	return field->shape == PARQUET_PRIMITIVE &&
		file->row_groups[row_group].chunks[field->leaf].bloom.offset > 0;
}

static void
add_range(const ParquetFile *file, int64_t offset, int64_t size, LakeBuffer *ranges)
{
	ReadRange	range = {.file = file->file, .offset = (uint64_t) offset, .len = (size_t) size};

	if (file->tail.len == 0 || range.offset < file->tail_offset)
		buffer_append(ranges, &range, sizeof range);
}

void
parquet_bloom_ranges(const ParquetFile *file, int row_group, const ParquetField *field,
					 const LakeBytes *values, int count, LakeBuffer *ranges)
{
	const ParquetChunk *chunk = &file->row_groups[row_group].chunks[field->leaf];
	ParquetExtent place = chunk->bloom;
	int64_t		header_size;

	if (chunk->kept_bloom.len > 0 || (uint64_t) place.offset > file->data_end ||
		(uint64_t) place.size > PARQUET_MAX_BLOOM_BYTES)
		return;
	if (place.size > 0 && (place.size <= SMALL_FILTER_BYTES || count > PARQUET_BLOOM_SINGLE_PROBES))
	{
		add_range(file, place.offset, place.size, ranges);
		return;
	}
	add_range(file, place.offset, (int64_t) FIRST_BYTES, ranges);

	/* Headers are shorter than a block.  A wrong guess only wastes a request. */
	header_size = place.size % (int64_t) BLOCK_BYTES;
	for (int i = 0; place.size > 0 && i < count; i++)
	{
		uint64_t	block = block_of(hash_xxh64(values[i].data, values[i].len, 0), place.size);

		add_range(file, place.offset + header_size + (int64_t) (block * BLOCK_BYTES),
				  (int64_t) BLOCK_BYTES, ranges);
	}
}
