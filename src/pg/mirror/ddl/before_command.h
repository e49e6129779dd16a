/*
 * Preparing mirrors for a DDL command on their sources.
 */
#ifndef LAKE_BEFORE_COMMAND_H
#define LAKE_BEFORE_COMMAND_H

#include "pg/mirror/ddl/command.h"

/*
 * Takes the locks that a command will need, and saves the rows that it is about to remove from a
 * source.  Raises an error if those cannot be saved.
 */
extern void before_command(const Command *command);

/* Returns a palloc'd list of the OIDs of the tables that a DROP or DETACH has been prepared for. */
extern List *leaving_tables(const Node *statement);

/*
 * Ends a mirror whose source is dropped.  If the source had row-level security, the foreign table
 * stays restricted, because it would otherwise show its readers the rows that policies have hidden.
 * snapshot must see the source in pg_class, and is NULL for the latest.  survives says that the
 * command does not drop the foreign table too.
 */
extern void end_with_source(Mirror *mirror, Snapshot snapshot, bool survives);

/* Returns the Gaps (cold_partition.h) that the statement leaves in transparent tables. */
extern List *leaving_gaps(const Node *statement);

#endif							/* LAKE_BEFORE_COMMAND_H */
