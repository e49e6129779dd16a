/*
 * Proving that the conditions of a query on a transparent table exclude its old rows.
 */
#ifndef LAKE_LAKE_EXCLUSION_H
#define LAKE_LAKE_EXCLUSION_H

#include "pg/mirror/boundary.h"
#include "pg/pushdown/quals/push_scope.h"

/*
 * Can no row of a mirror below the boundary satisfy all of the quals?  values supplies their varno
 * and evaluates their literals; its other members are ignored.  Makes no request to the lake.
 */
extern bool lake_is_excluded(const Mirror *mirror, const Boundary *boundary, const List *quals,
							 PushScope values);

/*
 * If a qual is "time < boundary", and that boundary is -infinity for keys that no old row has,
 * returns its expression.  Otherwise returns NULL.
 */
extern Expr *lake_key_boundary(const Expr *qual);

#endif							/* LAKE_LAKE_EXCLUSION_H */
