/*
 * Telling cold rows from hot ones after a dump has loaded all of them into an empty lake table.
 */
#ifndef LAKE_LOADED_ROWS_H
#define LAKE_LOADED_ROWS_H

#include "pg/mirror/boundary.h"

/* Is the owner restoring a dump into the empty lake table of a mirror?  If so, locks a tiered one. */
extern bool loaded_rows_permit(const LakeRelation *relation);

/*
 * Likewise for the first row of a tiered mirror, and records the load.  An empty COPY must not:
 * the restore could still bring back the original lake table, whose hot rows would pass for cold.
 */
extern bool loaded_rows_begin(const LakeRelation *relation);

/* Rethrows the error for a loaded row that the lake table cannot hold, unless the source has that row. */
extern void loaded_rows_check_skipped(const Mirror *mirror, TupleTableSlot *row, ErrorData *error);

/* Raises 55000 if the cold rows are not known until the next refresh. */
extern void loaded_rows_check(const Mirror *mirror, const MirrorState *state);

/*
 * Deletes the lake's copies of the source's rows, and returns their number.  This is part of a refresh
 * of all rows.  It lowers *boundary, and advances the command ID of the active snapshot.
 */
extern uint64 loaded_rows_settle(const Mirror *mirror, Boundary *boundary);

#endif							/* LAKE_LOADED_ROWS_H */
