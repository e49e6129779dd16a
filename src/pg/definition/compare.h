/*
 * Comparing definitions from definition_read_lake(), and deriving earlier ones.
 *
 * Results are in the current memory context.
 */
#ifndef LAKE_DEFINITION_COMPARE_H
#define LAKE_DEFINITION_COMPARE_H

#include "pg/definition/definition.h"

/*
 * Returns the definition with the columns of an earlier schema.  Those that have not changed keep
 * their types and defaults.  The constraints are the present ones, and need not hold.
 * With widens, each column instead gets a type that accepts all values of its field.
 */
extern Definition *definition_rewind(const Definition *definition, const LakeSchema *schema,
									 bool widens);

/*
 * Returns the schema with which a clone was created, if it has at most gained columns since it had
 * this digest.  Otherwise returns NULL.
 */
extern const LakeSchema *definition_find_base(const Definition *clone, int64 digest);

/*
 * Returns the column of a clone or its source that corresponds to one of the other, or NULL.  The
 * fields of base, which may be NULL, are paired by id, and the others by name.
 */
extern const DefinedColumn *definition_counterpart(const Definition *table,
												   const DefinedColumn *column,
												   const LakeSchema *base);

/* Returns the DefinedColumns of a clone that are neither in such a base nor in its source. */
extern List *definition_added_columns(const Definition *clone, const Definition *source,
									  const LakeSchema *base);

/* Returns a DETAIL if the source has another column with the name of one that is not in base. */
extern const char *definition_compare_added(const Definition *clone, const Definition *source,
											const LakeSchema *base);

/*
 * Returns a DETAIL about the differences, or NULL.  Ignores added columns, comments, triggers, the
 * names of constraints, the parameters of sequences, and the order and settings of columns.
 */
extern const char *definition_compare(const Definition *clone, const Definition *source);

/* Returns a hash of all that would be compared, and of the lake schema's id. */
extern int64 definition_digest(const Definition *definition);

#endif							/* LAKE_DEFINITION_COMPARE_H */
