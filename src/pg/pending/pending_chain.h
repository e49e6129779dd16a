/*
 * Several commits to one lake table in a transaction: changes of its history,
 * with rows before and after them, and rows of several branches.
 */
#ifndef LAKE_PENDING_CHAIN_H
#define LAKE_PENDING_CHAIN_H

#include "pg/pending/pending_table.h"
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

/* has anything been done to rows or history that is there still? */
extern bool pending_has_changes(const PendingTable *table);

/*
 * What a commit is made with, of the table's rows (changes), or of what the
 * caller adds.
 */
extern CommitOptions *pending_commit_options(PendingTable *table,
											 const ChangeSet *changes);

/*
 * Ends the log, for another branch or a change of history that options describe
 * (NULL: none), and returns the next one.  *attempt, unless NULL: what came of
 * the change.  Returns the same log if there was nothing to change.
 */
extern PendingTable *pending_end_log(PendingTable *table,
									 const LakeRelation *relation,
									 CommitOptions *options,
									 CommitAttempt *attempt);

/* the former log again, since the subtransaction that ended it is taken back */
extern PendingTable *pending_resume_log(PendingTable *table);

#endif							/* LAKE_PENDING_CHAIN_H */
