/*
 * Keeps tables out of directories whose files would become their orphans.
 */
#ifndef LAKE_EMPTY_DIRECTORY_H
#define LAKE_EMPTY_DIRECTORY_H

#include "pg/cleanup/known_tables.h"
#include "table/catalog.h"

/*
 * Throws 42P17 if a directory of table has files that would become its orphans.
 * before has the directories that it already owns, and is NULL for a new table.
 */
extern void placement_check_empty(const KnownTable *table, const KnownTable *before);

/*
 * Makes that check, if listing works, for a table that a catalog's server has
 * just placed.  Its location and vended credentials are not known earlier.
 */
extern void placement_check_created(const KnownTable *entry, Catalog *catalog,
									const TableCommit *commit);

#endif							/* LAKE_EMPTY_DIRECTORY_H */
