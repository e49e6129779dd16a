/*
 * What a scan reads under the current values: the version that its selector
 * names, and of that the predicate, columns and files.
 */
#ifndef LAKE_SCAN_BIND_H
#define LAKE_SCAN_BIND_H

#include "pg/executor/scan/scan_state.h"
#include "table/format.h"
#include "table/handle.h"

/*
 * Takes the selector from the plan, and opens what can be opened by now.  A
 * worker's version comes later, from its leader.
 */
extern void scan_begin_relation(LakeScan *scan);

/* the foreign table */
extern Oid	scan_relid(const LakeScan *scan);

/* opens the relation under the selector's current value */
extern void scan_open(LakeScan *scan);

/* the same for a given version; metadata_location NULL: the pin's */
extern void scan_open_version(LakeScan *scan, const LakeSelector *selector,
							  const TableHandle *handle);

/* the selector under the current values; the relation has been opened before */
extern void scan_selector(LakeScan *scan, LakeSelector *selector);

/*
 * Evaluates selector and quals' values and plans the files; for EXPLAIN of a
 * node that was never executed, which leaves the relation NULL if its version
 * cannot be told.
 */
extern void scan_bind(LakeScan *scan);

/* forgets what scan_bind() has made; counters stay */
extern void scan_unbind(LakeScan *scan);

/* adds the parameters that an expression takes from other nodes (Bitmapset **) */
extern bool scan_collect_parameters(Node *node, void *arg);

#endif							/* LAKE_SCAN_BIND_H */
