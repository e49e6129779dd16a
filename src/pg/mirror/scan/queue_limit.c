/*
 * Passing a query's ORDER BY and LIMIT to the source's half of a scan of a mirror.
 *
 * An index of the source can then supply the newest rows, however long the queue is.  The query
 * still sorts and limits the rows of both halves, so this only omits rows that it would discard.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "common/int.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"

#include "pg/mirror/scan/queue_limit.h"
#include "pg/util/compat.h"

/* Indexes of the items in a description */
typedef enum LimitItem
{
	LIMIT_KEYS,					/* SortGroupClauses that refer to attribute
								 * numbers */
	LIMIT_COUNT,				/* Const, including the offset */
	LIMIT_HAS_TIES				/* Boolean */
} LimitItem;

/* Returns the value of a LIMIT or OFFSET, or -1 if it is null or not constant. */
static int64
constant_count(const Node *clause)
{
	const Const *count = (const Const *) clause;

	return IsA(count, Const) && !count->constisnull ? DatumGetInt64(count->constvalue) : -1;
}

List *
queue_limit_find(const PlannerInfo *root, const RelOptInfo *rel)
{
	const Query *query = root->parse;
	List	   *keys = NIL;
	int64		count;
	int64		offset;

	/* The planner sets no limit_tuples if rows are grouped or multiplied. */
	if (root->limit_tuples <= 0 || query->sortClause == NIL || query->limitCount == NULL ||
		!bms_equal(rel->relids, root->all_baserels))
		return NIL;
	count = constant_count(query->limitCount);
	offset = query->limitOffset == NULL ? 0 : constant_count(query->limitOffset);
	if (count < 0 || offset < 0 || pg_add_s64_overflow(count, offset, &count))
		return NIL;
	foreach_node(SortGroupClause, key, query->sortClause)
	{
		const Var  *column = (const Var *) get_sortgroupclause_expr(key, query->targetList);
		SortGroupClause *copy = copyObject(key);

		if (!IsA(column, Var) || column->varno != rel->relid || column->varattno <= 0)
			return NIL;
		copy->tleSortGroupRef = column->varattno;
		keys = lappend(keys, copy);
	}
	return list_make3(keys,
					  makeConst(INT8OID, -1, InvalidOid, sizeof(int64), Int64GetDatum(count),
								false, FLOAT8PASSBYVAL),
					  makeBoolean(query->limitOption == LIMIT_OPTION_WITH_TIES));
}

/* Returns the entry of the query's target list for an attribute of the mirror, or NULL. */
static TargetEntry *
find_entry(const Query *query, const List *attnums, int wanted)
{
	foreach_int(attnum, attnums)
	{
		if (attnum == wanted)
			return list_nth(query->targetList, foreach_current_index(attnum));
	}
	return NULL;
}

void
queue_limit_add(Query *query, const List *limit, Oid mirror, const List *attnums)
{
	List	   *keys = list_nth(limit, LIMIT_KEYS);

	foreach_node(SortGroupClause, key, keys)
	{
		TargetEntry *entry = find_entry(query, attnums, key->tleSortGroupRef);
		Oid			type;
		int32		typmod;
		Oid			collation;

		get_atttypetypmodcoll(mirror, key->tleSortGroupRef, &type, &typmod, &collation);
		if (entry == NULL || exprCollation((Node *) entry->expr) != collation)
			return;
		entry->ressortgroupref = key->tleSortGroupRef;
	}
	query->sortClause = copyObject(keys);
	query->limitCount = copyObject(list_nth(limit, LIMIT_COUNT));
	query->limitOption = boolVal(list_nth(limit, LIMIT_HAS_TIES)) ?
		LIMIT_OPTION_WITH_TIES : LIMIT_OPTION_COUNT;
}
