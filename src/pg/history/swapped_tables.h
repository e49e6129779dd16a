/*
 * Refusing the repair of a schema in which a table has taken the name of a renamed one.
 */
#ifndef LAKE_SWAPPED_TABLES_H
#define LAKE_SWAPPED_TABLES_H

#include "pg/history/common/selection.h"
#include "pg/relation/relation.h"

/*
 * Returns the names that altered tables had at the start of a selection, for swapped_table_check().
 * Both functions leave memory in the current context.
 */
extern List *former_names_list(const CommitSelection *selection);

/*
 * Raises 55000 if another table, which exists or is recoverable, had a table's name at the start of
 * a selection and has lost it in the selected period.
 */
extern void swapped_table_check(const LakeRelation *relation, const List *former_names,
								const CommitSelection *selection);

#endif							/* LAKE_SWAPPED_TABLES_H */
