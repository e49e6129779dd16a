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

#endif							/* LAKE_KEY_BOUNDARY_H */
