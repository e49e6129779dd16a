/*
 * Having a catalog's server delete the files of a table.
 */
#ifndef LAKE_CATALOG_PURGE_H
#define LAKE_CATALOG_PURGE_H

#include "pg/cleanup/recorded_directories.h"

/*
 * Drops a table and its files with purge_table of table->catalog.
 * Throws 55000, and changes nothing, unless all of the
 * files may be deleted immediately.
 */
extern void catalog_purge(const CleanupTable *table);

/* Throws 55000 for a table that cannot be purged.  obstacle is the DETAIL. */
extern void purge_reject(const CleanupTable *table, const char *obstacle, const char *hint);

#endif							/* LAKE_CATALOG_PURGE_H */
