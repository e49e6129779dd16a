/*
 * Finding calls of lake.at and lake.changes in FROM, and converting them into
 * scans.
 */
#ifndef LAKE_CALLS_H
#define LAKE_CALLS_H

#include "fdw/fdw.h"

/* ---- time_travel.c ---- */

typedef enum KnownFunction
{
	FUNCTION_OTHER,
	FUNCTION_AT,
	FUNCTION_CHANGES
} KnownFunction;

/* Tells whether a function is lake.at, lake.changes or neither. */
extern KnownFunction time_travel_identify(Oid function);

/*
 * Turns rte, the entry number varno of query, from a call of lake.at into a
 * reference to the table.  Privileges are checked against view_owner, or
 * against the current user if that is InvalidOid.
 */
extern void time_travel_convert_call(Query *query, RangeTblEntry *rte,
									 Index varno, const FuncExpr *call,
									 Oid view_owner);

/* Simplifies the call of lake.at_pin that the conversion puts around a selector. */
extern Node *time_travel_unwrap_selector(PlannerInfo *root,
										 const FuncExpr *wrapper);

/* ---- call_owner.c ---- */

/* Installs the hook that marks the calls in new views, rules and policies. */
extern void call_owner_init(void);

/*
 * Returns the role whose privileges apply to a call that is stored in a view or
 * rule, and "otherwise" for any other call.  InvalidOid means the current user.
 */
extern Oid	call_owner(const FuncExpr *call, Oid otherwise);

/* The same for tables that the query of a view reads; the view is locked. */
extern Oid	call_owner_of_view(Oid view);

/* Is the call stored in a row-level security policy? */
extern bool call_is_in_policy(const FuncExpr *call);

/* Returns the role for such a call, which is in the query that root plans. */
extern Oid	call_owner_in_policy(const PlannerInfo *root, const FuncExpr *call);

/* ---- call_planner.c ---- */

/* Installs the planner hook that converts the calls. */
extern void call_planner_init(void);

#endif							/* LAKE_CALLS_H */
