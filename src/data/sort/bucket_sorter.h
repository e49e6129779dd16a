/*
 * Grouping records by the high bits of their hash, in a temporary file.
 */
#ifndef LAKE_BUCKET_SORTER_H
#define LAKE_BUCKET_SORTER_H

#include <string.h>

#include "runtime/temp_file.h"

/*
 * A record is a 32-bit word, the length of a row, and the row.  A length of
 * LONG_ROW or more is stored as that byte and 32 further bits.
 */
#define LONG_ROW UINT8_MAX
#define SHORT_HEADER (sizeof(uint32_t) + 1)
#define LONG_HEADER (SHORT_HEADER + sizeof(uint32_t))

typedef struct Record
{
	uint32_t	word;			/* for the sorter, the hash */
	const uint8_t *row;
	size_t		size;			/* including the header */
} Record;

/* At least the header must be present. */
static inline Record
parse_record(const uint8_t *start)
{
	Record		record = {.row = start + SHORT_HEADER};
	uint32_t	length = start[sizeof(uint32_t)];

	memcpy(&record.word, start, sizeof record.word);
	if (length == LONG_ROW)
	{
		memcpy(&length, record.row, sizeof length);
		record.row = start + LONG_HEADER;
	}
	record.size = (size_t) (record.row - start) + length;
	return record;
}

/* Returns the bucket of a hash, if there are 2^bits buckets. */
static inline size_t
hash_bucket(uint32_t hash, int bits)
{
	return (size_t) ((uint64_t) hash >> (32 - bits));
}

typedef struct BucketSorter BucketSorter;

/*
 * Creates a sorter in a child of arena.  It uses about "memory" bytes, but needs at
 * least a megabyte and room for the largest records.
 */
extern BucketSorter *bucket_sorter_create(LakeArena *arena, size_t memory);

/* Adds a copy of some whole records. */
extern void bucket_sorter_add(BucketSorter *sorter, LakeBytes records);

/*
 * Writes all records to an empty file, and destroy the sorter.  The records of a
 * bucket stay in their order.  Returns, in arena, the offset of each of the 2^*bits
 * buckets and of the end.  *peak_memory is set to the bytes that were needed.
 */
extern uint64_t *bucket_sorter_finish(BucketSorter *sorter, LakeArena *arena, LakeTempFile *file,
									  int *bits, size_t *peak_memory);

#endif							/* LAKE_BUCKET_SORTER_H */
