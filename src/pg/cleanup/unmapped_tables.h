/*
 * Finding the tables of remote catalogs that no foreign table maps.
 */
#ifndef LAKE_UNMAPPED_TABLES_H
#define LAKE_UNMAPPED_TABLES_H

#include "pg/cleanup/known_tables.h"

/*
 * Extends known, a result of known_tables_list(), with the other tables of the
 * remote catalogs that can reach scope, as far as the current role may see them.
 * Errors are recorded in the KnownTables.  This takes a request for each table,
 * so use it only for the final check before a deletion.
 */
extern List *unmapped_tables_add(List *known, const SearchScope *scope);

#endif							/* LAKE_UNMAPPED_TABLES_H */
