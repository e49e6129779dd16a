/*
 * Finding the transparent tables of a statement, before it is planned.
 */
#ifndef LAKE_EXPAND_TABLES_H
#define LAKE_EXPAND_TABLES_H

#include "nodes/pathnodes.h"
#include "nodes/plannodes.h"

typedef struct Expansion
{
	bool		is_skipped;		/* did the database have no transparent table? */
	bool		has_checks;		/* see write_check.h */
	PlannerGlobal *inlined;		/* what functions depend on; may be NULL */
} Expansion;

/*
 * Makes a statement read the cold rows of its transparent tables, and check its changes of them.
 * text and parameters are those of the planner, and may be NULL.  Locks the mirrors.
 */
extern Expansion expand_transparent_tables(Query *statement, const char *text,
										   ParamListInfo parameters);

/* Makes the statement's plan depend on the functions that have been inlined. */
extern void expansion_finish(const Expansion *expansion, PlannedStmt *plan);

#endif							/* LAKE_EXPAND_TABLES_H */
