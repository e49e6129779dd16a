/*
 * Assigns rows to groups within a memory limit.
 *
 * Once the table is full, it accepts no new groups.  The caller spills the rows
 * of absent groups and processes them in a later pass, so that all rows of a
 * group are handled in the same pass and in their original order.
 */
#ifndef LAKE_GROUP_TABLE_H
#define LAKE_GROUP_TABLE_H

#include "kernel/key_table.h"
#include "kernel/word_cache.h"

typedef struct GroupTable
{
	KeyTable	keys;			/* one record per group */
	size_t		limit;			/* in bytes */
	bool		is_full;
	WordCache  *cache;			/* NULL if the keys are cheap to hash */
	LakeArena  *batch;			/* of the current lookup */
	uint64_t   *hashes;			/* of its runs, in their high halves */
	const uint32_t *runs;		/* the run of each of its rows */
	int			batches_to_skip;	/* before looking for runs again */
} GroupTable;

/*
 * Creates a table in arena.  A group keeps the columns after the key from its
 * first row.  The other arguments are as for key_table_init().
 */
extern GroupTable *group_table_create(LakeArena *arena, const WordType *const *types,
									  int column_count, int key_count, size_t state_size,
									  size_t limit);

/*
 * Returns the group number of count rows, in the arena "batch".  New groups are
 * numbered consecutively in row order, or are RECORD_NONE if the table is full.
 * other_bytes is the caller's memory that counts towards the limit.  The first
 * batch is accepted, or a part of it if its values are large, so that every pass makes progress.
 */
extern const uint32_t *group_table_lookup(GroupTable *table, LakeArena *batch,
										  const WordColumn *columns, uint32_t count,
										  size_t other_bytes);

/* Returns the hashes of count rows of the latest lookup, in its arena, for spilling them. */
extern const uint64_t *group_table_hashes(const GroupTable *table, const uint32_t *rows,
										  uint32_t count);

#endif							/* LAKE_GROUP_TABLE_H */
