/*
 * Checks of a tiered table that wait until their statement or transaction ends.
 *
 * Most are batches of new keys, which keep a bulk load from reading the lake for each row.  Logical
 * replication has no statements, so its batches are checked when it commits.
 */
#ifndef LAKE_PENDING_CHECK_H
#define LAKE_PENDING_CHECK_H

#include "lib/ilist.h"
#include "nodes/parsenodes.h"

typedef struct PendingCheck PendingCheck;

/* Raises an error if a batch has a conflict.  It runs in the batch's memory context. */
typedef void (*CheckFunction) (PendingCheck *batch);

/* The first member of a batch */
struct PendingCheck
{
	dlist_node	node;
	MemoryContext context;		/* owns the batch; a rollback deletes it */
	MemoryContextCallback unlink;
	SubTransactionId subtransaction;	/* invalid once its check has begun */
	uint64		number;			/* see pending_check_count */
	CheckFunction check;
	Oid			object;			/* tells the batches of one function apart */
	bool		awaits_commit;
};

/* The number of batches that this session has begun */
extern uint64 pending_check_count;

/* Makes each transaction run its remaining checks before it commits.  Call this at library load. */
extern void pending_check_init(void);

/* Returns the batch that this subtransaction has begun with these arguments, or NULL. */
extern void *pending_check_find(CheckFunction check, Oid object, bool awaits_commit);

/* Begins such a batch, which has "size" bytes and is otherwise zeroed. */
extern void *pending_check_begin(CheckFunction check, Oid object, bool awaits_commit, Size size);

/* Checks and frees a batch if it has grown large. */
extern void pending_check_limit(PendingCheck *batch);

/* Checks and frees the batches that were begun since pending_check_count had a value. */
extern void pending_check_run(uint64 since);

/* Follows a SET CONSTRAINTS command that has run. */
extern void pending_check_set_constraints(const ConstraintsSetStmt *command);

/* Has such a command deferred any constraint in this transaction? */
extern bool pending_check_has_deferred(void);

#endif							/* LAKE_PENDING_CHECK_H */
