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
