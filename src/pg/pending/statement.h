/*
 * The statements and cursors that are open in a transaction that has pending
 * lake changes.
 */
#ifndef LAKE_STATEMENT_H
#define LAKE_STATEMENT_H

#include "nodes/execnodes.h"

typedef struct OpenStatement
{
	dlist_node	node;
	const EState *estate;
	CommandId	curcid;			/* command ID of its snapshot */
	List	   *targets;		/* StatementTarget */
	List	   *locking_scans;	/* LakeScan; see statement_start.c */
	MemoryContextCallback callback;
} OpenStatement;

/*
 * Records that a statement, or a STABLE function that it calls, may read lake
 * tables with its snapshot until the executor state is freed.  Repeated calls
 * return the same entry.
 */
extern OpenStatement *statement_register(EState *estate);

/*
 * Returns the highest command ID, up to limit, in the snapshot of a registered
 * statement, or FirstCommandId if there is none.
 */
extern CommandId statement_newest_snapshot(CommandId limit);

#endif							/* LAKE_STATEMENT_H */
