/*
 * Scan planning: finding the data files and delete files that a scan must
 * read (Iceberg spec, "Scan Planning").
 */
#ifndef LAKE_SCAN_PLAN_H
#define LAKE_SCAN_PLAN_H

#include "base/bytes.h"
#include "compute/predicate.h"
#include "compute/predicate_bounds.h"
#include "compute/transform.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/scan/manifest_memo.h"
#include "io/store.h"
#include "table/format.h"
#include "table/task.h"
#include "types/type.h"
#include "types/value.h"

/*
 * Implements TableFormat.plan, for all inputs of the request.  The plan points to the
 * table's specs.  Throws MISSING, CORRUPT, UNSUPPORTED or LIMIT.
 */
extern const ScanPlan *iceberg_plan(LakeArena *arena, const LakeTable *table, ObjectStore *store,
									const LakeSnapshot *snapshot, PlanRequest *request);

/*
 * Like iceberg_plan(), but for an array of count manifests, which need not
 * outlive the call.  Uses only the request's predicate and partitions, and may omit the data
 * files that are not in paths, unless that is NULL.  The plan lists only the delete files that
 * its tasks may need.  All calls with the same memo must have the same table and predicate.
 */
extern const ScanPlan *plan_manifest_files(LakeArena *arena,
										   const LakeTable *table,
										   ObjectStore *store,
										   const ManifestFile *manifests,
										   size_t count,
										   const PlanRequest *request,
										   PathSet *paths, ManifestMemo *memo);

/* Appends a BoundsColumn for each column in predicate, omitting duplicates. */
extern void plan_collect_columns(LakeBuffer *columns,
								 const Predicate *predicate);

/*
 * A BoundsLookup that tests a projected predicate against one partition
 * tuple.  arg is a FilePartition.
 */
extern bool plan_tuple_bounds(void *arg, int32_t field_id,
							  const LakeType *type, LakeBounds *bounds);

/*
 * Returns a flag for each of count manifests, in arena.  It is false if the manifest's
 * spec or summaries show that it lists no file in any of the partitions.
 */
extern const bool *manifests_with_partitions(LakeArena *arena, const LakeTable *table,
											 const ManifestFile *manifests, size_t count,
											 const FilePartition *partitions,
											 size_t partition_count);

#endif							/* LAKE_SCAN_PLAN_H */
