/*
 * Views of a table's log: the changes that are visible to a scan.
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

/*
 * Returns the positions that the view deletes from a committed or spilled
 * file, or NULL if there are none.  The bitmap belongs to the view.
 */
extern const LakeBitmap *pending_view_deletes(const PendingView *view,
											  const char *path);

/* Returns how many of the table's marks belong to commands before curcid. */
extern int	pending_marks_before(const PendingTable *table, CommandId curcid);

/* After a rollback, flags the views that reach beyond the end of the log. */
extern void pending_invalidate_views(PendingTable *table);

/* Frees the cached view.  No scan may be holding a view of the log. */
extern void pending_drop_view(PendingTable *table);

/* The size of a table's pending changes, for the planner. */
typedef struct PendingEstimate
{
	bool		hides_base;		/* has the table been truncated? */
	double		added;			/* inserted rows, even if deleted later */
	double		deleted;		/* deletes of committed or inserted rows */
	double		files;
	double		bytes;			/* total size of the spilled files */
} PendingEstimate;

/* Fills *estimate.  Returns false if the relation's branch has no log. */
extern bool pending_scan_estimate(const LakeRelation *relation,
								  PendingEstimate *estimate);

/* Does a foreign table's version depend on a log, which parallel workers could not see? */
extern bool pending_scan_is_serial(Oid relid);

/* Is pending_scan_is_serial() true for any table? */
extern bool pending_has_used_log(void);

#endif							/* LAKE_PENDING_VIEW_H */
