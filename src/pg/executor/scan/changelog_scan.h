/*
 * Producing the splits of a scan for lake.changes.
 */
#ifndef LAKE_CHANGELOG_SCAN_H
#define LAKE_CHANGELOG_SCAN_H

#include "pg/executor/scan/scan_state.h"
#include "table/format.h"

/* Totals over all parts, for EXPLAIN ANALYZE */
typedef struct ChangelogCounters
{
	uint64		files;			/* files that differ between snapshots */
	uint64		rows_compared;	/* rows read for matching */
} ChangelogCounters;

/* Creates the state of a changelog scan, which is freed with context. */
extern ChangelogScan *changelog_scan_create(MemoryContext context);

/* Returns the counters, which belong to the scan. */
extern const ChangelogCounters *changelog_scan_counters(const ChangelogScan *changes);

/*
 * Copies a ChangePart, which must not be null, as the current part.  Sets
 * *selector to the table version that must be open to read it.
 */
extern void changelog_scan_set_part(ChangelogScan *changes, Datum value,
									bool is_null, LakeSelector *selector);

/* Restarts the current part. */
extern void changelog_scan_rewind(ChangelogScan *changes);

/*
 * Discards cached results.  Call this when the version or predicate changes.
 */
extern void changelog_scan_forget(ChangelogScan *changes);

/* Sets *split to the current part's next file. Returns false at the end. */
extern bool changelog_scan_next_split(LakeScan *scan, ScanSplit *split);

/*
 * Restricts scan->binding.reader, which must have begun the split, to the rows that
 * are deleted in split->other.
 */
extern void changelog_scan_restrict(LakeScan *scan, const ScanSplit *split);

/* Begins the latest split in the scan's reader, and prefetches the part's others. */
extern void changelog_scan_begin_split(LakeScan *scan, const ScanSplit *split);

#endif							/* LAKE_CHANGELOG_SCAN_H */
