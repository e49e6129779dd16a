/*
 * lake.changes() in FROM: what stands in its place.
 */
#ifndef LAKE_CHANGELOG_QUERY_H
#define LAKE_CHANGELOG_QUERY_H

#include "nodes/parsenodes.h"

/* puts a query over list and table in the place of a call of lake.changes */
extern void changelog_convert_call(RangeTblEntry *rte, const FuncExpr *call,
								   Oid view_owner);

/*
 * The snapshots that a table's entry is to be compared between, as the call gave
 * them, for estimates; false if the entry is none of a changelog's.
 */
extern bool changelog_bounds(const RangeTblEntry *rte, Expr **from, Expr **to);

#endif							/* LAKE_CHANGELOG_QUERY_H */
