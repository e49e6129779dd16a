/*
 * What a scan sees of a table's log: the prefix that earlier commands left.
 */
#ifndef LAKE_PENDING_VIEW_H
#define LAKE_PENDING_VIEW_H

#include "base/roaring/bitmap_int.h"
#include "pg/pending/pending_table.h"

/*
 * As commands before curcid left it, in the current memory context; NULL when
 * nothing is to be seen.
 */
extern const StagedView *staged_view(StagedTable *table, CommandId curcid);

/* positions of a file, committed or our own, that a view does not show, or NULL */
extern const LakeBitmap *staged_view_deletes(const StagedView *view,
											 const char *path);

/* Returns how many of the table's marks belong to commands before curcid. */
extern int	staged_marks_before(const StagedTable *table, CommandId curcid);

/* After a rollback, flags the views that reach beyond the end of the log. */
extern void staged_invalidate_views(StagedTable *table);

/* the newest view, which nobody uses */
extern void staged_drop_view(StagedTable *table);

#endif							/* LAKE_PENDING_VIEW_H */
