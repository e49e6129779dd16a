/*
 * Refusing a merge that would discard what a clone has written to a column that its source lacks.
 */
#ifndef LAKE_DROPPED_COLUMNS_H
#define LAKE_DROPPED_COLUMNS_H

#include "pg/clone/merge_checks.h"

/* Raises 55000 if that is so, unless the merge is forced. */
extern void merge_check_dropped_columns(const TableMerge *merge);

#endif							/* LAKE_DROPPED_COLUMNS_H */
