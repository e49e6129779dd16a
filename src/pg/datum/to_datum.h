/*
 * Building the converter of a column, recursively for nested types.
 */
#ifndef LAKE_TO_DATUM_H
#define LAKE_TO_DATUM_H

#include "pg/datum/converter.h"
#include "types/type.h"

/*
 * Throws 0A000 or 42804, naming column and types, when the pair is not
 * readable.
 */
extern ColumnConverter *column_converter_create(MemoryContext context,
												const LakeType *type,
												Oid type_oid, int32 typmod,
												const char *column_name);

/* Returns whether conversion evaluates domain constraints, at any depth. */
extern bool column_converter_checks_domains(const ColumnConverter *converter);

/* Turns those checks off, for values that no query result depends on. */
extern void column_converter_ignore_domains(ColumnConverter *converter);

#endif							/* LAKE_TO_DATUM_H */
