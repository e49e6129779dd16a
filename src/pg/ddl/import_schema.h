/*
 * IMPORT FOREIGN SCHEMA, which also records the tables that it leaves out.
 */
#ifndef LAKE_IMPORT_SCHEMA_H
#define LAKE_IMPORT_SCHEMA_H

#include "nodes/parsenodes.h"

/*
 * ImportForeignSchema callback.  Returns a list of palloc'd CREATE FOREIGN
 * TABLE statements, and may extend stmt's LIMIT TO list.  A table that cannot be
 * loaded is skipped with a warning, unless that list names it.  An outage, bad
 * credentials and a missing namespace are errors.
 */
extern List *lakeImportForeignSchema(ImportForeignSchemaStmt *stmt, Oid server_oid);

#endif							/* LAKE_IMPORT_SCHEMA_H */
