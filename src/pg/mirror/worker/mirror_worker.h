/*
 * The background processes that refresh mirrors.
 */
#ifndef LAKE_MIRROR_WORKER_H
#define LAKE_MIRROR_WORKER_H

#include "pg/maintenance/worker.h"

extern const WorkerTask mirror_worker_task;

/* The task's entry point.  The argument is the database's OID. */
extern PGDLLEXPORT void lakefdw_mirror_worker_main(Datum database);

#endif							/* LAKE_MIRROR_WORKER_H */
