/*
 * DEFAULT clauses of imported columns.
 */
#ifndef LAKE_IMPORT_DEFAULT_H
#define LAKE_IMPORT_DEFAULT_H

#include "access/attnum.h"

#include "types/type.h"

/*
 * Returns the field's write-default as a palloc'd SQL literal for a column of
 * the given type, or NULL if there is none.  A default that is invalid
 * or has no exact value in that type also yields NULL.
 */
extern char *import_default_literal(const LakeField *field, Oid type_oid, int32 typmod);

/*
 * Likewise, but for such a default returns an expression that raises an error, so that the table
 * can still be imported and read.
 */
extern char *import_default_expression(const LakeField *field, const char *type_name);

/*
 * Makes the field's write-default the DEFAULT of a column that was declared by
 * hand, unless the column or its domain has one.  The table must be locked.
 */
extern void import_column_default(Oid relid, AttrNumber attnum,
								  const LakeField *field);

#endif							/* LAKE_IMPORT_DEFAULT_H */
