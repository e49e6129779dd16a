/*
 * A batch source that reads a lake scan without forming rows.
 */
#ifndef LAKE_SCAN_SOURCE_H
#define LAKE_SCAN_SOURCE_H

#include "nodes/execnodes.h"

#include "pg/vector/expr/batch_source.h"

/*
 * Returns a palloc'd source of the scan tuples that satisfy the node's quals,
 * which must not be volatile.  Returns NULL if the node is not a plain scan of
 * a lake table.
 */
extern BatchSource *scan_source_create(ForeignScanState *node);

/*
 * Returns the expressions of a scan's target list, without the plain columns of a statement's
 * target.  Those include its ctid and whole row, which the source has as columns -2 and -1.
 */
extern List *scan_source_computed_columns(const ForeignScanState *node);

#endif							/* LAKE_SCAN_SOURCE_H */
