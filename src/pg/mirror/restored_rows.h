/*
 * Keeping a restore of a tiered source from repeating or overwriting its cold rows.
 *
 * A row is "old" if it is below the boundary.
 */
#ifndef LAKE_RESTORED_ROWS_H
#define LAKE_RESTORED_ROWS_H

#include "pg/mirror/boundary.h"

/* Is this session restoring a dump, with the privileges of the table's owner? */
extern bool restored_rows_come_from_owner(Oid relid);

/* Records that a restore may replace the rows of the source. */
extern void restored_rows_mark(const Mirror *mirror);

/* Does a source or partition have old rows? */
extern bool restored_rows_exist(const Mirror *mirror, Oid relid, const Boundary *boundary, Snapshot snapshot);

/* Likewise, with no key or known boundary to tell them from cold ones? */
extern bool restored_rows_may_repeat(const Mirror *mirror, Oid relid, const Boundary *boundary, Snapshot snapshot);

/* Does the source have an old row for which the queue has no entry? */
extern bool restored_rows_are_unqueued(const Mirror *mirror, const Boundary *boundary, Snapshot snapshot);

/* Raises 55000 if state->is_doubtful is set.  Call this on learning that the lake may have more cold rows. */
extern void restored_rows_check_doubt(const Mirror *mirror, const MirrorState *state);

/*
 * Could a restore or a crash have left copies of cold rows in a source without a key?  is_ahead comes
 * from MirrorVersion.  Raises 55000 if either has put the cold rows in doubt.
 */
extern bool restored_rows_may_be_cold(const Mirror *mirror, const MirrorState *state, bool is_ahead, Snapshot snapshot);

/* Raises 55000 in a query that could then return a row twice. */
extern _Noreturn void restored_rows_throw_unrefreshed(const Mirror *mirror);

/* Raises 55000 in a refresh if one of the source's old rows has the time of a cold row. */
extern void restored_rows_check_times(const Mirror *mirror, const Boundary *boundary);

/*
 * With a key, returns a query that finds a row if an old row that is not queued differs from the lake's
 * copy, or NULL if none can.  It must run under the active snapshot, with a MirrorWriter.
 */
extern Query *restored_rows_find_changes(const Mirror *mirror, const Boundary *boundary);

/* Raises 55000 for such a row. */
extern _Noreturn void restored_rows_throw_changed(const Mirror *mirror);

#endif							/* LAKE_RESTORED_ROWS_H */
