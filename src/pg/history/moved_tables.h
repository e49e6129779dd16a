/*
 * Refusing the repair of a schema whose names lead to other lake tables than they did at its start.
 */
#ifndef LAKE_MOVED_TABLES_H
#define LAKE_MOVED_TABLES_H

#include "pg/history/common/selection.h"

/*
 * Raises 55000 if the selected DDL has changed which rows a table of the schema would show after
 * the repair.  relids are all relations that the call has locked, and repaired are those that it
 * does not omit.  Leaves memory in the current context.
 */
extern void moved_tables_check(Oid schema, const List *relids, const List *repaired,
							   const CommitSelection *selection);

#endif							/* LAKE_MOVED_TABLES_H */
