/*
 * The procedure lake.refresh_mirrors(), and a worker's pass over the mirrors of a database.
 */
#ifndef LAKE_REFRESH_MIRRORS_H
#define LAKE_REFRESH_MIRRORS_H

#include "pg/maintenance/worker_schedule.h"

/*
 * Refreshes the mirrors that a visit is for, in a series of transactions, and reports failures
 * as warnings.  visit->culprit is kept up to date, in case the process dies.  Returns false if
 * the database has no mirrors.
 */
extern bool refresh_automatically(WorkerVisit *visit);

#endif							/* LAKE_REFRESH_MIRRORS_H */
