/*
 * IMPORT FOREIGN SCHEMA, and CREATE FOREIGN TABLE without columns.
 */
#ifndef LAKE_IMPORT_H
#define LAKE_IMPORT_H

#include "nodes/parsenodes.h"

/* Gives a new foreign table without columns those of its lake table. */
extern void import_columns(Oid relid);

extern List *lakeImportForeignSchema(ImportForeignSchemaStmt *stmt,
									 Oid server_oid);

#endif							/* LAKE_IMPORT_H */
