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
#include "tcop/tcopprot.h"
#include "utils/lsyscache.h"

#include "pg/copy/copy_to.h"
#include "pg/mirror/transparency.h"
#include "pg/mirror/transparent/dump_access.h"
#include "pg/mirror/transparent/dump_locks.h"
#include "pg/mirror/transparent/tier_union.h"
#include "pg/relation/replica.h"
#include "pg/table_syntax/utility_call.h"
#include "pg/util/compat.h"
#include "pg/util/compat_copy.h"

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
		dump_locks_acquire(relid);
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
