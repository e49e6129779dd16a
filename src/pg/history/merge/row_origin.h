/*
 * Finding what has become of the rows that a range of commits wrote.
 */
#ifndef LAKE_ROW_ORIGIN_H
#define LAKE_ROW_ORIGIN_H

#include "pg/history/merge/row_set.h"
#include "table/lineage/revert_path.h"

/* What the selected commits, "the range", did to rows, and what later commits made of that */
typedef struct RowOrigins
{
	RowSet	   *written;		/* by the range, and not removed by it */
	RowSet	   *removed;		/* by the range, and older than it */
	RowSet	   *surviving;		/* written rows, as they are in the head */

	/*
	 * For each commit of the path, the written rows that it updated or
	 * deleted, or may have; or NULL.
	 */
	RowSet	  **lost;
	bool	   *may_have_copied;	/* by commit: might it only have copied
									 * lost rows? */
	bool		is_ambiguous;	/* was a row chosen from several equal ones? */

	/* By commit: might it have written new versions of the lost rows? */
	bool	   *may_have_updated;
} RowOrigins;

/*
 * Follows the rows of the path's selected commits to the head of the source's relation.  first
 * lists the files that the first of them changed.  Unless "wanted" is NULL, only the rows with its
 * keys are of interest.  The result is in the current memory context.
 */
extern RowOrigins row_origins_trace(const RowSetSource *source, const RowColumns *columns,
									const RevertPath *path, const ChangePlan *first,
									SnapshotFiles *head_files, RowKey key, RowSet *wanted);

/*
 * Might a file of the set hold rows of another commit now?  It may have been imported again, or
 * have been brought back and then left in place by a revert.
 */
extern bool row_origins_may_be_readded(const RevertPath *path, const RowSet *set,
									   SnapshotFiles *head_files);

#endif							/* LAKE_ROW_ORIGIN_H */
