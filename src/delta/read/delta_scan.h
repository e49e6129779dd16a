/*
 * Planning scans of Delta tables, and describing their files.
 */
#ifndef LAKE_DELTA_SCAN_H
#define LAKE_DELTA_SCAN_H

#include "delta/read/delta_table.h"
#include "table/history.h"

/* May a file have rows that match a normalized predicate, which may be NULL? */
extern bool delta_file_may_match(const DeltaDefinition *definition, const DeltaFile *file,
								 const Predicate *predicate);

/* Starts fetching up to count commits of the table from version first on, until arena is reset. */
extern void delta_prefetch_commits(LakeArena *arena, const DeltaTable *table, ObjectStore *store,
								   int64_t first, int count);

/* These implement the TableFormat and HistoryOps members of the same names. */
extern const ScanPlan *delta_plan(LakeArena *arena, const LakeTable *table, ObjectStore *store,
								  const LakeSnapshot *snapshot, PlanRequest *request);
extern void delta_estimate(LakeArena *arena, const LakeTable *table, ObjectStore *store,
						   const LakeSnapshot *snapshot, const LakeField *const *fields, int count,
						   ColumnEstimate *estimates);
extern void delta_totals(LakeArena *arena, const LakeTable *table, ObjectStore *store,
						 const LakeSnapshot *snapshot, LakeSnapshot *totals);
extern void delta_list_files(LakeArena *arena, const LakeTable *table, ObjectStore *store,
							 const LakeSnapshot *snapshot, FileListing *listing);
extern const ChangePlan *delta_plan_changes(LakeArena *arena, const LakeTable *table,
											ObjectStore *store, const LakeSnapshot *before,
											const LakeSnapshot *after, const Predicate *predicate);
extern size_t delta_prefetch_changes(LakeArena *arena, const LakeTable *table, ObjectStore *store,
									 const LineageStep *steps, size_t count);
extern void delta_check_snapshot(LakeArena *arena, ObjectStore *store, const LakeTable *table,
								 const LakeSnapshot *target, const LakeSnapshot *trusted);

/* Plans a scan of the files that a table has loaded, without I/O.  The plan points into table. */
extern const ScanPlan *delta_plan_files(LakeArena *arena, const DeltaTable *table,
										const Predicate *predicate);

#endif							/* LAKE_DELTA_SCAN_H */
