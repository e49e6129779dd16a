/*
 * Keeping the planner from relying on NOT NULL constraints of lake tables.
 */
#ifndef LAKE_NOT_NULL_H
#define LAKE_NOT_NULL_H

#include "nodes/pathnodes.h"

/* Installs the planner hook. */
extern void not_null_init(void);

/*
 * Finishes the restriction clauses of a lake relation.  GetForeignRelSize must
 * call this before it looks at them.
 */
extern void not_null_prepare_quals(RelOptInfo *rel);

#endif							/* LAKE_NOT_NULL_H */
