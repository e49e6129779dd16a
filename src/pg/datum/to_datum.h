/*
 * Building the converter of a column, recursively for nested types.
 */
#ifndef LAKE_TO_DATUM_H
#define LAKE_TO_DATUM_H

#include "pg/datum/converter.h"
#include "types/type.h"

/*
 * Creates, in context, a converter from a lake type to a PostgreSQL type.
 * type must outlive the converter; column_name is copied for use in messages.
 * Raises an error if the conversion is not supported.
 */
extern ColumnConverter *column_converter_create(MemoryContext context,
												const LakeType *type,
												Oid type_oid, int32 typmod,
												const char *column_name);

/* Returns whether conversion evaluates domain constraints, at any depth. */
extern bool column_converter_checks_domains(const ColumnConverter *converter);

/* Are those exactly the constraints that domain_check_conditions() returns for its type? */
extern bool column_converter_checks_own_domain(const ColumnConverter *converter);

/*
 * Disables domain checks other than those of input functions, for values that
 * no query result depends on.
 */
extern void column_converter_ignore_domains(ColumnConverter *converter);

/*
 * Makes the converter of a scan check the constraints that call user-defined code.  If it must not
 * run them, raises 42501.
 */
extern void column_converter_check_all(ColumnConverter *converter);

/* Also checks the constraints that scans skip (domain_check.c), like a write to a heap table. */
extern void column_converter_validate(ColumnConverter *converter);

#endif							/* LAKE_TO_DATUM_H */
