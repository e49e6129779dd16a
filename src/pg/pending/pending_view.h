/*
 * What a scan sees of a table's log: the prefix that earlier commands left.
 */
#ifndef LAKE_PENDING_VIEW_H
#define LAKE_PENDING_VIEW_H

#include "base/roaring/bitmap_int.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"

/*
 * Returns the part of the log that commands before curcid wrote, or NULL if it
 * is empty.  The view is held until the current memory context is reset.  It
 * lacks rows that are still being written, so scans use pending_view().
 */
extern const PendingView *pending_view_acquire(PendingTable *table, CommandId curcid);

/* positions of a file, committed or our own, that a view does not show, or NULL */
extern const LakeBitmap *pending_view_deletes(const PendingView *view,
											  const char *path);

/* Returns how many of the table's marks belong to commands before curcid. */
extern int	pending_marks_before(const PendingTable *table, CommandId curcid);

/* After a rollback, flags the views that reach beyond the end of the log. */
extern void pending_invalidate_views(PendingTable *table);

/* the newest view, which nobody uses */
extern void pending_drop_view(PendingTable *table);

/* The size of a table's pending changes, for the planner. */
typedef struct PendingEstimate
{
	bool		hides_base;		/* TRUNCATE */
	double		added;			/* rows, deleted ones too */
	double		deleted;		/* rows, added ones too */
	double		files;
	double		bytes;			/* of the files */
} PendingEstimate;

/* false if there are none */
extern bool pending_scan_estimate(const LakeRelation *relation,
								  PendingEstimate *estimate);

/* does the transaction have changes that workers would not see? */
extern bool pending_scan_is_serial(void);

#endif							/* LAKE_PENDING_VIEW_H */
