/*
 * The procedure lake.refresh_mirrors(), and a worker's pass over the mirrors of one owner.
 */
#ifndef LAKE_REFRESH_MIRRORS_H
#define LAKE_REFRESH_MIRRORS_H

#include "nodes/pg_list.h"

#include "pg/maintenance/worker_schedule.h"

/* Returns the sorted OIDs of the roles that own a mirror in this database. */
extern List *refresh_list_owners(void);

/*
 * Refreshes the mirrors that a visit is for, in a series of transactions, and reports failures
 * as warnings.  visit->culprit is kept up to date, in case the process dies.
 */
extern void refresh_automatically(WorkerVisit *visit);

#endif							/* LAKE_REFRESH_MIRRORS_H */
