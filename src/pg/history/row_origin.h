/*
 * Finding what has become of the rows that a range of commits wrote.
 */
#ifndef LAKE_ROW_ORIGIN_H
#define LAKE_ROW_ORIGIN_H

#include "pg/history/row_set.h"
#include "table/revert_path.h"

/* The columns of a table, prepared for reading its older files */
typedef struct RowColumns
{
	int			count;
	const LakeField **fields;	/* followed by any row lineage columns */
	bool		has_lineage;
} RowColumns;

/* Some of a snapshot's files.  Set the first two members, and zero the others. */
typedef struct SnapshotFiles
{
	const LakeRelation *relation;
	const LakeSnapshot *snapshot;
	BytesMap	tasks;			/* comparable path -> ScanTask */
	bool		is_complete;
} SnapshotFiles;

/*
 * Makes files->tasks contain those files of a set that the snapshot has, or all of its
 * files if set is NULL.  Allocates in the current memory context.  Throws UNSUPPORTED for
 * a file that is listed twice, because positions do not identify its rows.
 */
extern void snapshot_files_load(SnapshotFiles *files, const RowSet *set);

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
 * the files that the first commit changed.  head_files is loaded as
 * needed.  The result is in the current memory context.
 */
extern RowOrigins row_origins_trace(const RowSetSource *source, const RowColumns *columns,
									const RevertPath *path,
									const ChangePlan *first, SnapshotFiles *head_files);

/* Returns the rows of a set that the head has at the same positions, with the head's tasks. */
extern RowSet *row_origins_live(const RowSet *set, SnapshotFiles *head_files);

#endif							/* LAKE_ROW_ORIGIN_H */
