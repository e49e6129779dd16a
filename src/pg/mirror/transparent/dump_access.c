/*
 * Letting COPY and pg_dump read the cold rows of a transparent table.
 *
 * COPY of a table bypasses the planner, so it becomes the COPY of a query.
 *
 * pg_dump also forbids foreign tables, with restrict_nonsystem_relation_kind, so that no owner can
 * replace a table by one that runs code as the dumping role.  A mirror runs none.  So the
 * restriction is lifted while a query on nothing but a transparent table is planned and started.
 *
 * For the same reason, the planner must not simplify the expressions of the table's indexes and
 * constraints, which COPY would not do.  A query that reads all rows gains nothing from them.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_inherits.h"
#include "tcop/tcopprot.h"
#include "utils/lsyscache.h"

#include "pg/copy/copy_to.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/dump_access.h"
#include "pg/mirror/transparent/tier_union.h"
#include "pg/relation/replica.h"
#include "pg/table_syntax/utility_call.h"
#include "pg/util/compat.h"
#include "pg/util/compat_copy.h"
#include "pg/util/relation_locks.h"

/* Long enough for the worker, and for most DDL that has a lock_timeout, to give up */
#define PATIENCE_MS 5000

/*
 * This keeps a parallel pg_dump from waiting forever.
 *
 * The leader has locked all tables.  If DDL is waiting for one of them, a worker that needs it
 * waits for the DDL, and the leader for the worker, in a cycle that the server cannot see.  pg_dump
 * prevents that with NOWAIT, but only for the table that a worker copies.  The cold rows of a
 * partition, and the count of all rows, need the other partitions and their parent too.
 */
void
dump_access_lock(Oid relid)
{
	/* pg_dump sets this restriction in each of its sessions. */
	bool		is_dump = restrict_nonsystem_relation_kind != 0;
	const Mirror *mirror = is_dump ? transparent_mirror_containing(relid) : NULL;

	if (mirror == NULL)
		return;
	foreach_oid(table, find_all_inheritors(mirror->source, NoLock, NULL))
	{
		if (!lock_relation_within(table, AccessShareLock, PATIENCE_MS))
			ereport(ERROR,
					errcode(ERRCODE_LOCK_NOT_AVAILABLE),
					errmsg("could not obtain lock on relation \"%s\"", get_rel_name(table)),
					errdetail("Another session has requested an ACCESS EXCLUSIVE lock, and may be waiting for this dump."),
					errhint("Repeat the dump, or run it without --jobs."));
	}
}

void
dump_access_prepare_copy(UtilityCall *call)
{
	const CopyStmt *statement = castNode(CopyStmt, call->statement->utilityStmt);
	Oid			relid;

	if (statement->relation == NULL)
		return;

	/* A table cannot become transparent while it is locked. */
	relid = RangeVarGetRelid(statement->relation, statement->is_from ? NoLock : AccessShareLock,
							 true);
	transparency_check_attached(relid, statement->is_from);
	if (!statement->is_from)
		dump_access_lock(relid);
	if (!statement->is_from && transparent_mirror_containing(relid) != NULL &&
		(get_rel_relkind(relid) == RELKIND_RELATION || COMPAT_COPY_READS_PARTITIONS))
		copy_to_use_query(utility_edit(call));
}

static bool
forbids_foreign_tables(void)
{
	return (restrict_nonsystem_relation_kind & RESTRICT_RELKIND_FOREIGN_TABLE) != 0;
}

bool
dump_access_admits_query(const Query *query)
{
	return forbids_foreign_tables() && query->commandType == CMD_SELECT && !query->hasSubLinks &&
		query->cteList == NIL && list_length(query->rtable) == 1 &&
		tier_union_mirror(linitial(query->rtable)) != NULL;
}

Oid
dump_access_copied_table(const Query *query)
{
	const RangeTblEntry *rte = list_length(query->rtable) == 1 ? linitial(query->rtable) : NULL;

	if (query->commandType != CMD_SELECT || rte == NULL || rte->securityQuals != NIL ||
		query->jointree->quals != NULL || query->havingQual != NULL || query->sortClause != NIL ||
		query->limitCount != NULL || query->limitOffset != NULL || query->cteList != NIL)
		return InvalidOid;
	foreach_node(TargetEntry, entry, query->targetList)
	{
		if (!IsA(entry->expr, Var))
			return InvalidOid;
	}
	return tier_union_mirror(rte) != NULL ? rte->relid : InvalidOid;
}

bool
dump_access_admits_plan(const PlannedStmt *plan)
{
	bool		has_mirror = false;

	if (!forbids_foreign_tables())
		return false;
	foreach_node(RangeTblEntry, rte, plan->rtable)
	{
		if (rte->rtekind != RTE_RELATION || rte->relkind != RELKIND_FOREIGN_TABLE)
			continue;
		if (!replica_is_read_for_source(rte))
			return false;
		has_mirror = true;
	}
	return has_mirror;
}

int
dump_access_begin(bool is_admitted)
{
	int			restrictions = restrict_nonsystem_relation_kind;

	if (is_admitted)
		restrict_nonsystem_relation_kind &= ~RESTRICT_RELKIND_FOREIGN_TABLE;
	return restrictions;
}

void
dump_access_end(int restrictions)
{
	restrict_nonsystem_relation_kind = restrictions;
}
