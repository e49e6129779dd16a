/*
 * Planning scans of Hudi tables, and listing their files.
 */
#ifndef LAKE_HUDI_PLAN_H
#define LAKE_HUDI_PLAN_H

#include "hudi/hudi_slice.h"
#include "table/history.h"

/*
 * TableFormat.plan.  Returns one task per file slice, pruned by partition and by the bounds
 * of the keys.  Throws the errors of hudi_slice_check() and hudi_merger_create().
 */
extern const ScanPlan *hudi_plan(LakeArena *arena, const LakeTable *table, ObjectStore *store,
								 const LakeSnapshot *snapshot, PlanRequest *request);

/* A file slice, and the task that hudi_plan() returns for it */
typedef struct HudiSliceTask
{
	HudiSlice	slice;
	ScanTask	task;
} HudiSliceTask;

/*
 * Returns the *count slices of the current snapshot, in arena.  Call hudi_slice_check() before
 * reading one.  Throws the errors of hudi_merger_create().
 */
extern const HudiSliceTask *hudi_plan_slices(LakeArena *arena, const HudiTable *table,
											 size_t *count);

/*
 * HistoryOps.plan_changes.  A file group that has changed appears as the removal of its old
 * slice and the addition of its new one.  Throws like hudi_plan(), but only for those slices.
 */
extern const ChangePlan *hudi_plan_changes(LakeArena *arena, const LakeTable *table,
										   ObjectStore *store, const LakeSnapshot *before,
										   const LakeSnapshot *after, const Predicate *predicate);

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
