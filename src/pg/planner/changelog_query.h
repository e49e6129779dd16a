/*
 * Expansion of lake.changes() in FROM into a subquery.
 */
#ifndef LAKE_CHANGELOG_QUERY_H
#define LAKE_CHANGELOG_QUERY_H

#include "nodes/parsenodes.h"

/*
 * Changes rte in place from a call of lake.changes into a subquery.
 * Privileges are checked against view_owner, or against the current user if
 * that is InvalidOid.  Raises an error if the call does not name a lake
 * table.
 */
extern void changelog_convert_call(RangeTblEntry *rte, const FuncExpr *call,
								   Oid view_owner);

/*
 * Returns false unless rte is the table in such a subquery.  Otherwise sets
 * *from and *to to the call's snapshot arguments, or to null constants.  They
 * are suitable only for estimates.
 */
extern bool changelog_bounds(const RangeTblEntry *rte, Expr **from, Expr **to);

#endif							/* LAKE_CHANGELOG_QUERY_H */
