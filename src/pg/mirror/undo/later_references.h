/*
 * Finding the rows that a revert would delete although others refer to them.
 */
#ifndef LAKE_LATER_REFERENCES_H
#define LAKE_LATER_REFERENCES_H

#include "pg/mirror/undo/revert_target.h"

/* The rows that a revert will delete, and those whose references it will change */
typedef struct PlannedRows PlannedRows;

/* Returns an empty set in the current memory context. */
extern PlannedRows *planned_rows_create(void);

/* Returns the numbers of a table's columns that are part of a foreign key. */
extern Bitmapset *referring_columns(Oid relid);

/* Notes that such a column of a row will change, or that the row will be deleted if attnum is 0. */
extern void planned_rows_add(PlannedRows *rows, Oid source, StoredRow row, AttrNumber attnum);

/* Will a row be deleted? */
extern bool planned_rows_deletes(const PlannedRows *rows, StoredRow row);

/*
 * Takes back the deletion of each row that another will still refer to, under the active snapshot,
 * and passes it to a callback with its table.  That row's own references then remain too.
 */
extern void planned_rows_keep_referenced(PlannedRows *rows,
										 void (*keep) (Oid source, StoredRow row, void *arg),
										 void *arg);

#endif							/* LAKE_LATER_REFERENCES_H */
