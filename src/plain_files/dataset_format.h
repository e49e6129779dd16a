/*
 * The read-only TableFormat for plain files.
 */
#ifndef LAKE_DATASET_FORMAT_H
#define LAKE_DATASET_FORMAT_H

#include "table/cleanup.h"
#include "table/format.h"
#include "table/history.h"

/* Its handles come from dataset_locate(). */
extern const TableFormat parquet_format;

/* The initializer of a TableFormat whose tables are Datasets, and the operations that it names */
#define DATASET_FORMAT(format_name, open_table) { \
	.name = format_name, .binds_by_name = true, .history = &dataset_history, \
	.cleanup = &cleanup_read_only, .properties = &dataset_properties, .open = open_table, \
	.resolve = dataset_resolve, .plan = dataset_plan, .estimate = format_estimate_nothing, \
	.totals = dataset_totals}

extern const HistoryOps dataset_history;
extern const PropertyOps dataset_properties;
extern LakeVersion dataset_resolve(LakeArena *arena, const LakeTable *table, ObjectStore *store,
								   const LakeSelector *selector);
extern const ScanPlan *dataset_plan(LakeArena *arena, const LakeTable *table, ObjectStore *store,
									const LakeSnapshot *snapshot, PlanRequest *request);
extern void dataset_totals(LakeArena *arena, const LakeTable *table, ObjectStore *store,
						   const LakeSnapshot *snapshot, LakeSnapshot *totals);

#endif							/* LAKE_DATASET_FORMAT_H */
