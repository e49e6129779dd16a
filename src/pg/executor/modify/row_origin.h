/*
 * Finding what has become of the rows that a range of commits wrote.
 */
#ifndef LAKE_ROW_ORIGIN_H
#define LAKE_ROW_ORIGIN_H

#include "pg/executor/modify/row_set.h"
#include "table/revert_path.h"

/* The columns of a table, prepared for reading its older files */
typedef struct RowColumns
{
	int			count;
	const LakeField **fields;	/* followed by any row lineage columns */
	bool		has_lineage;
} RowColumns;

typedef struct RowOrigins
{
	RowSet	   *written;		/* by the range, as of its end */
	RowSet	   *removed;		/* by the range, and older than it */
	RowSet	   *surviving;		/* written rows, as they are in the head */

	/*
	 * For each commit of the path, the written rows that it updated or
	 * deleted, or may have; or NULL.
	 */
	RowSet	  **lost;
	bool	   *may_have_copied;	/* by commit: its summary leaves that
									 * open? */
	bool		is_ambiguous;	/* was a row chosen from several equal ones? */
	bool		may_change_keys;	/* by updating identifier fields? */
} RowOrigins;

/*
 * Follows the rows of path->range to the head of the source's relation.  first lists
 * the files that the first commit changed.  head_files maps the comparable paths of
 * the head's files to their tasks.  The result is in the current memory context.
 */
extern RowOrigins row_origins_trace(const RowSetSource *source, const RowColumns *columns, const RevertPath *path,
									const ChangePlan *first, const BytesMap *head_files);

/* Returns the rows of the head that are in the same files as those of a set. */
extern RowSet *row_origins_live(const RowSet *set, const BytesMap *head_files);

#endif							/* LAKE_ROW_ORIGIN_H */
