/*
 * Executor callbacks: tasks to batches to Datums to slots.
 */
#ifndef LAKE_SCAN_H
#define LAKE_SCAN_H

#include "compute/predicate.h"
#include "data/read/task_difference.h"
#include "data/read/task_reader.h"
#include "pg/executor/scan/scan_state.h"
#include "pg/relation/relation.h"
#include "types/type.h"

extern void lakeBeginForeignScan(ForeignScanState *node, int eflags);
extern TupleTableSlot *lakeIterateForeignScan(ForeignScanState *node);
extern bool lakeRecheckForeignScan(ForeignScanState *node,
								   TupleTableSlot *slot);
extern void lakeReScanForeignScan(ForeignScanState *node);
extern void lakeEndForeignScan(ForeignScanState *node);

/*
 * A reader of a relation's files with the fields as its columns, which are
 * borrowed, as is the normalised predicate (NULL: all rows).
 */
extern TaskReader *scan_reader_create(LakeArena *arena,
									  const LakeRelation *relation,
									  const LakeField *const *fields,
									  int count, const Predicate *predicate);

/*
 * The same for rows that shall be written again: what the reader would show
 * rounded is an error.
 */
extern TaskReader *scan_rewriter_create(LakeArena *arena,
										const LakeRelation *relation,
										const LakeField *const *fields,
										int count);

/* for a reader of the relation's files */
extern TaskDifference *scan_difference_create(LakeArena *arena,
											  const LakeRelation *relation);

/* what the readers counted so far */
extern TaskReaderCounters scan_counters(const LakeScan *scan);
extern void scan_add_counters(TaskReaderCounters *sum,
							  const TaskReaderCounters *add);

/* of data files and what belongs to them */
extern uint64 scan_bytes_read(const LakeScan *scan);

/* metadata files, manifest lists and manifests that the cache made unnecessary */
extern uint64 scan_cache_hits(const LakeScan *scan);

#endif							/* LAKE_SCAN_H */
