/*
 * File slices: the files that make up a file group in one snapshot.
 */
#ifndef LAKE_HUDI_SLICE_H
#define LAKE_HUDI_SLICE_H

#include "hudi/hudi_table.h"

typedef struct HudiSlice
{
	const HudiTable *table;
	const HudiSnapshot *snapshot;
	const HudiGroup *group;
	const HudiFile *base;		/* NULL if there are only logs */
	int			log_count;
	const HudiFile **logs;		/* in the order in which they apply */
} HudiSlice;

/*
 * Finds the slice of a group, allocating in arena.  Returns false if the group is
 * not part of the snapshot.  The slice can lack files, or even be empty, so check it
 * before reading it.
 */
extern bool hudi_slice_find(LakeArena *arena, const HudiTable *table, const HudiSnapshot *snapshot,
							const HudiGroup *group, HudiSlice *slice);

/*
 * Throws MISSING if files of the slice have been cleaned or lost, and CORRUPT if a
 * log file is shorter than its commits record.
 */
extern void hudi_slice_check(LakeArena *arena, const HudiSlice *slice);

/*
 * Throws MISSING if the slice lacks the base file that one of its log blocks refers
 * to, and has no later one.  instant can be HUDI_NO_INSTANT.
 */
extern void hudi_slice_require_base(LakeArena *arena, const HudiSlice *slice, int64_t instant);

/* Is it certain that the group has the same rows in another snapshot?  Allocates in arena. */
extern bool hudi_slice_is_shared(LakeArena *arena, const HudiSlice *slice,
								 const HudiSnapshot *other);

/* Returns the location of one of the slice's files, in arena. */
extern const char *hudi_slice_location(LakeArena *arena, const HudiSlice *slice,
									   const HudiFile *file);

#endif							/* LAKE_HUDI_SLICE_H */
