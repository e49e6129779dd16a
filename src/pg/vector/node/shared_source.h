/*
 * A batch source through which the processes of a parallel query exchange the
 * rows of a partial plan.
 */
#ifndef LAKE_SHARED_SOURCE_H
#define LAKE_SHARED_SOURCE_H

#include "nodes/bitmapset.h"
#include "storage/dsm.h"

#include "kernel/hash_spill.h"
#include "pg/vector/expr/batch_source.h"

/* What shared_source_select() accepts, apart from the number of a partition */
#define SHARED_ALL_ROWS (-1)
#define SHARED_ALL_KEYS (-2)	/* only the key columns */

/*
 * Returns a palloc'd source with 2^bits partitions, for rows of column_count columns, of
 * which the first key_count determine the partition.  types is borrowed.  SHARED_ALL_KEYS
 * is available only if copies_keys is set.
 */
extern BatchSource *shared_source_create(const WordType *const *types, int column_count,
										 int key_count, int bits, bool copies_keys);

/*
 * Makes a new source write each row once for each key, to partitions that belong to that key
 * alone.  kept has the columns that are needed for each key, and is borrowed.  The others
 * become NULL.
 */
extern void shared_source_separate_keys(BatchSource *source, Bitmapset *const *kept);

/* Returns the key to which a partition belongs, if the keys are separate. */
extern int	shared_source_key_of(const BatchSource *source, int partition);

/* Is the source attached to shared memory?  If not, there are no workers. */
extern bool shared_source_is_attached(const BatchSource *source);

/*
 * Writes this process's rows of input, and waits for those of the others.  Returns
 * the total number of rows, and sets *bytes to their size.  What this process has
 * written is added to counters.
 */
extern uint64 shared_source_fill(BatchSource *source, BatchSource *input, uint64 *bytes,
								 SpillCounters *counters);

/* Starts to read some of the rows of a filled source. */
extern void shared_source_select(BatchSource *source, int selection);

/* Assigns a partition to this process.  Returns false if none is left. */
extern bool shared_source_claim(BatchSource *source, int *partition);

/* Returns the number of bytes of shared memory that a source needs. */
extern Size shared_source_size(void);

/* Initializes the shared memory at address, in the leader. */
extern void shared_source_initialize(BatchSource *source, dsm_segment *segment, void *address);

/* Resets the shared memory for a rescan, in the leader. */
extern void shared_source_reinitialize(BatchSource *source);

/* Attaches a worker to the shared memory at address. */
extern void shared_source_attach(BatchSource *source, void *address);

/* Closes the source's files and forgets the shared memory. */
extern void shared_source_detach(BatchSource *source);

#endif							/* LAKE_SHARED_SOURCE_H */
