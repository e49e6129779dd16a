/*
 * Expressions for the number of rows that a query with LIMIT reads.  They are null for all rows.
 */
#ifndef LAKE_ROW_COUNT_H
#define LAKE_ROW_COUNT_H

#include "nodes/parsenodes.h"

/* Returns LIMIT plus OFFSET, for a query that has the former. */
extern Node *row_count_of(const Query *query);

/* Returns such a number plus some more rows. */
extern Node *row_count_plus(Node *count, int64 more);

#endif							/* LAKE_ROW_COUNT_H */
