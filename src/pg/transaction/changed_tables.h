/*
 * The ordinary tables whose rows the current transaction has changed.
 */
#ifndef LAKE_CHANGED_TABLES_H
#define LAKE_CHANGED_TABLES_H

#include "nodes/pg_list.h"

/*
 * Returns their OIDs, without the system catalogs.  Call it just before the commit.  The list is
 * empty if track_counts is off.
 */
extern List *changed_tables_list(void);

/* Can a relation hold an application's rows, which a revert must then cover? */
extern bool changed_table_needs_undo(Oid relid);

#endif							/* LAKE_CHANGED_TABLES_H */
