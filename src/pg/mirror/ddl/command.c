/*
 * A DDL command as the event triggers of mirrors see it.
 */
#include "postgres.h"

#include "utils/lsyscache.h"

#include "pg/mirror/ddl/command.h"

const AlterTableCmd *
first_subcommand(const Node *statement)
{
	const AlterTableStmt *alter = (const AlterTableStmt *) statement;

	return IsA(statement, AlterTableStmt) && alter->cmds != NIL ? linitial(alter->cmds) : NULL;
}

const PartitionCmd *
partition_clause(const Node *statement)
{
	const AlterTableCmd *first = first_subcommand(statement);

	if (first == NULL || first->def == NULL || !IsA(first->def, PartitionCmd))
		return NULL;
	if (((const AlterTableStmt *) statement)->objtype == OBJECT_INDEX)
		return NULL;
	return (const PartitionCmd *) first->def;
}

bool
is_prepared_drop(const Command *command)
{
	return command->tag == CMDTAG_DROP_TABLE || command->tag == CMDTAG_DROP_SCHEMA ||
		command->tag == CMDTAG_DROP_OWNED;
}

bool
is_tiered(const Mirror *mirror)
{
	return mirror != NULL && mirror->tiering_column != NULL && mirror_has_target(mirror);
}

void
throw_concurrent_change(Oid relid)
{
	ereport(ERROR,
			errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			errmsg("could not serialize access due to concurrent change of table \"%s\"",
				   get_rel_name(relid)));
}
