/*
 * Committing and aborting lake changes with the PostgreSQL transaction.
 */
#ifndef LAKE_XACT_H
#define LAKE_XACT_H

#include "pg/relation/relation.h"

/* Registers the transaction callbacks.  Call once, at load time. */
extern void xact_init(void);

/* Keeps our commit ahead of those of other wrappers.  Call after each statement. */
extern void xact_end_statement(void);

/*
 * Makes our callback the first to run at commit, so that a conflict is raised
 * before other wrappers commit their remote transactions.
 */
extern void xact_run_first(void);

/*
 * Commits the pending changes to a table now, as COMMIT would, and lets the
 * transaction continue.  This gives up atomicity and isolation, so the table must be
 * one that nobody else uses.  Raises 25001 if another table has pending changes, and the
 * errors of COMMIT.
 */
extern void xact_commit_scratch(const LakeRelation *relation);

/*
 * Forgets the transaction's use of such a table.  Call this after rolling back a
 * subtransaction in which xact_commit_scratch() was called.
 */
extern void xact_forget_scratch(const LakeRelation *relation);

#endif							/* LAKE_XACT_H */
