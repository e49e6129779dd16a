/*
 * Planner statistics derived from the column metrics in manifests.
 */
#ifndef LAKE_COLUMN_BOUNDS_H
#define LAKE_COLUMN_BOUNDS_H

#include "io/store.h"
#include "table/column_summary.h"
#include "table/format.h"
#include "types/type.h"

/*
 * Implements TableFormat.estimate.  Fills one estimate for each of count
 * primitive fields.  The estimates point to memory that is valid until arena
 * is reset.  Throws the errors of reading the manifest list and manifests.
 */
extern void iceberg_estimate(LakeArena *arena, const LakeTable *table,
							 ObjectStore *store, const LakeSnapshot *snapshot,
							 const LakeField *const *fields, int count,
							 ColumnEstimate *estimates);

#endif							/* LAKE_COLUMN_BOUNDS_H */
