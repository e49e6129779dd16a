/*
 * Rows that an earlier revert of the same commits has restored, and that were then deleted.
 */
#ifndef LAKE_ERASED_ROWS_H
#define LAKE_ERASED_ROWS_H

#include "pg/history/merge/key_merge.h"
#include "table/lineage/revert_path.h"

/*
 * Adds to "conflicts" each such row that the steps of a revert would insert again.  Unless the
 * action is RESOLVE_OVERWRITE, also takes it out of its step.  Call this before key_merge().
 */
extern void erased_rows_resolve(const KeyMerge *merge, const RevertPath *path,
								RowConflicts *conflicts);

#endif							/* LAKE_ERASED_ROWS_H */
