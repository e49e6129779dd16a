/*
 * Skipping the rows that a Sort with a LIMIT would discard.
 */
#ifndef LAKE_SCAN_TOP_N_H
#define LAKE_SCAN_TOP_N_H

#include "compute/top_n.h"
#include "data/read/read_options.h"
#include "pg/executor/scan/scan_state.h"

/* The first sort key of a row after which the Sort needs no others */
typedef struct TopNCutoff
{
	bool		is_known;
	bool		is_null;
	Datum		value;
	Oid			type;
} TopNCutoff;

/* LakeScan.top_n: the order in which the scan's consumer wants rows */
typedef struct ScanTopN
{
	Expr	   *key;			/* in terms of the table's columns */
	Oid			collation;
	bool		descending;
	bool		nulls_first;
	const SortState *sort;		/* NULL for min and max */
	const LimitState *with_ties;	/* supplies N instead of the Sort, or NULL */
	bool		is_limited;		/* is there a Limit? */
	const TopNCutoff *cutoff;	/* if rows may not reach the Sort, else NULL */
	bool		keeps_order;	/* must rows come in the table's order? */

	/* Set by scan_top_n_plan(), in bind_context */
	ReadTopN	read;			/* the threshold is NULL if there is none */
	const TopNBest *files;		/* for each planned file, or NULL */
	const int  *table_order;	/* with "files": their indexes in that order */
	bool		is_stale;		/* has the scan been restarted since? */
} ScanTopN;

/*
 * Returns the index of the key in the bound columns, or -1 if the scan has no
 * column whose stored values are in that order.
 */
extern int	scan_top_n_column(const LakeScan *scan);

/* Sets "read", in the current memory context, if the scan needs a threshold and has the key. */
extern void scan_top_n_create_threshold(LakeScan *scan);

/*
 * Plans the files like TableFormat.plan, in the current memory context.  If
 * the scan can use a threshold, creates it and puts the best files first.
 */
extern const ScanPlan *scan_top_n_plan(LakeScan *scan);

/*
 * Forgets the threshold if it is stale.  This must wait until a row is fetched,
 * because a rescan can reach the scan before the Limit has computed its bound.
 */
extern void scan_top_n_refresh(LakeScan *scan);

/*
 * Must the scan read its rows once to find the final threshold, before it returns any?  If so, it
 * then calls top_n_finish() and rewinds.  scan->top_n must be set, and a row must have been found.
 */
extern bool scan_top_n_must_look_ahead(const LakeScan *scan);

/* Returns the planned file to read at a zero-based position. */
extern const ScanTask *scan_top_n_file(const LakeScan *scan, int position);

/* Returns true if a planned file has no row that can qualify. */
extern bool scan_top_n_skips(LakeScan *scan, const ScanSplit *split);

/* Adds the current row, which has passed the scan's filters, to the threshold. */
extern void scan_top_n_add_row(LakeScan *scan);

/* Tightens the threshold to the cutoff, if any.  The scan must be within a task. */
extern void scan_top_n_follow_cutoff(LakeScan *scan);

#endif							/* LAKE_SCAN_TOP_N_H */
