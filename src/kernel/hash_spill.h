/*
 * Recursive hash partitioning of rows into temporary files.
 *
 * The caller processes its input in passes.  The first pass reads the real
 * input, and each later one reads a partition.  Any pass can split: the rows
 * that it writes form new partitions, which are read next.  Two spills that
 * split in the same passes produce corresponding partitions in the same order.
 */
#ifndef LAKE_HASH_SPILL_H
#define LAKE_HASH_SPILL_H

#include "kernel/partition_writer.h"

typedef struct HashSpill HashSpill;

/* Totals for EXPLAIN ANALYZE, which several spills can share */
typedef struct SpillCounters
{
	uint64_t	partitions;		/* not counting empty ones */
	uint64_t	bytes;			/* written to files */
} SpillCounters;

/*
 * Creates a spill in arena for rows of column_count columns.  types and counters
 * are borrowed.  The files are deleted when they have been read, or with arena.
 */
extern HashSpill *hash_spill_create(LakeArena *arena, const WordType *const *types,
									int column_count, SpillCounters *counters);

/* Splits the current pass, if it is not split yet. */
extern void hash_spill_split(HashSpill *spill);

/*
 * Like hash_spill_split(), with 2^bits partitions instead of 32.  bits is from 1 to
 * MAX_PARTITION_BITS.
 */
extern void hash_spill_split_into(HashSpill *spill, int bits);

/*
 * Splits the current pass, and writes count rows of the columns to the partitions
 * that their hashes select.  Throws if the file cannot be written.
 */
extern void hash_spill_write(HashSpill *spill, const WordColumn *columns,
							 const uint64_t *hashes, uint32_t count);

/* Starts the next pass, whose partition may be empty.  Returns false at the end. */
extern bool hash_spill_next_pass(HashSpill *spill);

/*
 * Reads the next rows of the current partition, and returns their number, or 0
 * at its end.  *columns is valid until the next read or pass.
 */
extern uint32_t hash_spill_read(HashSpill *spill, const WordColumn **columns);

/* Reads the current partition again from its start. */
extern void hash_spill_rewind(HashSpill *spill);

/* Returns the number of rows in the current partition. */
extern uint64_t hash_spill_rows(const HashSpill *spill);

/*
 * Does the current partition have most of the rows that were split?  If so,
 * they probably have the same key, and splitting them again would not help.
 */
extern bool hash_spill_is_skewed(const HashSpill *spill);

#endif							/* LAKE_HASH_SPILL_H */
