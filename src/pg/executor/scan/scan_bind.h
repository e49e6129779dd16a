/*
 * Binding a scan to the current parameter values: its predicate, columns and files.
 */
#ifndef LAKE_SCAN_BIND_H
#define LAKE_SCAN_BIND_H

#include "pg/executor/scan/scan_state.h"
#include "table/format.h"

/*
 * Opens the table, builds the predicate and plans the files, unless already
 * done.  Under EXPLAIN, scan->version.relation remains NULL if the version cannot be
 * determined without executing the plan.
 */
extern void scan_bind(LakeScan *scan);

/*
 * Returns the widened part of a bound scan's row predicate, or else the exact part, for EXPLAIN.
 * The result is in the current memory context, and is NULL if it accepts all rows.
 */
extern const Predicate *scan_bound_terms(const LakeScan *scan, bool wants_widened);

/*
 * Sets up the columns and filters of a bound scan again, after a change of
 * ScanQual.is_local.  Sets scan->binding.reader to NULL.
 */
extern void scan_rebind_columns(LakeScan *scan);

/*
 * Returns a normalized predicate in context for the current values of the quals
 * whose is_varying equals "varying", or NULL if it accepts all rows.  Quals
 * that cannot be translated exactly are widened, or else omitted.
 *
 * If fields is not NULL, the predicate tests only its fields, and the scan
 * evaluates such quals row by row for as long as it stays bound.
 */
extern const Predicate *scan_translate_quals(LakeScan *scan, MemoryContext context,
											 bool varying, const LakeSchema *fields);

/*
 * Replaces the quals that joins above the scan imply, with a copy.  They narrow
 * the scan if they can be pushed down, and are ignored otherwise.  The scan must
 * not have started since the last rescan.
 */
extern void scan_set_runtime_quals(LakeScan *scan, const List *quals);

#endif							/* LAKE_SCAN_BIND_H */
