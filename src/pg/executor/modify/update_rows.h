/*
 * Updated rows keep what was not assigned, to the bit.
 */
#ifndef LAKE_UPDATE_ROWS_H
#define LAKE_UPDATE_ROWS_H

#include "executor/tuptable.h"

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"

/* an UPDATE of a table; lives as long as the statement */
typedef struct RowUpdater RowUpdater;

/*
 * assigned: attribute numbers of the columns that the statement gives values;
 * has_trigger: a trigger may give some to others.  In the current memory
 * context.  Throws as row_writer_create does.
 */
extern RowUpdater *row_updater_create(PendingTable *table, const LakeRelation *relation,
									  const Bitmapset *assigned, bool has_trigger);

/*
 * Adds a row that takes the place of one that has just been deleted by its
 * number.  old_slot has that one's columns, for triggers.
 */
extern void row_updater_add(RowUpdater *carry, RowNumber number, TupleTableSlot *slot,
							TupleTableSlot *old_slot);

#endif							/* LAKE_UPDATE_ROWS_H */
