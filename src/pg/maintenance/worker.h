/*
 * The background processes that make one pass over the tables or the mirrors of a database.
 */
#ifndef LAKE_WORKER_H
#define LAKE_WORKER_H

/* Asks a worker to roll back its transaction, unless it is committing. */
#define WORKER_YIELD_SIGNAL SIGUSR2

/* The worker's entry point.  The argument is the database's OID. */
extern PGDLLEXPORT void lakefdw_worker_main(Datum database);

/* Likewise for a mirror worker, which finds its WorkerVisit in bgw_extra. */
extern PGDLLEXPORT void lakefdw_mirror_worker_main(Datum database);

#endif							/* LAKE_WORKER_H */
