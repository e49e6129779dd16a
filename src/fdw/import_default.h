/*
 * DEFAULT clauses of imported columns.
 */
#ifndef LAKE_IMPORT_DEFAULT_H
#define LAKE_IMPORT_DEFAULT_H

#include "table/type.h"

/*
 * Returns the field's write-default as a palloc'd SQL literal for a column of
 * the SQL type type_name, or NULL if there is none.  A default that is invalid
 * or has no exact value in that type also gives NULL, with a warning, so that
 * the table can still be imported and read.
 */
extern char *import_default_literal(const LakeField *field,
									const char *type_name);

#endif							/* LAKE_IMPORT_DEFAULT_H */
