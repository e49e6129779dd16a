/*
 * The background process that starts a maintenance worker for each database.
 */
#ifndef LAKE_LAUNCHER_H
#define LAKE_LAUNCHER_H

#include "pg/maintenance/worker.h"

/* Registers the launcher and its task, if the library is being preloaded. */
extern void launcher_init(const WorkerTask *task);

/* Returns why the launcher starts no workers, or NULL. */
extern const char *launcher_find_obstacle(void);

/* The launcher's entry point.  The argument is unused. */
extern PGDLLEXPORT void lakefdw_launcher_main(Datum arg);

#endif							/* LAKE_LAUNCHER_H */
