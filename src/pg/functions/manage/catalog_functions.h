/*
 * Argument handling for SQL functions that take a server and a table name.
 */
#ifndef LAKE_CATALOG_FUNCTIONS_H
#define LAKE_CATALOG_FUNCTIONS_H

#include "foreign/foreign.h"

#include "pg/config/option.h"
#include "table/catalog.h"

/*
 * Looks up a foreign server, and raises an error unless it uses lakefdw.  The
 * result is palloc'd.
 */
extern ForeignServer *get_lake_server(const char *name);

/* Like get_lake_server(), but also require the privileges of its owner. */
extern ForeignServer *get_own_server(const char *name);

/*
 * Splits a UTF-8 name such as "a.b.table" at its last dot.  *table points into
 * a palloc'd copy.  Raises an error if there is no dot or a part is empty.
 */
extern void split_lake_ident(const char *ident, TableIdent *table);

/*
 * Checks that this transaction can drop or rename a table; action is that verb.
 * Raises 55006 if it has pending changes to the table, and 25001 if it could
 * roll back but the catalog cannot.
 */
extern void check_entry_removable(const Catalog *catalog, const LakeServerOptions *server,
								  TableIdent table, const char *action);

/*
 * Adds an existing table to a catalog, given its metadata file in UTF-8, after checking the
 * current user's privileges.  Returns that version, in the current memory context.
 */
extern const LakeTable *register_lake_table(const char *server_name, TableIdent ident,
											const char *location);

#endif							/* LAKE_CATALOG_FUNCTIONS_H */
