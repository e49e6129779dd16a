/*
 * Recording commits to external catalogs in lake.external_commits, so that they
 * can be found if the PostgreSQL transaction then fails.
 */
#ifndef LAKE_COMMIT_INTENT_H
#define LAKE_COMMIT_INTENT_H

#include "access/transam.h"
#include "datatype/timestamp.h"
#include "nodes/pg_list.h"
#include "storage/itemptr.h"
#include "utils/snapshot.h"

#include "table/catalog.h"
#include "table/commit_outcome.h"

/* A row of lake.external_commits.  Strings other than server are UTF-8. */
typedef struct CommitIntent
{
	const char *server;
	TableIdent	ident;
	const char *table_uuid;		/* NULL if the table has none */
	const char *base_location;	/* metadata file that the commit builds on */
	const char *evidence;		/* NULL in rows of extension version 0.4.0 */
	int64		snapshot_id;	/* resulting snapshot, or -1 */
	bool		is_remote;		/* can the request outlive its transaction? */
	const char *own_file;		/* see commit_outcome_find(); not stored */

	/* set by commit_intent_record() */
	FullTransactionId xid;
	TimestampTz started_at;
	ItemPointerData tid;
} CommitIntent;

/*
 * Durably records that this transaction is about to make count commits.  The
 * rows disappear if the transaction commits.
 *
 * Throws 40001 on a serialization failure, which PostgreSQL would otherwise
 * detect only after the external commit.
 */
extern void commit_intent_record(CommitIntent *intents, int count);

/* Records that commits have certainly failed, even if the transaction aborts. */
extern void commit_intent_retract(const CommitIntent *intents, int count);

/* Deletes the rows of retracted commits.  Needs an active snapshot. */
extern void commit_intent_prune(void);

/* Returns palloc'd CommitIntents for all transactions that failed until now. */
extern List *commit_intent_list_unresolved(void);

/* May a failed transaction's request still change the table with this UUID? */
extern bool commit_intent_is_pending(const char *table_uuid);

/* Raises 55006, naming the table by description, if commit_intent_is_pending(). */
extern void commit_intent_check_resolved(const char *table_uuid, const char *description);

/* Deletes an unresolved row; false if another session is doing or did that. */
extern bool commit_intent_delete(CommitIntent *intent);

/* Deletes the rows of this transaction's attempts that have not been retracted. */
extern void commit_intent_delete_own(void);

/* Updates the unresolved rows of a server after ALTER SERVER ... RENAME. */
extern void commit_intent_rename_server(const char *from, const char *to);

/*
 * Reloads the table into *current, in the current memory context, and looks
 * for the commit.  The outcome is unknown if the table is gone.  Raises the
 * errors of the catalog and its store.
 */
extern CommitOutcome commit_intent_outcome(const CommitIntent *intent,
										   Catalog *catalog, TableHandle *current);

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
