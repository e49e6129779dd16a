/*
 * Compact storage of one column's bounds across many files, for fast pruning.
 */
#ifndef LAKE_PACKED_BOUNDS_H
#define LAKE_PACKED_BOUNDS_H

#include "compute/predicate.h"
#include "compute/predicate_bounds.h"
#include "types/type.h"

typedef struct PackedBounds PackedBounds;

/* Files per block.  A set of a block's files is a uint64_t bitmask. */
#define PACKED_BLOCK 64

/*
 * Creates an empty set of bounds in arena.  type is primitive, and is copied.
 */
extern PackedBounds *packed_bounds_create(LakeArena *arena, int32_t field_id,
										  const LakeType *type);

/* Appends the bounds of the next file, copying any bytes they point to. */
extern void packed_bounds_add(PackedBounds *packed, const LakeBounds *bounds);

/* Computes the per-block bounds.  Call this once, after adding all files. */
extern void packed_bounds_finish(PackedBounds *packed);

/*
 * Gets the bounds of file i, which may point into packed.  The counts are
 * approximate, so use them only for estimates.
 */
extern void packed_bounds_get(const PackedBounds *packed, size_t i,
							  LakeBounds *bounds);

/* Like packed_bounds_get(), for all files of a block together. */
extern void packed_bounds_get_block(const PackedBounds *packed, size_t block, LakeBounds *bounds);

/* Frees the memory of finished bounds that only packed_bounds_get() needs. */
extern void packed_bounds_drop_counts(PackedBounds *packed);

/* Were these bounds created for this field ID and type? */
extern bool packed_bounds_is_for_column(const PackedBounds *packed, int32_t field_id,
										const LakeType *type);

/*
 * Returns the subset of "files", a bitmask within the given block, for which
 * predicate_may_match() would return true.  The predicate must be normalized.
 * Columns that are not in the array are treated as having unknown bounds.
 */
extern uint64_t packed_bounds_match(const Predicate *predicate,
									const PackedBounds *const *columns,
									int column_count, size_t block,
									uint64_t files);

/*
 * Like packed_bounds_get(), but the counts are not estimates: they tell only
 * whether none or all of the values are NULL or NaN, and do so reliably.
 */
extern void packed_bounds_get_facts(const PackedBounds *packed, size_t i, LakeBounds *bounds);

#endif							/* LAKE_PACKED_BOUNDS_H */
