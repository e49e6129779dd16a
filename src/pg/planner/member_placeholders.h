/*
 * Moves the selection of struct members from a query's target list to the scan.
 */
#ifndef LAKE_MEMBER_PLACEHOLDERS_H
#define LAKE_MEMBER_PLACEHOLDERS_H

#include "nodes/pathnodes.h"

/* Wraps rel's members in placeholders.  The arguments are those of build_simple_rel_hook. */
extern void member_placeholders_add(PlannerInfo *root, Oid relid, bool is_parent, RelOptInfo *rel);

#endif							/* LAKE_MEMBER_PLACEHOLDERS_H */
