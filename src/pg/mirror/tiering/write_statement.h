/*
 * The running statements that may change or lock rows of transparent tables.
 */
#ifndef LAKE_WRITE_STATEMENT_H
#define LAKE_WRITE_STATEMENT_H

#include "executor/execdesc.h"
#include "lib/ilist.h"

#include "pg/mirror/mirror.h"

typedef struct WriteStatement
{
	dlist_node	node;
	MemoryContext context;		/* owns this; an error deletes it */
	MemoryContextCallback unlink;
	const QueryDesc *query;
	CommandId	recall_command; /* the last one that its snapshot sees */
	List	   *announced;		/* OIDs of mirrors; see tier_lock.h */
	List	   *pinned;			/* those whose old rows it has locked */
	int64		recalled_rows;
	int64		conflict_lookups;	/* see upsert_recall.c */
	struct BatchRecall *batch_recall;	/* likewise; may be NULL */
	struct ReadAhead *read_ahead;	/* see read_ahead.c; may be NULL */
	bool		is_started;		/* is it past any restart? */
} WriteStatement;

/*
 * Registers a query that is about to start, if it may recall rows.  Advances the command ID of
 * query->snapshot.
 */
extern void write_statement_begin(QueryDesc *query);

/* Notes that a query, which need not be registered, will not start again. */
extern void write_statement_started(const QueryDesc *query);

/* Releases the locks of a query that has ended, unless it is about to start again. */
extern void write_statement_end(const QueryDesc *query);

/* Return the statement with this query, or with the active snapshot's command ID, or NULL. */
extern WriteStatement *write_statement_of(const QueryDesc *query);
extern WriteStatement *write_statement_active(void);

/* Keeps all rows of a table from being evicted until the statement ends. */
extern void write_statement_pin(WriteStatement *statement, const Mirror *mirror);

/* Pushes the snapshot of an executor, in a form that does not see its statement's recalls. */
extern void write_statement_push_snapshot(const EState *estate);

/* Counts a row that a statement has inserted under its recall_command. */
extern void write_statement_note_recall(WriteStatement *statement);

/* Has this transaction recalled any row, or inserted the heap tuple in a slot by a recall? */
extern bool write_statement_any_recalled(void);
extern bool write_statement_has_recalled(TupleTableSlot *row);

#endif							/* LAKE_WRITE_STATEMENT_H */
