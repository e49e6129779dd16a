/*
 * Building the new row versions for UPDATE, preserving unassigned columns.
 */
#ifndef LAKE_UPDATE_ROWS_H
#define LAKE_UPDATE_ROWS_H

#include "executor/tuptable.h"

#include "pg/executor/scan/scan_state.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"

/* State of one UPDATE statement for one table */
typedef struct RowUpdater RowUpdater;

/*
 * Creates an updater in the current memory context, which must last until the
 * statement ends. assigned is the set of attribute numbers that the statement
 * assigns. has_trigger indicates that a BEFORE ROW trigger might change
 * others.  Raises an error if an assigned column cannot be written.
 */
extern RowUpdater *row_updater_create(PendingTable *table, const LakeRelation *relation,
									  const Bitmapset *assigned, bool has_trigger);

/*
 * Returns the attribute numbers of the columns that the target's scan, which may be NULL,
 * reads anyway and converts without loss.  If they count as assigned, the updater need not
 * decode them again.  That halves the cost of replacing rows by their key.
 */
extern List *row_updater_scanned_columns(const LakeRelation *relation, const LakeScan *scan);

/*
 * Queues slot as the new version of the row with the given number, which the
 * caller has already deleted.  The values are copied. old_slot holds the old
 * version, and is used only to detect changes by triggers.
 */
extern void row_updater_add(RowUpdater *updater, RowNumber number, TupleTableSlot *slot,
							TupleTableSlot *old_slot);

#endif							/* LAKE_UPDATE_ROWS_H */
