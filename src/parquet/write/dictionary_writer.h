/*
 * Dictionary encoder that maps the values of a Parquet column chunk to codes.
 */
#ifndef LAKE_DICTIONARY_WRITER_H
#define LAKE_DICTIONARY_WRITER_H

#include "base/bytes.h"
#include "parquet/format/parquet.h"
#include "parquet/write/value_writer.h"

typedef struct DictWriter
{
	LakeArena  *arena;
	ValueKind	kind;
	uint32_t	width;			/* bytes per entry, except for KIND_BYTES */
	size_t		limit;			/* maximum size of values, in bytes */
	uint64_t   *slots;			/* hash << 32 | (code + 1), or 0 if free */
	int			slot_bits;
	uint32_t	count;			/* number of distinct values */
	LakeBuffer	values;			/* buffered values, in code order */
	LakeBuffer	starts;			/* KIND_BYTES: uint32_t offsets into values */
} DictWriter;

/* Initializes a dictionary in arena, to hold at most limit bytes of values. */
extern void dict_init(DictWriter *dict, LakeArena *arena,
					  const ParquetField *field, size_t limit);

/*
 * Stores the codes of count gathered values in codes[], copying new values into
 * the dictionary. Returns false if the dictionary is full or has too many hash
 * collisions. In that case this call's additions are removed, but the hash
 * table is left stale, so dict_add must not be called again.
 */
extern bool dict_add(DictWriter *dict, const void *values, uint32_t count,
					 uint32_t *codes);

/* Appends the values of count codes, in buffered form. */
extern void dict_look_up(const DictWriter *dict, const uint32_t *codes,
						 size_t count, LakeBuffer *out);

/*
 * Returns the number of bytes that dict_look_up would append. Counting may stop
 * early once the result exceeds limit.
 */
extern size_t dict_measure(const DictWriter *dict, const uint32_t *codes,
						   size_t count, size_t limit);

/* Frees the hash table. Codes can still be looked up, but not added. */
extern void dict_close(DictWriter *dict);

#endif							/* LAKE_DICTIONARY_WRITER_H */
