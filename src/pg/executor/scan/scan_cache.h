/*
 * Serving the rescans of a scan from a cache of its rows.
 */
#ifndef LAKE_SCAN_CACHE_H
#define LAKE_SCAN_CACHE_H

#include "pg/executor/scan/scan_state.h"
#include "pg/util/compat.h"

/* Advances scan->binding.reader and scan->cursor.batch through all splits of a bound scan. */
typedef bool (*ScanBatchSource) (LakeScan *scan);

/*
 * Accounts for the pass that has ended.  Must be called first in a rescan.  If
 * scan->binding.cached is set afterward, the scan must not be unbound.
 */
extern void scan_cache_rescan(LakeScan *scan);

/*
 * At the start of a rescan, fills the cache from "source" if that is
 * worthwhile, which binds the scan again.  Returns true if the rows must be
 * read with scan_cache_begin_rows().  scan->rescans must not be NULL.
 */
extern bool scan_cache_prepare(LakeScan *scan, ScanBatchSource source);

/*
 * Starts scan->binding.reader on the next cached rows for the current parameter
 * values.  Returns false if there are no more.
 */
extern bool scan_cache_begin_rows(LakeScan *scan);

/*
 * After the last cached rows, returns false if the cache has the whole table.  Otherwise discards
 * it, and binds the scan to continue in the files.
 */
extern bool scan_cache_resume_in_files(LakeScan *scan);

/*
 * Returns the position of the first row of a task, which may be NULL, that the current pass has not
 * already read from a cache.  Call this once for each task.
 */
extern int64 scan_cache_first_unread(LakeScan *scan, const ScanTask *task);

/* Restarts the search of the cache for the current parameter values, for a second pass. */
extern void scan_cache_repeat_search(LakeScan *scan);

/* Returns the row number of a row of the current batch, if wants_tid is set. */
extern uint64 scan_cache_row_number(const LakeScan *scan, uint32 row);

/* Describes the cache for EXPLAIN ANALYZE, if the scan has used one. */
extern void scan_cache_explain(const LakeScan *scan, ExplainState *es);

#endif							/* LAKE_SCAN_CACHE_H */
