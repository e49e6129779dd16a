/*
 * Keeping new rows of a tiered source from replacing cold rows.  Only mirrors with a key need this.
 */
#ifndef LAKE_LATE_ROWS_H
#define LAKE_LATE_ROWS_H

#include "executor/tuptable.h"

#include "pg/mirror/mirror.h"

/*
 * Copies the key of a row that a command of this subtransaction has added to a mirror's source.
 * attnums has the row's attribute for each column of the key.  The check raises 23505 if a
 * cold row has the key, and 40001 if the transaction cannot find that out.  See pending_check.h.
 */
extern void late_rows_add(Oid target, Oid queue, TupleTableSlot *row, const AttrNumber *attnums,
						  CommandId command);

/*
 * Checks the old rows of a newly attached table, or of the source after a change of its key.
 */
extern void late_rows_check_attached(const Mirror *mirror, Oid relid);

#endif							/* LAKE_LATE_ROWS_H */
