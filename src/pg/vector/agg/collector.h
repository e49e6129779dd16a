/*
 * Aggregates that need all values of a group at once, or in some order.
 */
#ifndef LAKE_COLLECTOR_H
#define LAKE_COLLECTOR_H

#include "kernel/record_array.h"
#include "pg/vector/node/vector_node.h"

/* The rows of one such aggregate, or of several percentiles of the same values */
typedef struct Collector Collector;

/*
 * Returns a palloc'd collector without outputs, for the arguments of aggref.  Its state
 * is at offset *state_size in each group's, and *state_size is advanced.
 */
extern Collector *collector_create(const Aggref *aggref, Size *state_size, SpillCounters *spilled);

/* Can aggref be a further output, provided that it has the same arguments and filter? */
extern bool collector_can_share(const Collector *self, const Aggref *aggref);

/* Makes the collector compute aggref, and returns the output's index.  Advances *state_size. */
extern int	collector_add_output(Collector *self, const Aggref *aggref, Size *state_size);

/*
 * Begins to collect the rows of a table of groups.  Everything is allocated under context,
 * and takes about "memory" bytes.  sharers is the number of collectors in the node.
 */
extern void collector_begin(Collector *self, const RecordArray *groups, MemoryContext context,
							Size memory, int sharers);

/* Adds count rows of the arguments to the groups with the given numbers. */
extern void collector_add(Collector *self, const uint32 *ids, const WordColumn *args, uint32 count);

/* Computes the results of all groups. */
extern void collector_finish(Collector *self);

/* Returns an output for the groups first + rows[i], like BatchSource.fetch. */
extern WordColumn collector_fetch(Collector *self, int index, uint32 first, const uint32 *rows,
								  uint32 count, BatchAttempt *attempt);

#endif							/* LAKE_COLLECTOR_H */
