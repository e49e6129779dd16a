/*
 * Finding the current rows of an ordinary table by the keys in its history.
 */
#ifndef LAKE_CURRENT_ROWS_H
#define LAKE_CURRENT_ROWS_H

#include "nodes/parsenodes.h"

#include "pg/mirror/undo/source_history.h"

typedef struct CurrentRow
{
	LakeBytes	key;
	HeapTuple	tuple;			/* has the table's columns; NULL if absent */
	Oid			leaf;			/* InvalidOid unless the row is in the heap */
	ItemPointerData tid;
	bool		is_cold;		/* under the snapshot */
} CurrentRow;

/*
 * Fills rows, which have sorted keys and are otherwise zeros, under the active snapshot and in the
 * current memory context.  With "recalls", cold rows are moved to the heap.  Their leaf and tid are
 * then those of a later snapshot.
 */
extern void current_rows_fetch(const SourceHistory *history, CurrentRow *rows, int count,
							   bool recalls);

/* Lets an internal query read the cold rows of a table too, if that is transparent. */
extern void current_rows_include_cold(Query *query, Oid relid);

#endif							/* LAKE_CURRENT_ROWS_H */
