/*
 * Checks that raise a feature_not_supported error if a statement uses a
 * system column, other than tableoid, of a lake table.
 */
#ifndef LAKE_SYSTEM_COLUMNS_H
#define LAKE_SYSTEM_COLUMNS_H

#include "nodes/execnodes.h"
#include "nodes/pathnodes.h"

/*
 * Checks the attributes that a scan of the named table must return, offset as
 * by pull_varattnos().  Returns attnums after deleting a ctid that only a row
 * mark needs.  The target of an UPDATE or DELETE keeps its ctid to identify
 * the row.
 */
extern Bitmapset *system_columns_check_scan(PlannerInfo *root, RelOptInfo *baserel,
											const char *name, Bitmapset *attnums,
											bool is_target);

/* Checks an UPDATE or DELETE, before the row identity has been added to it. */
extern void system_columns_check_target(PlannerInfo *root, Relation relation);

/*
 * Checks RETURNING and check options. relid names the table in the message.
 */
extern void system_columns_check_plan(const ModifyTable *plan, Oid relid);

/* Checks an expression on one row of the named table, whose Vars have varno 1. */
extern void system_columns_check_expression(const char *name, Node *expression);

/* Checks the WHEN conditions of triggers.  event is a TRIGGER_TYPE bit. */
extern void system_columns_check_triggers(const ResultRelInfo *result,
										  int event);

#endif							/* LAKE_SYSTEM_COLUMNS_H */
