/*
 * lake.file_commits: which versions file catalogs may have of transactions that
 * did not commit.
 */
#ifndef LAKE_COMMIT_INTENT_H
#define LAKE_COMMIT_INTENT_H

#include "utils/snapshot.h"

/*
 * Notes durably, in lake.file_commits, that the current transaction is about to
 * give a table of a file catalog a version, after base_location; the note goes
 * when the transaction commits.  ident: the table's, for people.  snapshot_id: what
 * the version leads to, -1: nothing.  First runs PostgreSQL's check for
 * serialization failures, which would come too late afterwards.
 */
extern void commit_intent_record(Oid server_oid, const char *ident,
							 const char *base_location, int64 snapshot_id);

/* the transaction is over */
extern void commit_intent_forget(void);

/*
 * Takes a predicate lock on the table that has this metadata file.  Returns false
 * if a transaction concurrent with the snapshot has already begun to commit to it.
 */
extern bool commit_intent_watch(const char *location, Snapshot snapshot);

/*
 * Has a transaction of this database, concurrent with the snapshot, begun to
 * commit the successor of this metadata file?
 */
extern bool commit_intent_follows(const char *location, Snapshot snapshot);

#endif							/* LAKE_COMMIT_INTENT_H */
