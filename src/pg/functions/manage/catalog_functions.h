/*
 * lake.tables(), lake.register_table() and lake.create_namespace(): what is in a
 * server's catalog.
 */
#ifndef LAKE_CATALOG_FUNCTIONS_H
#define LAKE_CATALOG_FUNCTIONS_H

#include "foreign/foreign.h"

#include "table/catalog.h"

/* a server by its name, which must be one of ours (42809) */
extern ForeignServer *get_lake_server(const char *name);

/* the same, for who has the privileges of its owner (42501) */
extern ForeignServer *get_own_server(const char *name);

/*
 * "ns.table", "a.b.table" in UTF-8: split at the last dot; throws 42602 when a
 * level is empty
 */
extern void split_lake_ident(const char *ident, TableIdent *table);

#endif							/* LAKE_CATALOG_FUNCTIONS_H */
