/*
 * Inserting rows from several processes, for INSERT and COPY.
 */
#ifndef LAKE_SHARED_INSERT_H
#define LAKE_SHARED_INSERT_H

#include "nodes/execnodes.h"

#include "pg/executor/modify/inserter.h"
#include "pg/transaction/shared_write.h"

/* Can an INSERT run in parallel mode, as far as its own expressions are concerned? */
extern bool shared_insert_admits_query(Query *query);

/*
 * Can workers convert the columns of a table, check its constraints, and
 * evaluate these defaults?
 */
extern bool shared_insert_admits_table(Relation rel, List *defaults);

/*
 * Can the rows of a lake table bypass the server's ExecInsert()?  Not if it
 * has triggers or generated columns, or is a partition.
 */
extern bool shared_insert_is_possible(Relation rel);

/* Checks a row against the constraints of such a table. */
extern void shared_insert_check(ResultRelInfo *result, EState *estate, TupleTableSlot *row);

/* In a worker, returns a palloc'd inserter for a log of its own. */
extern Inserter *shared_insert_attach(SharedWrite *shared);

/*
 * Each process calls this after the last of its rows, and so leaves the write.
 * A worker passes their number.
 */
extern void shared_insert_finish(SharedWrite *shared, const Inserter *inserter, uint64 rows);

/* What the workers have inserted */
typedef struct WorkerTotals
{
	uint64		rows;
	uint64		files;
} WorkerTotals;

/*
 * Once the workers have finished, adds their rows and files to the leader's
 * log.  shared may be NULL.
 */
extern WorkerTotals shared_insert_collect(SharedWrite *shared, const Inserter *inserter);

#endif							/* LAKE_SHARED_INSERT_H */
