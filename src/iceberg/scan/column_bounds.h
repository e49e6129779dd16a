/*
 * Estimates of columns from the bounds of all data files of a snapshot.
 */
#ifndef LAKE_COLUMN_BOUNDS_H
#define LAKE_COLUMN_BOUNDS_H

#include "io/store.h"
#include "table/column_summary.h"
#include "table/format.h"
#include "types/type.h"

/* TableFormat.estimate */
extern void iceberg_estimate(LakeArena *arena, const LakeTable *table,
							 ObjectStore *store, const LakeSnapshot *snapshot,
							 const LakeField *const *fields, int count,
							 ColumnEstimate *estimates);

#endif							/* LAKE_COLUMN_BOUNDS_H */
