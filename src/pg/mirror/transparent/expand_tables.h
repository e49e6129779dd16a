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
	bool		is_page;		/* is a cutoff its only subquery? */
	bool		is_plain_dump;	/* see dump_access.h */
	Oid			copied_table;	/* likewise */
	List	   *declined;		/* OIDs of functions that were not inlined */
	PlannerGlobal *inlined;		/* what functions depend on; may be NULL */
} Expansion;

/*
 * Makes a statement read the cold rows of its transparent tables, and check its changes of them.
 * Locks the mirrors.  Raises 55000 for a table whose mirror is detached.
 */
extern Expansion expand_transparent_tables(Query *statement);

/* Plans the expanded statement, and makes the plan depend on the functions that were inlined. */
extern PlannedStmt *expansion_plan(const Expansion *expansion, planner_hook_type planner,
								   COMPAT_PLANNER_PARAMETERS);

/* For needs_fmgr_hook: must the planner leave this function to be planned by itself? */
extern bool expansion_forbids_inlining(Oid function);

#endif							/* LAKE_EXPAND_TABLES_H */
