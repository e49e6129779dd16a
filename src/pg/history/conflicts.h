/*
 * lake.conflicts(), which lists the rows that stand in the way of a revert, cherry-pick or merge.
 */
#ifndef LAKE_CONFLICTS_H
#define LAKE_CONFLICTS_H

#include "pg/history/merge/row_change.h"

/*
 * Returns the conflicts of merging a clone into its source, for a call of lake.conflicts() that has
 * only the table.  The relation of the resulting sets has that table's columns.  This is a pointer
 * because pg/clone is a higher layer.  It is set when the library is loaded.
 */
extern RowConflicts (*conflicts_with_source) (Oid relid);

#endif							/* LAKE_CONFLICTS_H */
