/*
 * A DDL command as the event triggers of mirrors see it.
 */
#ifndef LAKE_MIRROR_COMMAND_H
#define LAKE_MIRROR_COMMAND_H

#include "nodes/parsenodes.h"
#include "tcop/cmdtag.h"
#include "utils/snapshot.h"

#include "pg/mirror/mirror.h"

/*
 * A command fires the event ddl_command_start, then sql_drop if it has dropped any objects, and
 * then ddl_command_end.  Each event gets a Command of its own.
 */
typedef struct Command
{
	Node	   *statement;
	CommandTag	tag;
	bool		at_sql_drop;	/* is that the event being handled? */
	Snapshot	before;			/* shows the catalogs as the command found
								 * them */
	List	   *leaving;		/* after a DROP or DETACH; see
								 * leaving_tables() */
} Command;

/* Returns the statement's first subcommand, or NULL if it is not ALTER TABLE. */
extern const AlterTableCmd *first_subcommand(const Node *statement);

/* Returns the clause of ATTACH PARTITION or DETACH PARTITION, or NULL. */
extern const PartitionCmd *partition_clause(const Node *statement);

/* Is this a command that drops tables, and that before_command() prepares for? */
extern bool is_prepared_drop(const Command *command);

/* Does a mirror, which may be NULL, have a tiering policy, and still have its foreign table? */
extern bool is_tiered(const Mirror *mirror);

/* Raises 40001 for a table that another transaction has changed during the command. */
[[noreturn]] extern void throw_concurrent_change(Oid relid);

#endif							/* LAKE_MIRROR_COMMAND_H */
