/*
 * Recording commits to external catalogs in lake.file_commits, so that they
 * can be found if the PostgreSQL transaction then fails.
 */
#ifndef LAKE_COMMIT_INTENT_H
#define LAKE_COMMIT_INTENT_H

#include "utils/snapshot.h"

/*
 * Durably records that this transaction is about to commit the successor of
 * the metadata file base_location.  The row disappears if the transaction
 * commits.  ident is the table's display name, in the database encoding;
 * snapshot_id is the resulting snapshot, or -1.
 *
 * Throws 40001 on a serialization failure, which PostgreSQL would otherwise
 * detect only after the external commit.
 */
extern void commit_intent_record(Oid server_oid, const char *ident,
								 const char *base_location, int64 snapshot_id);

/* Resets the module's state at the end of a transaction. */
extern void commit_intent_forget(void);

/*
 * Takes a predicate lock on the table that has this metadata file.  Returns
 * false if a transaction concurrent with the snapshot has already begun to
 * commit to it.
 */
extern bool commit_intent_watch(const char *location, Snapshot snapshot);

/*
 * Has a transaction of this database, concurrent with the snapshot, begun to
 * commit the successor of this metadata file?
 */
extern bool commit_intent_follows(const char *location, Snapshot snapshot);

#endif							/* LAKE_COMMIT_INTENT_H */
