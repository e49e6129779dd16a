/*
 * IMPORT FOREIGN SCHEMA, and CREATE FOREIGN TABLE without columns.
 */
#ifndef LAKE_IMPORT_H
#define LAKE_IMPORT_H

#include "nodes/parsenodes.h"

#include "table/format.h"

/*
 * Adds the lake table's columns to a new foreign table that has none.  Raises
 * an error if the lake table cannot be opened.
 */
extern void import_columns(Oid relid);

/*
 * ImportForeignSchema callback.  Returns a list of palloc'd CREATE FOREIGN
 * TABLE statements, and may extend stmt's LIMIT TO list.  Unreadable tables
 * are skipped with a warning; a missing namespace is an error.
 */
extern List *lakeImportForeignSchema(ImportForeignSchemaStmt *stmt,
									 Oid server_oid);

/*
 * Returns the SQL definition of a column for a field, and sets *name to its
 * name.  Returns NULL, with a notice, if the field cannot be imported.
 */
extern char *import_column_definition(const LakeTable *table, const LakeField *field,
									  const char *table_name, const char **name);

#endif							/* LAKE_IMPORT_H */
