/*
 * Updating the mirrors of the tables that a DDL command has altered, attached or detached.
 */
#ifndef LAKE_FOLLOW_TABLES_H
#define LAKE_FOLLOW_TABLES_H

#include "pg/mirror/ddl/command.h"

/*
 * Handles the loss of a child of these tables that no preparation has preceded, as in a cascade
 * from an extension or from a function in a partition key.  Raises 0A000 for a partition of a
 * tiered table, whose rows are gone by now.  Otherwise marks all rows as stale.
 */
extern void child_vanished(List *parents);

/* Follows ATTACH or DETACH PARTITION, at the end of the command. */
extern void partitions_changed(const Command *command);

/*
 * Updates the mirrors that depend on a relation which the command has created or altered.  Raises
 * an error for a change that one of them cannot follow.
 */
extern void relation_changed(Oid relid, const Command *command);

/*
 * Marks all rows as stale for tables that use an enum whose label has been renamed.  Raises 0A000
 * if one is a mirror with cold rows, which would keep the old label.
 */
extern void retype_all_rows(List *relids);

#endif							/* LAKE_FOLLOW_TABLES_H */
