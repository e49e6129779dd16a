/*
 * Mirrors as the wrapper sees them.
 */
#ifndef LAKE_MIRROR_HOOKS_H
#define LAKE_MIRROR_HOOKS_H

#include "table/catalog.h"

/* Does the service of a catalog expire snapshots itself? */
extern bool mirror_service_maintains(const Catalog *catalog);

/* Sets replica_table and replica_write. */
extern void mirror_hooks_install(void);

#endif							/* LAKE_MIRROR_HOOKS_H */
