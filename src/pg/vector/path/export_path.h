/*
 * Plans that encode a Parquet export in batches or in parallel.
 */
#ifndef LAKE_EXPORT_PATH_H
#define LAKE_EXPORT_PATH_H

#include "nodes/pathnodes.h"
#include "nodes/plannodes.h"

/* For the query of copy_to_request, keeps only the final path that is cheapest to encode. */
extern void export_path_choose(PlannerInfo *root, RelOptInfo *input, RelOptInfo *output);

/* If that has accepted the request for this query, adds a LakeExport node to its finished plan. */
extern void export_path_finish(const Query *query, PlannedStmt *plan);

#endif							/* LAKE_EXPORT_PATH_H */
