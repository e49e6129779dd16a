/*
 * Compacting data files with parallel workers.
 */
#ifndef LAKE_PARALLEL_REWRITE_H
#define LAKE_PARALLEL_REWRITE_H

#include "data/rewrite/rewrite_changes.h"
#include "pg/pending/pending_table.h"

/*
 * If workers can help, replaces a job on the relation's version, and its plan, with palloc'd ones
 * that use them.  The new files will belong to the log's store.
 */
extern void parallel_rewrite_prepare(RewriteJob **job, const RewritePlan **plan,
									 const PendingTable *table, const LakeRelation *relation);

#endif							/* LAKE_PARALLEL_REWRITE_H */
