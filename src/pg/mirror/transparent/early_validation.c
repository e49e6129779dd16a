/*
 * The server's validation of a foreign key, while the cold rows cannot be read yet.
 *
 * That query runs in the middle of ALTER TABLE, but a mirror follows the command only at its end.
 * Until then, it can lack a column, have another type, or not know of an attached partition.  So
 * the query is limited to what can be checked now, and cold_constraints.c repeats it afterwards.
 *
 * A dump adds its keys before it grants the use of the server, and cannot repeat the query.  Like
 * its other constraints, such a key is trusted for the cold rows.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "commands/tablecmds.h"
#include "nodes/makefuncs.h"
#include "parser/parsetree.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/early_validation.h"
#include "pg/mirror/transparent/verify_rows.h"
#include "pg/util/internal_query.h"

/* The range table of the query in RI_Initial_Check() */
enum
{
	REFERENCING_ENTRY = 1,
	REFERENCED_ENTRY,
	JOIN_ENTRY
};

const AlterTableStmt *early_validation_command = NULL;

static bool
is_table_with_alias(const RangeTblEntry *rte, const char *alias)
{
	return rte->rtekind == RTE_RELATION && strcmp(rte->eref->aliasname, alias) == 0;
}

/* Does ALTER TABLE run this query to find the rows that refer to nothing? */
static bool
is_validation(const Query *query)
{
	return early_validation_command != NULL && !verify_reference_is_running() &&
		list_length(query->rtable) == JOIN_ENTRY &&
		is_table_with_alias(rt_fetch(REFERENCING_ENTRY, query->rtable), "fk") &&
		is_table_with_alias(rt_fetch(REFERENCED_ENTRY, query->rtable), "pk") &&
		rt_fetch(JOIN_ENTRY, query->rtable)->jointype == JOIN_LEFT;
}

/*
 * Might a mirror be unreadable during the running command?  It is if the command restores its
 * source, and can be if it changes the source's columns.
 */
static bool
is_unready(const Mirror *mirror)
{
	const AlterTableStmt *command = early_validation_command;

	if (mirror_is_being_restored(mirror))
		return session_restores_dump();
	return RangeVarGetRelid(command->relation, NoLock, true) == mirror->source &&
		AlterTableGetLockLevel(command->cmds) == AccessExclusiveLock;
}

void
early_validation_skip(Query *query)
{
	RangeTblEntry *referenced;
	const Mirror *mirror;
	bool		lacks_rows;

	if (!is_validation(query))
		return;
	rt_fetch(REFERENCING_ENTRY, query->rtable)->enrname = pstrdup(INTERNAL_ENTRY_NAME);
	referenced = rt_fetch(REFERENCED_ENTRY, query->rtable);
	mirror = transparent_mirror(referenced->relid);
	if (mirror != NULL && is_unready(mirror))
		lacks_rows = mirror_has_cold_rows(mirror);
	else if (transparency_is_detached(referenced->relid) && session_restores_dump())
		lacks_rows = true;
	else
		return;
	referenced->enrname = pstrdup(INTERNAL_ENTRY_NAME);
	if (lacks_rows)
		query->jointree->quals = makeBoolConst(false, false);
}
