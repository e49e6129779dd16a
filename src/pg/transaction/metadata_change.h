/*
 * Adding changes of a table's history or properties to the transaction.
 */
#ifndef LAKE_METADATA_CHANGE_H
#define LAKE_METADATA_CHANGE_H

#include "pg/relation/relation.h"
#include "table/changes.h"

/*
 * A foreign table at main's head, to change its history: with all that the
 * transaction has done so far, by the same command too.  Rows that it has added
 * are in a snapshot from then on, which a tag can name.  In the current memory
 * context, without columns.
 *
 * function is the calling SQL function if it changes a branch or tag, else
 * InvalidOid.  Outside a transaction block, such a function locks the table as
 * lake.lock_table() does and continues from the version found under the lock.
 */
extern LakeRelation *history_open(Oid relid, Oid function);

/*
 * Changes the history of a table that has been opened at main's head under the
 * active snapshot.  Later commands see it, savepoints take it back, and it is
 * committed with everything else.  Returns the snapshot that main has then; -1:
 * none.  Throws 55000 with the format's reason, 40001 and others as writing does.
 * Whoever calls has checked rights.
 */
extern int64 history_change_add(const LakeRelation *relation,
								const HistoryChange *change);

/* the same for table properties: key, value (NULL: unset), ... in UTF-8 */
extern void property_change_add(const LakeRelation *relation, int count,
								const char *const *properties);

#endif							/* LAKE_METADATA_CHANGE_H */
