/*
 * lake.at() as a scan: turns the function in FROM into the foreign table
 * itself.  call_planner.c finds the calls.
 */
#ifndef LAKE_TIME_TRAVEL_H
#define LAKE_TIME_TRAVEL_H

#include "nodes/pathnodes.h"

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

/*
 * Registers the invalidation callback behind time_travel_depend().
 */
extern void time_travel_init(void);

/*
 * The lake table of a row type, locked for the planner; throws 42809.
 * function: "lake.at", for the messages.
 */
extern Oid	time_travel_relation(Oid type, const char *function);

/*
 * Has queries with the function parsed anew when the table changes, whose row
 * type alone they name.
 */
extern void time_travel_depend(Oid relid, Oid function);

/* throws 0A000 for a call in FROM that is more than a call */
extern void time_travel_refuse_shape(const RangeTblEntry *rte,
									 const char *function);

/* what beside a function that the hook knows is called by that name */
extern Oid	time_travel_companion(Oid function, const char *name,
								  const Oid *types, int count);

/*
 * The selector that a range table entry carries, NULL for an ordinary one: a
 * bigint, timestamptz or text, or a row of them.
 */
extern Expr *time_travel_selector(const RangeTblEntry *rte);

/* lake.at's OID, if the entry came from it */
extern Oid	time_travel_function(const RangeTblEntry *rte);

#endif							/* LAKE_TIME_TRAVEL_H */
