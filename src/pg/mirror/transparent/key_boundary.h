/*
 * Leaving the lake out of a query that looks for a key which no old row has.
 */
#ifndef LAKE_KEY_BOUNDARY_H
#define LAKE_KEY_BOUNDARY_H

#include "nodes/parsenodes.h"

#include "pg/mirror/mirror.h"

/*
 * Returns the expression for the boundary at which a query level divides the rows of a transparent
 * table.  It has the base type of the tiering column, and no Vars.
 */
extern Expr *key_boundary_expression(const Mirror *mirror, const Query *query, Index rtindex);

/*
 * Tells such a call that the query drops the rows whose column, a Var of table relid, sorts after a
 * cutoff by the operator "order".  The cutoff must not change during an execution.  Does nothing
 * unless the summary has the range of that column.
 */
extern void key_boundary_add_cutoff(FuncExpr *call, Oid relid, Expr *column, Oid order,
									Param *cutoff);

#endif							/* LAKE_KEY_BOUNDARY_H */
