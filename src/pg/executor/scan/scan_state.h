/*
 * The state of a running scan, and its counters for EXPLAIN ANALYZE.
 */
#ifndef LAKE_SCAN_STATE_H
#define LAKE_SCAN_STATE_H

#include "nodes/execnodes.h"

#include "base/roaring/bitmap_int.h"
#include "compute/predicate.h"
#include "data/read/read_options.h"
#include "data/read/task_reader.h"
#include "pg/datum/converter.h"
#include "pg/relation/relation.h"
#include "table/task.h"
#include "types/batch.h"

/* rows of a run at most: 16 columns of Datums stay in the L2 cache */
#define SCAN_RUN_ROWS 1024

/* one qual that the plan pushed */
typedef struct ScanQual
{
	Expr	   *clause;
	ExprState  *local;			/* evaluates it when it cannot be pushed after
								 * all; NULL until then */
	bool		is_local;		/* under the current values */
} ScanQual;

/* the value of an expression in a pushed qual */
typedef struct ScanValue
{
	Expr	   *expr;
	ExprState  *state;
} ScanValue;

/* one attribute that the scan returns */
typedef struct ScanColumn
{
	const LakeColumn *source;
	int			attribute;		/* index in the slot */
	ColumnConverter *converter;
	uint64		converted;		/* rows of the run before this are done */
	Datum	   *values;			/* of the run, in row_context */
	bool	   *nulls;
	bool		is_row_by_row;	/* the run cannot be converted as a batch */
	bool		is_unused;		/* see LAKE_PRIVATE_UNUSED */
} ScanColumn;

/* changelog_scan.c's */
typedef struct ChangelogScan ChangelogScan;

/* ForeignScanState.fdw_state */
typedef struct LakeScan
{
	ForeignScanState *node;
	MemoryContext context;		/* the scan's, below es_query_cxt */

	/* lake.at's selector, NULL if there is none, and what it depends on */
	Expr	   *selector;
	ExprState  *selector_state;
	Bitmapset  *selector_params;
	bool		selector_is_open;	/* known when the scan runs, not before */
	bool		selector_is_stale;	/* a rescan may have changed it */
	ChangelogScan *changes;		/* the selector is a part of lake.changes;
								 * NULL: it is lake.at's */
	struct ScanFeed *feed;		/* changelog_input.c's: where parts come from;
								 * NULL: from the selector */

	/* made by open_relation(), in open_context */
	MemoryContext open_context;
	LakeRelation *relation;		/* under the statement's pin; NULL: not yet */
	const char *title;			/* for error contexts */
	ColumnConverter **converters;	/* by attribute index */
	DeleteCache *deletes;		/* NULL until a reader needs it */
	bool		counts;			/* returns one row: how many there are */
	bool		explain_only;
	List	   *attnums;		/* that the plan wants */
	bool		is_exact;		/* the slot has these attributes only */
	bool		wants_tid;		/* rows are updated or deleted */
	bool		has_noted_read; /* conflicts know what it looks for */
	int			qual_count;
	ScanQual   *quals;
	List	   *plan_quals;		/* ExprState of each qual that is not pushed */
	ExprState  *all_quals;		/* the same as one expression, or NULL */
	List	   *values;			/* ScanValue, made when first asked for */
	Bitmapset  *value_params;	/* executor parameters in quals */

	/* made by scan_bind(), in bind_context */
	MemoryContext bind_context;
	bool		is_bound;
	bool		has_unknown;	/* a qual waits for its value: EXPLAIN only */
	bool		has_local;		/* some qual is evaluated here, row by row */
	const Predicate *predicate; /* normalised; NULL: all rows */
	const ScanPlan *plan;		/* NULL: no snapshot */
	struct PendingScan *pending;	/* scan_staged.c's; NULL: this transaction
									 * has changed nothing */
	TaskReader *reader;			/* NULL until a task needs it */
	int			column_count;
	ScanColumn *columns;
	List	   *filters;		/* quals to evaluate; see scan_filter.c */
	struct ScanFilter *combined;	/* the same as one filter, or NULL */

	/* parallel.c's */
	struct ParallelScan *parallel;	/* NULL: nobody else takes part */
	dsm_segment *segment;		/* of the leader, that parallel is in */
	Size		ref_room;		/* what parallel was made with */
	bool		has_joined;		/* in this round of the scan */
	bool		has_left;		/* a worker that has handed in its counters */
	int64		unit_bytes;		/* of files that are cut */
	uint64		task_unit;		/* number of next_task's first unit */

	/* where the scan stands */
	int			next_task;
	bool		in_task;
	LakeBatch	batch;
	uint32		run_first;		/* the run's first row in the selection */
	uint32		run_rows;		/* how long the next run may be */
	MemoryContext row_context;	/* Datums of the current run */
	uint64		row;			/* next of the run */
	uint64		row_count;		/* of the run */
	TupleTableSlot *slot;		/* shows row - 1 */
	bool		is_done;		/* the count has been returned */

	/* for EXPLAIN ANALYZE, over all rescans */
	TaskReaderCounters counters;	/* of readers that are gone */
	uint64		bytes_before;	/* read under versions that are closed */
	uint64		hits_before;	/* of the cache, under those */
	uint64		plan_bytes;		/* of metadata and manifests */
} LakeScan;

/*
 * What is read in one go: of a file the row groups that begin in a byte range,
 * or rows that have not become a file.
 */
typedef struct ScanSplit
{
	const ScanTask *task;		/* NULL: rows in memory */
	int64		from;
	int64		to;				/* PG_INT64_MAX: the end */
	/* positions that are not read, besides the task's deletes; NULL: none */
	const LakeBitmap *deleted;
	/* changes: positions that are read, NULL: all */
	const LakeBitmap *selected;
	/* changes: only rows that the deletes of this one remove; NULL: all */
	const ScanTask *other;
} ScanSplit;

/* what the readers counted so far */
extern TaskReaderCounters scan_counters(const LakeScan *scan);

extern void scan_add_counters(TaskReaderCounters *sum,
							  const TaskReaderCounters *add);

/* of data files and what belongs to them */
extern uint64 scan_bytes_read(const LakeScan *scan);

/* metadata files, manifest lists and manifests that the cache made unnecessary */
extern uint64 scan_cache_hits(const LakeScan *scan);

#endif							/* LAKE_SCAN_STATE_H */
