/*
 * The subquery that takes the place of a transparent table in a query.
 *
 * Results are in the current memory context.
 */
#ifndef LAKE_TIER_UNION_H
#define LAKE_TIER_UNION_H

#include "nodes/parsenodes.h"

#include "pg/mirror/mirror.h"

typedef enum TierRows
{
	TIER_ALL_ROWS,
	TIER_OLD_ROWS				/* the lake's below the boundary, hot or cold,
								 * apart from the queued ones */
} TierRows;

/*
 * Returns the mirror of the table that an entry names, if that is transparent or a partition of a
 * transparent table.  Returns NULL for lakefdw's own entries, and for ONLY of a partitioned table.
 */
extern Mirror *tier_union_mirror(const RangeTblEntry *rte);

/*
 * Replaces the entry of a transparent table by a subquery for some of its rows, under the same
 * policies.  TIER_OLD_ROWS drops the entry's privilege checks.  All nodes of the query are
 * replaced by copies.  Locks the mirror.  Raises 42501 if those fail, 0A000 for TABLESAMPLE, and
 * 55000 if the mirror lacks a column.
 */
extern void tier_union_replace(Query *query, Index rtindex, const Mirror *mirror, TierRows rows);

/*
 * Returns a SELECT from all rows of a transparent table, with its owner's privileges and without
 * policies.  The table has range table index 1.
 */
extern Query *tier_select_from_source(const Mirror *mirror, const List *exprs, Expr *qual);

/*
 * Returns the index, from 0, of the column of a transparent table's UNION ALL that tells whether a
 * row counts, or -1 for another entry.  Later rewrites can append columns.
 */
extern int	tier_union_condition(const RangeTblEntry *rte);

/* Is this the entry of a transparent table's UNION ALL, which has become an append relation? */
extern bool tier_union_is_entry(const RangeTblEntry *rte);

/* Returns a SELECT of some expressions from one range table entry.  qual may be NULL. */
extern Query *tier_select(RangeTblEntry *rte, const List *exprs, Expr *qual);

/* Returns the entry for a subquery. */
extern RangeTblEntry *tier_subquery_entry(Query *subquery, const char *name);

/* Returns an entry for one row without columns. */
extern RangeTblEntry *tier_empty_entry(void);

#endif							/* LAKE_TIER_UNION_H */
