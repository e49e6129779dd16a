/*
 * Compatibility wrappers for MERGE.
 * Include compat.h instead of this file.
 */
#ifndef LAKE_COMPAT_MERGE_H
#define LAKE_COMPAT_MERGE_H

#include "executor/executor.h"
#include "executor/nodeModifyTable.h"
#include "parser/analyze.h"

/* The match kind of a MergeWhenClause or MergeAction */
#if PG_VERSION_NUM >= 170000
#define COMPAT_MATCH_KIND(node) ((node)->matchKind)
#else
typedef enum MergeMatchKind
{
	MERGE_WHEN_MATCHED,
	MERGE_WHEN_NOT_MATCHED_BY_SOURCE,
	MERGE_WHEN_NOT_MATCHED_BY_TARGET
} MergeMatchKind;

#define COMPAT_MATCH_KIND(node) \
	((node)->matched ? MERGE_WHEN_MATCHED : MERGE_WHEN_NOT_MATCHED_BY_TARGET)
#endif

/* Creates the action for a WHEN clause, without its expressions. */
static inline MergeAction *
compat_make_merge_action(const MergeWhenClause *clause)
{
	MergeAction *action = makeNode(MergeAction);

#if PG_VERSION_NUM >= 170000
	action->matchKind = clause->matchKind;
#else
	action->matched = clause->matched;
#endif
	action->commandType = clause->commandType;
	action->override = clause->override;
	return action;
}

/* MERGE has RETURNING and can change views since PostgreSQL 17. */
#if PG_VERSION_NUM >= 170000
#define COMPAT_MERGE_INTO_VIEW true
#else
#define COMPAT_MERGE_INTO_VIEW false
#endif

/* Analyzes the RETURNING clause of a MERGE, if it has one. */
static inline void
compat_analyze_merge_returning(ParseState *pstate, MergeStmt *statement, Query *query)
{
#if PG_VERSION_NUM >= 180000
	transformReturningClause(pstate, query, statement->returningClause, EXPR_KIND_MERGE_RETURNING);
#elif PG_VERSION_NUM >= 170000
	query->returningList = transformReturningList(pstate, statement->returningList,
												  EXPR_KIND_MERGE_RETURNING);
#endif
}

/* The command of the action that a MERGE is performing, or CMD_MERGE if unknown. */
static inline CmdType
compat_current_merge_command(const ModifyTableState *node)
{
#if PG_VERSION_NUM >= 170000
	return node->mt_merge_action->mas_action->commandType;
#else
	return CMD_MERGE;
#endif
}

/* Returns the MergeActionStates of a result relation that have a target row. */
static inline List *
compat_target_row_actions(const ResultRelInfo *result)
{
#if PG_VERSION_NUM >= 170000
	return list_concat_copy(result->ri_MergeActions[MERGE_WHEN_MATCHED],
							result->ri_MergeActions[MERGE_WHEN_NOT_MATCHED_BY_SOURCE]);
#else
	return result->ri_matchedMergeAction;
#endif
}

/* The qual that tells a matched row from one that is not matched by source, or NULL */
#if PG_VERSION_NUM >= 170000
#define compat_merge_has_source(result) ((result)->ri_MergeJoinCondition)
#else
#define compat_merge_has_source(result) NULL
#endif

/*
 * Prepares a result relation of an UPDATE for MERGE.  PostgreSQL 15 has one array of
 * generation expressions, in which an UPDATE omits those that only an INSERT needs.
 */
static inline void
compat_begin_merge_result(ResultRelInfo *result, EState *estate)
{
#if PG_VERSION_NUM < 160000
	result->ri_GeneratedExprs = NULL;
	ExecInitStoredGenerated(result, estate, CMD_MERGE);
#endif
}

/*
 * Keeps PostgreSQL 18 from omitting the result relations whose scans it prunes at startup.
 * The query gets a copy of its PlannedStmt, which may be cached.
 */
static inline void
compat_keep_result_relations(QueryDesc *query, const ModifyTable *node)
{
#if PG_VERSION_NUM >= 180000
	PlannedStmt *copy = palloc(sizeof *copy);

	*copy = *query->plannedstmt;
	copy->unprunableRelids = bms_copy(copy->unprunableRelids);
	foreach_int(rtindex, node->resultRelations)
		copy->unprunableRelids = bms_add_member(copy->unprunableRelids, rtindex);
	query->plannedstmt = copy;
#endif
}

/*
 * Computes the RETURNING list for an UPDATE or DELETE action.  new is NULL for the
 * latter.
 */
static inline TupleTableSlot *
compat_merge_returning(ModifyTableState *node, ResultRelInfo *result, MergeActionState *action,
					   TupleTableSlot *old, TupleTableSlot *new, TupleTableSlot *plan_slot)
{
	ProjectionInfo *projection = result->ri_projectReturning;
	ExprContext *econtext = projection->pi_exprContext;

#if PG_VERSION_NUM >= 170000
	node->mt_merge_action = action;
#endif
#if PG_VERSION_NUM >= 180000
	econtext->ecxt_oldtuple = old;
	econtext->ecxt_newtuple = new != NULL ? new : ExecGetAllNullSlot(node->ps.state, result);
	projection->pi_state.flags &= ~(EEO_FLAG_OLD_IS_NULL | EEO_FLAG_NEW_IS_NULL);
	if (new == NULL)
		projection->pi_state.flags |= EEO_FLAG_NEW_IS_NULL;
#endif
	econtext->ecxt_scantuple = new != NULL ? new : old;
	econtext->ecxt_outertuple = plan_slot;
	return ExecProject(projection);
}

/* The field of a MERGE query that holds its ON condition. */
static inline Node **
compat_merge_condition(Query *query)
{
#if PG_VERSION_NUM >= 170000
	return &query->mergeJoinCondition;
#else
	return &query->jointree->quals;
#endif
}

/* Gives a query the range table that its analysis has built. */
static inline void
compat_set_range_table(Query *query, const ParseState *pstate)
{
	query->rtable = pstate->p_rtable;
#if PG_VERSION_NUM >= 160000
	query->rteperminfos = pstate->p_rteperminfos;
#endif
}

/* Sets the range table and the derived fields of an analyzed MERGE. */
static inline void
compat_finish_merge(Query *query, const ParseState *pstate)
{
	compat_set_range_table(query, pstate);
#if PG_VERSION_NUM >= 170000
	query->mergeTargetRelation = query->resultRelation;
#else
	for (int i = 0; i < list_length(query->mergeActionList); i++)
		query->mergeUseOuterJoin |=
			list_nth_node(MergeAction, query->mergeActionList, i)->commandType == CMD_INSERT;
#endif
}

/* Says which command the next assignments belong to.  PostgreSQL 19 infers that. */
static inline void
compat_set_is_insert(ParseState *pstate, bool is_insert)
{
#if PG_VERSION_NUM < 190000
	pstate->p_is_insert = is_insert;
#endif
}

#endif							/* LAKE_COMPAT_MERGE_H */
