/*
 * Deriving a lake field from a column, for CREATE FOREIGN TABLE and ADD COLUMN.
 */
#ifndef LAKE_COLUMN_FIELD_H
#define LAKE_COLUMN_FIELD_H

#include "access/attnum.h"
#include "nodes/nodes.h"

#include "types/value.h"

/*
 * Returns the new field (LAKE_NEW_FIELD) for a column of a locked table, or for
 * an attribute of a composite type, in the current memory context.  path names
 * it in messages.  If with_default, a constant DEFAULT becomes its
 * write-default.  Raises an error if the type cannot be stored.
 */
extern LakeField column_lake_field(Oid relid, AttrNumber attnum, const char *path,
								   bool with_default);

/*
 * Gives the result of column_lake_field() for a table's column the lake type that
 * extension_type_storage() chooses, if there is one and the column's options allow it.
 */
extern void column_use_extension_type(LakeField *field, Oid relid, AttrNumber attnum,
									  bool allows_spatial);

/* Can a column of a type have this value, which may be NULL, of the option lake_type? */
extern bool column_allows_lake_type(Oid type_oid, const char *lake_type);

/* Returns the UTF-8 name for a top-level field, with a notice if it is escaped. */
extern const char *column_lake_name(const char *attribute);

/*
 * Returns a column's default, identity or generation expression, or the default
 * of its domain, or NULL.
 */
extern Node *column_default_expression(Oid relid, AttrNumber attnum);

/*
 * Evaluates an expression as a default of a field of the given type, in the
 * current memory context.  Returns NULL if the result is null, cannot be
 * computed, or has no form that other engines understand.
 */
extern LakeJson *column_evaluate_default(Node *expression, const LakeType *type);

/* Likewise for PROPERTY_FILL_VALUE, which other engines do not read. */
extern LakeJson *column_evaluate_fill(Node *expression, const LakeType *type);

/* Returns a column's default as a write-default, or NULL unless it is constant and built in. */
extern LakeJson *column_write_default(Oid relid, AttrNumber attnum, const LakeType *type);

/* Converts a default, which may be NULL, for a field whose type is widened. */
extern LakeJson *column_widen_default(LakeJson *json, const LakeType *from,
									  const LakeType *to);

/* Returns a column's declared array dimensions, which PostgreSQL does not inherit. */
extern int	column_declared_dimensions(Oid relid, const char *name);

#endif							/* LAKE_COLUMN_FIELD_H */
