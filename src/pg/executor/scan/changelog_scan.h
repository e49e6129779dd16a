/*
 * Parts of a changelog as units of a scan.
 */
#ifndef LAKE_CHANGELOG_SCAN_H
#define LAKE_CHANGELOG_SCAN_H

#include "pg/executor/scan/scan_state.h"
#include "table/format.h"

/* for EXPLAIN, over all parts */
typedef struct ChangelogCounters
{
	uint64		files;			/* in which snapshots differ */
	uint64		rows_compared;	/* of files that may have equal ones */
} ChangelogCounters;

/* of a scan that reads changes; lives as long as context */
extern ChangelogScan *changelog_scan_create(MemoryContext context);
extern const ChangelogCounters *changelog_scan_counters(const ChangelogScan *changes);

/* takes a part, and says which version is to be open for it */
extern void changelog_scan_set_part(ChangelogScan *changes, Datum value,
									bool is_null, LakeSelector *selector);

/* the part from its start again */
extern void changelog_scan_rewind(ChangelogScan *changes);

/* version or predicate are about to change */
extern void changelog_scan_forget(ChangelogScan *changes);

/* the part's next file; false after the last */
extern bool changelog_scan_next_split(LakeScan *scan, ScanSplit *unit);

/* restricts the reader, which has begun the unit, to what its other task lacks */
extern void changelog_scan_restrict(LakeScan *scan, const ScanSplit *unit);

#endif							/* LAKE_CHANGELOG_SCAN_H */
