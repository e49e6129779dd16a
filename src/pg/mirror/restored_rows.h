/*
 * Telling cold rows from hot ones after a dump has supplied the rows of a source or its mirror.
 */
#ifndef LAKE_RESTORED_ROWS_H
#define LAKE_RESTORED_ROWS_H

#include "pg/mirror/boundary.h"

/* If the owner is restoring a dump into the empty lake table of a mirror, prepares for it. */
extern bool restored_rows_begin_load(const LakeRelation *relation);

/* Is this session restoring a dump, with the privileges of the table's owner? */
extern bool restored_rows_come_from_owner(Oid relid);

/* Does a source or partition have rows below the boundary, with no key or known boundary to tell them from cold ones? */
extern bool restored_rows_may_repeat(const Mirror *mirror, Oid relid, const Boundary *boundary, Snapshot snapshot);

/* Marks all rows of a restored source as stale. */
extern void restored_rows_mark_source(const Mirror *mirror);

/* Is the owner restoring a row of this table that may have become cold since the dump? */
extern bool restored_rows_may_be_cold(Oid target, Oid relid, TupleTableSlot *row);

/* Raises 55000 if the cold rows are not known until the next refresh. */
extern void restored_rows_check(const Mirror *mirror, const MirrorState *state);

/* Raises 55000 if state->is_doubtful is set.  Call this on learning that the lake may have more cold rows. */
extern void restored_rows_check_doubt(const Mirror *mirror, const MirrorState *state);

/* Returns a non-negative checksum of the times below a limit in the queue, under the active snapshot. */
extern int64 restored_rows_checksum(const Mirror *mirror, Timestamp limit);

/* Raises 55000 if a source without a key has rows below the boundary, and not those with that checksum. */
extern void restored_rows_verify(const Mirror *mirror, const Boundary *boundary, int64 checksum);

/* Raises 55000 in a refresh if a late row without a key has the time of a cold row; see MirrorVersion.is_ahead. */
extern void restored_rows_check_late(const Mirror *mirror, const Boundary *boundary);

/*
 * Deletes the lake's copies of the source's rows below the boundary, and returns their number.
 * This is part of a refresh of all rows.  It may lower *boundary, and advances the command ID of
 * the active snapshot.  Raises 55000 if those copies cannot be identified.
 */
extern uint64 restored_rows_settle(const Mirror *mirror, Boundary *boundary);

/* Rethrows the error for a loaded row that the lake table cannot hold, unless the source has that row. */
extern void restored_rows_check_skipped(const Mirror *mirror, TupleTableSlot *row, ErrorData *error);

#endif							/* LAKE_RESTORED_ROWS_H */
