/*
 * Keeping a cloned view from changing relations that are not clones.
 */
#ifndef LAKE_VIEW_GUARD_H
#define LAKE_VIEW_GUARD_H

#include "nodes/parsenodes.h"

/* Makes a new view with this query read-only if a write to it would leave its schema. */
extern void view_guard_add(Oid view, Query *query);

#endif							/* LAKE_VIEW_GUARD_H */
