/*
 * Chains of commits to one table, for transactions that change its history or
 * properties, or write to several of its branches.
 */
#ifndef LAKE_PENDING_CHAIN_H
#define LAKE_PENDING_CHAIN_H

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"
#include "table/changes.h"

/*
 * Returns the options, in the log's memory context, for a commit of changes.
 * If changes is NULL, the caller fills in a history or property change.
 */
extern CommitOptions *pending_commit_options(PendingTable *table,
											 const ChangeSet *changes);

/*
 * Turns the log into a commit, applies the history or property change in
 * options (if not NULL), and returns a new log for the relation's branch.  If
 * the change has no effect, returns the old log instead.  *attempt, if not
 * NULL, receives the result.  Throws 55000 if the change is not possible.
 */
extern PendingTable *pending_end_log(PendingTable *table,
									 const LakeRelation *relation,
									 CommitOptions *options,
									 CommitAttempt *attempt);

/*
 * Undoes pending_end_log() when its subtransaction rolls back: discards this
 * log and its files, and reopens and returns the previous log.
 */
extern PendingTable *pending_resume_log(PendingTable *table);

#endif							/* LAKE_PENDING_CHAIN_H */
