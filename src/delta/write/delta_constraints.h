/*
 * The CHECK constraints and invariants of a Delta table.
 *
 * Delta protocol, "CHECK Constraints" and "Column Invariants".
 */
#ifndef LAKE_DELTA_CONSTRAINTS_H
#define LAKE_DELTA_CONSTRAINTS_H

#include "delta/read/delta_table.h"

/*
 * Returns WriteOptions.row_check, in arena, or NULL if there is nothing to check.  Unless
 * known is NULL, the conditions that it has too are left out.
 */
extern const RowCheck *delta_row_check(LakeArena *arena, const DeltaDefinition *definition,
									   const DeltaDefinition *known);

/*
 * Throws CHECK unless all rows of a version pass a result of delta_row_check() for the same
 * schema.  Uses arena for temporary memory.
 */
extern void delta_check_rows(LakeArena *arena, ObjectStore *store, const RowCheck *check,
							 const DeltaTable *version);

/*
 * Throws UNSUPPORTED if a result of delta_row_check(), which may be NULL, depends on the
 * column with this index.  action is a verb for the message.
 */
extern void delta_check_unconstrained(LakeArena *arena, const RowCheck *check, int column,
									  const char *action);

#endif							/* LAKE_DELTA_CONSTRAINTS_H */
