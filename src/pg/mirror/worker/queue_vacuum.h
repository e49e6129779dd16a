/*
 * Vacuuming a private table whose rows last for seconds.
 */
#ifndef LAKE_QUEUE_VACUUM_H
#define LAKE_QUEUE_VACUUM_H

/* Vacuums such a table unless it is small.  It must be locked in SHARE UPDATE EXCLUSIVE mode. */
extern void queue_vacuum(Oid relid);

#endif							/* LAKE_QUEUE_VACUUM_H */
