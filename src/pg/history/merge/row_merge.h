/*
 * The decisions of a three-way merge for one key, in lake tables and in ordinary ones.
 *
 * A version is NULL if it lacks the key.  Only its cells and its missing columns are examined here.
 */
#ifndef LAKE_ROW_MERGE_H
#define LAKE_ROW_MERGE_H

#include "pg/history/merge/row_versions.h"

typedef struct RowMerge RowMerge;

/* What depends on the kind of table */
typedef struct RowMergeOps
{
	bool		(*equal) (const RowMerge *row, int column, LakeBytes a, LakeBytes b);

	/* The step from "old" to "new" conflicts with row->current. */
	void		(*note_conflict) (RowMerge *row, const RowVersion *old, const RowVersion *new);

	/*
	 * In a revert: are its commits known to have written the current row?
	 * is_same says whether that equals their version.
	 */
	bool		(*is_written) (const RowMerge *row, bool is_same);

	/* The row "old" becomes one with these cells, or none.  May be NULL. */
	void		(*note_successor) (const RowMerge *row, const RowVersion *old,
								   const LakeBytes *cells);

	/* The key of a row to insert is taken.  May be NULL. */
	void		(*note_occupied) (RowMerge *row, const RowVersion *new);
} RowMergeOps;

struct RowMerge
{
	/* The caller sets these once for all keys. */
	const RowMergeOps *ops;
	ConflictAction action;		/* RESOLVE_ERROR acts like RESOLVE_SKIP */
	bool		is_revert;
	int			column_count;
	int			width;			/* one more if the cells end with a row id */
	const Bitmapset *ignored;	/* the columns that cannot conflict */
	LakeBytes  *cells;			/* has room for column_count + 1 */

	/* The result for the latest key, whose values are in "cells" */
	const RowVersion *current;
	const RowVersion *origin;	/* the version that the cells began as; NULL
								 * if the row does not exist */
	bool		is_combined;	/* has it changes of both sides? */

	/* Sums over all keys; see KeyMerge */
	int64		matched;
	int64		present;
	int64		anticipated;

	/* The rest is private. */
	bool		is_touched;		/* have others written it after the commits
								 * that are being undone? */
	Bitmapset  *disputed;		/* columns that earlier steps found changed */
	Bitmapset  *rewritten;		/* columns that others have changed after the
								 * pending change */
	Bitmapset  *rewritten_next; /* those between it and the next step */
	bool		has_change;		/* is one from "old" to "new" pending? */
	bool		touches_next_change;
	const RowVersion *old;
	const RowVersion *new;
};

/* Begins a key.  All versions must stay valid for as long as the result is used. */
extern void row_merge_begin(RowMerge *row, const RowVersion *current);

/* In a revert, says that other commits have written the key after those of the next step. */
extern void row_merge_touch(RowMerge *row);

/*
 * Likewise for a caller that knows the versions before and after such a commit.  The columns in
 * which they differ then conflict, whatever their present values are.
 */
extern void row_merge_rewrite(RowMerge *row, const LakeBytes *before, const LakeBytes *after);

/* Applies the change from a base to an incoming version. */
extern void row_merge_step(RowMerge *row, const RowVersion *old, const RowVersion *new);

/* Completes the result. */
extern void row_merge_end(RowMerge *row);

#endif							/* LAKE_ROW_MERGE_H */
