/*
 * lake.merge_table() and lake.merge_schema().
 */
#ifndef LAKE_MERGE_TABLE_H
#define LAKE_MERGE_TABLE_H

#include "pg/history/merge/row_change.h"

/*
 * Returns the rows that would conflict if a locked clone were merged into its source, and changes
 * nothing.  For the state of a clone before a merge, returns the conflicts of that merge.  This is
 * conflicts_with_source.
 *
 * Raises 22023 if the table is no clone, 42501 unless the current user may read the source, and the
 * errors of a merge that is refused for other reasons than its rows.
 */
extern RowConflicts merge_find_conflicts(Oid relid);

#endif							/* LAKE_MERGE_TABLE_H */
