/*
 * Having a catalog's server delete the files of a table.
 */
#ifndef LAKE_CATALOG_PURGE_H
#define LAKE_CATALOG_PURGE_H

#include "pg/cleanup/known_tables.h"

/*
 * Drops a table and its files with purge_table of table->catalog.  version is
 * its current metadata.  Throws 55000, and changes nothing, unless all of the
 * files may be deleted immediately.
 */
extern void catalog_purge(const KnownTable *table, const LakeTable *version);

/* Throws 55000 for a table that cannot be purged.  obstacle is the DETAIL. */
extern void purge_reject(const KnownTable *table, const char *obstacle, const char *hint);

#endif							/* LAKE_CATALOG_PURGE_H */
