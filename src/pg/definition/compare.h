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
 */
extern Definition *definition_rewind(const Definition *definition, const LakeSchema *schema);

/* Returns the DefinedColumns of a clone that its source lacks. */
extern List *definition_added_columns(const Definition *clone, const Definition *source);

/*
 * Returns a DETAIL about the differences, or NULL.  Ignores added columns, comments, triggers, the
 * names of constraints, the parameters of sequences, and the order and settings of columns.
 */
extern const char *definition_compare(const Definition *clone, const Definition *source);

/* Returns a hash of all that would be compared, and of the lake schema's id. */
extern int64 definition_digest(const Definition *definition);

#endif							/* LAKE_DEFINITION_COMPARE_H */
