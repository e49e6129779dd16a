/*
 * Conversion of lake.at() in FROM into a scan of the foreign table, and
 * support routines that are shared with lake.changes().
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

/* Determines whether a function is lake.at, lake.changes or neither. */
extern KnownFunction time_travel_identify(Oid function);

/*
 * Turns rte, the entry number varno of query, from a call of lake.at into a
 * reference to the table.  Privileges are checked against view_owner, or
 * against the current user if that is InvalidOid.
 */
extern void time_travel_convert_call(Query *query, RangeTblEntry *rte,
									 Index varno, const FuncExpr *call,
									 Oid view_owner);

/*
 * Turns rte, a table whose selector refers to other entries of its query, into
 * a LATERAL subquery.  targets is its target list, in which the table has
 * varno 1.  Returns the table's entry in rte->subquery, for which the caller
 * must require privileges.
 */
extern RangeTblEntry *time_travel_make_lateral(RangeTblEntry *rte, List *targets);

/*
 * Simplifies the call of lake_private.at_pin that the conversion puts around a
 * selector.
 */
extern Node *time_travel_unwrap_selector(PlannerInfo *root,
										 const FuncExpr *wrapper);

/*
 * Registers the invalidation callback behind time_travel_depend().
 */
extern void time_travel_init(void);

/*
 * Returns the OID of the lake table with the given row type, and takes
 * AccessShareLock on it.  Raises an error if there is no such table. function
 * is the SQL function to name in messages.
 */
extern Oid	time_travel_relation(Oid type, const char *function);

/*
 * Arranges for cached queries that call function to be analyzed again
 * whenever the table changes, for the rest of the session.
 */
extern void time_travel_depend(Oid relid, Oid function);

/*
 * Raises an error if the call uses WITH ORDINALITY, ROWS FROM with several
 * functions, or a column definition list. function is used in the message.
 */
extern void time_travel_check_syntax(const RangeTblEntry *rte,
									 const char *function);

/*
 * Looks up a function by its name and count argument types, in the private
 * schema.  Raises an error if it does not exist.
 */
extern Oid	time_travel_companion(const char *name, const Oid *types, int count);

/*
 * Returns the selector expression of a converted entry, or NULL for an
 * ordinary one.  For lake.at it is a bigint, timestamptz or text, or a row of
 * them; for lake.changes it is a ChangePart as bytea.
 */
extern Expr *time_travel_selector(const RangeTblEntry *rte);

/* Returns the function that the entry was converted from, or InvalidOid. */
extern Oid	time_travel_function(const RangeTblEntry *rte);

#endif							/* LAKE_TIME_TRAVEL_H */
