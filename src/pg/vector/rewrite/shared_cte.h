/*
 * Rewrites of CTEs that have several references.
 */
#ifndef LAKE_SHARED_CTE_H
#define LAKE_SHARED_CTE_H

#include "nodes/parsenodes.h"

/* Inlines or restricts the CTEs that one query level defines, in place. */
extern void rewrite_shared_ctes(Query *query);

#endif							/* LAKE_SHARED_CTE_H */
