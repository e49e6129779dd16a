/*
 * Finding the transparent tables of a statement, before it is planned.
 */
#ifndef LAKE_EXPAND_TABLES_H
#define LAKE_EXPAND_TABLES_H

#include "optimizer/planner.h"

#include "pg/util/compat.h"

typedef struct Expansion
{
	bool		is_skipped;		/* did the database have no transparent table? */
	bool		has_checks;		/* see write_check.h */
	List	   *declined;		/* OIDs of functions that were not inlined */
	PlannerGlobal *inlined;		/* what functions depend on; may be NULL */
} Expansion;

/*
 * Makes a statement read the cold rows of its transparent tables, and check its changes of them.
 * text is the statement's, and may be NULL.  Locks the mirrors.
 */
extern Expansion expand_transparent_tables(Query *statement, const char *text);

/* Plans the expanded statement, and makes the plan depend on the functions that were inlined. */
extern PlannedStmt *expansion_plan(const Expansion *expansion, planner_hook_type planner,
								   COMPAT_PLANNER_PARAMETERS);

/* For needs_fmgr_hook: must the planner leave this function to be planned by itself? */
extern bool expansion_forbids_inlining(Oid function);

#endif							/* LAKE_EXPAND_TABLES_H */
