/*
 * Bringing the versions of rows together by their key.
 */
#ifndef LAKE_ROW_VERSIONS_H
#define LAKE_ROW_VERSIONS_H

#include "pg/history/merge/row_change.h"

/* Rows from several sets, sorted by their key */
typedef struct RowVersions RowVersions;

/* What row_versions_add() reads; the flags can be combined. */
#define VERSIONS_KNOWN_KEYS	0x01	/* may omit rows whose key no earlier set
									 * has */
#define VERSIONS_NO_VALUES	0x02	/* only keys; the cells are not valid */

/* The row that one of the sets has for a key */
typedef struct RowVersion
{
	int			set;			/* as passed to row_versions_add() */
	bool		is_ambiguous;	/* is the key null, or repeated in that set? */
	int			file;			/* numbers the files of all sets */
	const FileRows *rows;
	uint64		position;
	const Bitmapset *missing;	/* see computed_columns_missing() */
	LakeBytes  *cells;			/* one for each column, and any row id */
} RowVersion;

/*
 * Creates an empty collection for about key_count keys, in the current memory context.  It uses
 * bounded memory and temporary files.  Row ids are read if change->keeps_ids is set.
 */
extern RowVersions *row_versions_create(RowChange *change, RowKey key, int64 key_count);

/* Reads a set of rows, which is borrowed.  The numbers of the sets must ascend. */
extern void row_versions_add(RowVersions *versions, int set, const RowSet *rows, int flags);

/*
 * Sets *group to the rows of the next key, one from each set that has it, in the order of the sets,
 * and returns their number.  They are valid until the next call.  At the end, frees the collection
 * and returns 0.
 */
extern int	row_versions_next(RowVersions *versions, const RowVersion **group);

/* Do two cells of a column have the same value? */
extern bool row_versions_equal(const RowVersions *versions, int column, LakeBytes a, LakeBytes b);

/* Adds a row to the change.  It is written in the order of "origin".  An empty cell is null. */
extern void row_versions_emit(RowVersions *versions, const LakeBytes *cells,
							  const RowVersion *origin);

#endif							/* LAKE_ROW_VERSIONS_H */
