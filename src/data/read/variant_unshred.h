/*
 * Reconstruction of variants from the columns of a Parquet file.
 */
#ifndef LAKE_VARIANT_UNSHRED_H
#define LAKE_VARIANT_UNSHRED_H

#include "parquet/format/parquet.h"

typedef struct Unshredder Unshredder;

/*
 * Prepares to read a variant group, shredded or not.  Allocates in arena and
 * borrows group.  Throws CORRUPT if its schema violates VariantShredding.md in
 * the Parquet specification.
 */
extern Unshredder *unshredder_create(LakeArena *arena, const ParquetField *group);

/*
 * Converts a vector of the group to a struct of metadata and value.  The result
 * borrows from vector and is valid until the next call.  Throws CORRUPT if the
 * parts of a value conflict, and LIMIT if the values are too large.
 */
extern const LakeVector *unshredder_apply(Unshredder *unshredder, const LakeVector *vector);

#endif							/* LAKE_VARIANT_UNSHRED_H */
