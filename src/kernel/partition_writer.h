/*
 * Divides rows into partitions by their hashes, and serializes each partition in blocks.
 */
#ifndef LAKE_PARTITION_WRITER_H
#define LAKE_PARTITION_WRITER_H

#include "kernel/word.h"

#define MAX_PARTITION_BITS 7

typedef struct PartitionWriter PartitionWriter;

/* Receives a block of count rows, which is valid only during the call. */
typedef void (*PartitionSink) (void *arg, int partition, LakeBytes block, uint32_t count);

/* The values that the blocks of one writer share.  The bytes must be 8-byte aligned. */
typedef struct ValuePool
{
	LakeBytes	bytes;
	uint64_t	generation;		/* from word_new_generation() */
} ValuePool;

/*
 * Creates a writer in arena for 2^bits partitions, each of which buffers about 32 kB of words
 * and as much of values.  types has column_count elements, and is borrowed.
 */
extern PartitionWriter *partition_writer_create(LakeArena *arena, const WordType *const *types,
												int column_count, int bits,
												PartitionSink sink, void *arg);

/*
 * Stores the partitions of count hashes, from "first" to first + 2^bits - 1, in result.  They
 * are independent of those for other seeds, and of the slots of a hash table.  bits is positive.
 */
extern void partition_choose(const uint64_t *hashes, uint32_t count, uint64_t seed, int first,
							 int bits, uint8_t *result);

/* Appends count rows to their partitions, in order, and passes full blocks to the sink. */
extern void partition_writer_add(PartitionWriter *writer, const WordColumn *columns,
								 const uint8_t *partitions, uint32_t count);

/* Passes the remaining rows to the sink.  Returns the pool, whose bytes are copied to arena. */
extern ValuePool partition_writer_finish(PartitionWriter *writer, LakeArena *arena);

/* Returns the bytes that the rows of all blocks so far take as words and values. */
extern uint64_t partition_writer_size(const PartitionWriter *writer);

/* Returns the bytes needed to decode a block of this size. */
extern size_t partition_block_space(size_t size, int column_count);

/*
 * Decodes a block at the start of such a space, which must be 8-byte aligned, and returns its
 * number of rows.  The column_count elements of columns will point into the space and the pool.
 */
extern uint32_t partition_block_decode(uint8_t *block, size_t size, const ValuePool *pool,
									   int column_count, WordColumn *columns);

#endif							/* LAKE_PARTITION_WRITER_H */
