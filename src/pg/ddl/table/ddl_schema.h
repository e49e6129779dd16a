/*
 * Deriving the lake schema that results from a DDL command.
 */
#ifndef LAKE_DDL_SCHEMA_H
#define LAKE_DDL_SCHEMA_H

#include "pg/ddl/table/ddl_definition.h"

/*
 * After ddl_bind, returns the lake table's schema with the command's changes,
 * in the current memory context.  fields[i] is set to the field of column i + 1
 * in the result, or NULL.  No field becomes required, since rows must be checked
 * first.  format_version is the one that the table has after the command.
 *
 * Calls ddl_choose_conversion() for each retyped column, and replaces its field if it
 * gets one.  Raises 0A000 for an impossible change of type, and 42701 for a
 * duplicate name.
 */
extern LakeSchema *ddl_derive_schema(TableChange *change, int format_version,
									 LakeField **fields);

/* Widens a field to the wanted type.  Returns false, and spoils it, if that is impossible. */
extern bool ddl_promote_field(LakeField *field, const LakeType *wanted);

#endif							/* LAKE_DDL_SCHEMA_H */
