/*
 * Following each changed row of an ordinary table back through its history.
 *
 * A row is an array of cells, or NULL if the table lacks its key.  All of this needs a history that
 * has begun, uses the active snapshot, and spills to temporary files beyond work_mem.
 */
#ifndef LAKE_ROW_WALK_H
#define LAKE_ROW_WALK_H

#include "pg/mirror/undo/current_rows.h"
#include "pg/mirror/undo/log_table.h"

/* A sorted set of keys, which can be read once */
typedef struct RowKeys RowKeys;

/* Collects the keys of the selected entries, as far as accepts() is NULL or true for their xids. */
extern RowKeys *row_keys_collect(const SourceHistory *history, const EntryFilter *filter,
								 bool (*accepts) (int64 xid, void *arg), void *arg);

/* Sets *key to the next key, until the next call.  At the end, frees the set and returns false. */
extern bool row_keys_next(RowKeys *keys, LakeBytes *key);

/* What one transaction has done to a row */
typedef struct RowStep
{
	TimestampTz time;
	int64		xid;
	const LakeBytes *before;
	const LakeBytes *after;
	Oid			attached;		/* the partition that the row came with, if
								 * any */
} RowStep;

/*
 * The callbacks for one key after another.  They run in a memory context that lasts until the key's
 * end, but the rows that they get are valid only during the call.  The first two can be NULL.
 */
typedef struct RowWalker
{
	bool		recalls;		/* see current_rows_fetch() */
	void		(*begin) (struct RowWalker *self, const CurrentRow *row, const LakeBytes *cells);
	void		(*step) (struct RowWalker *self, const RowStep *step);	/* newest first */
	void		(*end) (struct RowWalker *self, const LakeBytes *cells);
} RowWalker;

/*
 * Walks the rows with these keys, or with any key if that is NULL, from the present back to
 * filter.after.  Raises 42704 if a change of such a row has destroyed a value that was not logged.
 */
extern void row_walk(const SourceHistory *history, EntryFilter filter, RowKeys *keys,
					 RowWalker *walker);

#endif							/* LAKE_ROW_WALK_H */
