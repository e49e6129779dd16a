/*
 * The background process that makes one maintenance pass over a database.
 */
#ifndef LAKE_WORKER_H
#define LAKE_WORKER_H

/* Asks a worker to roll back its transaction, unless it is committing. */
#define WORKER_YIELD_SIGNAL SIGUSR2

/* The worker's entry point.  The argument is the database's OID. */
extern PGDLLEXPORT void lakefdw_worker_main(Datum database);

#endif							/* LAKE_WORKER_H */
