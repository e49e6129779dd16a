/*
 * Planning scans of Hudi tables, and listing their files.
 */
#ifndef LAKE_HUDI_PLAN_H
#define LAKE_HUDI_PLAN_H

#include "table/format.h"

/*
 * TableFormat.plan.  Returns one task per file slice, pruned by partition.  Throws
 * the errors of hudi_slice_check() and hudi_merger_create().
 */
extern const ScanPlan *hudi_plan(LakeArena *arena, const LakeTable *table, ObjectStore *store,
								 const LakeSnapshot *snapshot, PlanRequest *request);

/* TableFormat.estimate.  Reads the footers of a few base files, which the store caches. */
extern void hudi_estimate(LakeArena *arena, const LakeTable *table, ObjectStore *store,
						  const LakeSnapshot *snapshot,
						  const LakeField *const *fields, int count, ColumnEstimate *estimates);

/* TableFormat.totals. */
extern void hudi_totals(LakeArena *arena, const LakeTable *table, ObjectStore *store,
						const LakeSnapshot *snapshot, LakeSnapshot *totals);

/* TableFormat.list_files.  Log files count as data files. */
extern void hudi_list_files(LakeArena *arena, const LakeTable *table, ObjectStore *store,
							const LakeSnapshot *snapshot, FileListing *listing);

#endif							/* LAKE_HUDI_PLAN_H */
