/*
 * From a snapshot to scan tasks: manifests that can be passed over by their
 * summaries, entries by their partition tuple and their bounds, then the
 * deletes of what is left.
 */
#ifndef LAKE_SCAN_PLAN_H
#define LAKE_SCAN_PLAN_H

#include "base/bytes.h"
#include "compute/predicate.h"
#include "compute/predicate_bounds.h"
#include "compute/transform.h"
#include "iceberg/manifest/manifest_list.h"
#include "io/store.h"
#include "table/format.h"
#include "table/task.h"
#include "types/type.h"
#include "types/value.h"

/* Implements TableFormat.plan. */
extern const ScanPlan *iceberg_plan(LakeArena *arena, const LakeTable *table,
									ObjectStore *store,
									const LakeSnapshot *snapshot,
									const Predicate *predicate);

/* TableFormat.plan of those manifests, which end with planning */
extern const ScanPlan *plan_manifest_files(LakeArena *arena,
										   const LakeTable *table,
										   ObjectStore *store,
										   const ManifestFile *manifests,
										   size_t count,
										   const Predicate *predicate);

/* appends the columns of the predicate's leaves, of BoundsColumn, each once */
extern void plan_collect_columns(LakeBuffer *columns,
								 const Predicate *predicate);

/* what a tuple's bounds are told from */
typedef struct TupleLookup
{
	const LakePartitionSpec *spec;
	const LakeValue *values;
} TupleLookup;

/* a BoundsLookup for a projected predicate; arg is a TupleLookup */
extern bool plan_tuple_bounds(void *arg, int32_t field_id,
							  const LakeType *type, LakeBounds *bounds);

#endif							/* LAKE_SCAN_PLAN_H */
