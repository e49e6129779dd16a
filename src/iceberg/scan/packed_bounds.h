/*
 * Bounds of one column in many files, packed, and merged by blocks of files.
 */
#ifndef LAKE_PACKED_BOUNDS_H
#define LAKE_PACKED_BOUNDS_H

#include "compute/predicate.h"
#include "compute/predicate_bounds.h"
#include "types/type.h"

typedef struct PackedBounds PackedBounds;

/* files of a block, one bit each */
#define PACKED_BLOCK 64

/* of a scalar type, which is copied */
extern PackedBounds *packed_bounds_create(LakeArena *arena, int32_t field_id,
										  const LakeType *type);

/* the next file's, of the type; bytes are copied */
extern void packed_bounds_add(PackedBounds *packed, const LakeBounds *bounds);

/* after the last file: merges them by blocks */
extern void packed_bounds_finish(PackedBounds *packed);

/* a file's, for estimates: counts are rounded */
extern void packed_bounds_get(const PackedBounds *packed, size_t i,
							  LakeBounds *bounds);
extern bool packed_bounds_is_of(const PackedBounds *packed, int32_t field_id,
								const LakeType *type);

/*
 * Which of a block's files may match the (normalised) predicate, as
 * predicate_may_match() would say of each.  files: those to look at; nothing is
 * known of columns that are not among the given ones.
 */
extern uint64_t packed_bounds_match(const Predicate *predicate,
									const PackedBounds *const *columns,
									int column_count, size_t block,
									uint64_t files);

#endif							/* LAKE_PACKED_BOUNDS_H */
