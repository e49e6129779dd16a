/*
 * Compatibility wrappers for the executor and EXPLAIN.
 * Include compat.h instead of this file.
 */
#ifndef LAKE_COMPAT_EXECUTOR_H
#define LAKE_COMPAT_EXECUTOR_H

#include "commands/explain.h"
#include "commands/trigger.h"
#include "executor/executor.h"
#include "executor/instrument.h"
#include "utils/rel.h"
#if PG_VERSION_NUM >= 180000
#include "commands/explain_format.h"
#include "commands/explain_state.h"
#endif

/* Does EXPLAIN qualify column names? PostgreSQL 18 has a range table entry for GROUP BY. */
static inline bool
compat_explain_uses_prefix(const ExplainState *es)
{
#if PG_VERSION_NUM >= 180000
	return es->rtable_size > 1 || es->verbose;
#else
	return list_length(es->rtable) > 1 || es->verbose;
#endif
}

/* PostgreSQL 18 added a parameter to a slot's copy_minimal_tuple method. */
#if PG_VERSION_NUM >= 180000
#define COMPAT_EXTRA_PARAMETER , Size extra
#define COMPAT_EXTRA_ARGUMENT , extra
#else
#define COMPAT_EXTRA_PARAMETER
#define COMPAT_EXTRA_ARGUMENT
#endif

/* Runs a started query to completion. */
static inline void
compat_executor_run(QueryDesc *query)
{
#if PG_VERSION_NUM >= 180000
	ExecutorRun(query, ForwardScanDirection, 0);
#else
	ExecutorRun(query, ForwardScanDirection, 0, true);
#endif
}

/* The signature of ExecutorRun_hook, which lost a parameter in PostgreSQL 18 */
#if PG_VERSION_NUM >= 180000
#define COMPAT_EXECUTOR_RUN_PARAMETERS QueryDesc *query, ScanDirection direction, uint64 count
#define COMPAT_EXECUTOR_RUN_ARGUMENTS query, direction, count
#else
#define COMPAT_EXECUTOR_RUN_PARAMETERS \
	QueryDesc *query, ScanDirection direction, uint64 count, bool once
#define COMPAT_EXECUTOR_RUN_ARGUMENTS query, direction, count, once
#endif

/* The states of a result relation's CHECK constraints, renamed in PostgreSQL 18 */
#if PG_VERSION_NUM >= 180000
#define compat_check_states(result) ((result)->ri_CheckConstraintExprs)
#else
#define compat_check_states(result) ((result)->ri_ConstraintExprs)
#endif

/* If an UPDATE computes no generated column, PostgreSQL 18 would decide again for each row. */
static inline void
compat_keep_generated_columns(ResultRelInfo *result)
{
#if PG_VERSION_NUM >= 180000
	if (result->ri_GeneratedExprsU == NULL)
		result->ri_GeneratedExprsU =
			palloc0_array(ExprState *, RelationGetDescr(result->ri_RelationDesc)->natts);
#endif
}

/* Fires a foreign table's BEFORE ROW UPDATE triggers; false skips the row. */
static inline bool
compat_before_update_triggers(ModifyTableState *node, ResultRelInfo *result,
							  HeapTuple old, TupleTableSlot *slot)
{
	EPQState   *epq = &node->mt_epqstate;

#if PG_VERSION_NUM >= 180000
	return ExecBRUpdateTriggers(node->ps.state, epq, result, NULL, old, slot, NULL, NULL, true);
#elif PG_VERSION_NUM >= 160000
	return ExecBRUpdateTriggers(node->ps.state, epq, result, NULL, old, slot, NULL, NULL);
#else
	return ExecBRUpdateTriggers(node->ps.state, epq, result, NULL, old, slot, NULL);
#endif
}

/* Fires a foreign table's BEFORE ROW DELETE triggers; false skips the row. */
static inline bool
compat_before_delete_triggers(ModifyTableState *node, ResultRelInfo *result, HeapTuple old)
{
	EPQState   *epq = &node->mt_epqstate;

#if PG_VERSION_NUM >= 180000
	return ExecBRDeleteTriggers(node->ps.state, epq, result, NULL, old, NULL, NULL, NULL, true);
#elif PG_VERSION_NUM >= 160000
	return ExecBRDeleteTriggers(node->ps.state, epq, result, NULL, old, NULL, NULL, NULL);
#else
	return ExecBRDeleteTriggers(node->ps.state, epq, result, NULL, old, NULL);
#endif
}

/* Is this a reference to OLD in a RETURNING list? */
static inline bool
compat_var_is_old(const Var *var)
{
#if PG_VERSION_NUM >= 180000
	return var->varreturningtype == VAR_RETURNING_OLD;
#else
	return false;
#endif
}

/*
 * Prepares the state of a RETURNING list as the executor has prepared a copy of it, except
 * that OLD is the given row unless that is NULL.
 */
static inline void
compat_set_old_row(ExprState *state, const ExprState *copy, ExprContext *econtext,
				   TupleTableSlot *old)
{
#if PG_VERSION_NUM >= 180000
	const int	null_flags = EEO_FLAG_OLD_IS_NULL | EEO_FLAG_NEW_IS_NULL;

	state->flags = (state->flags & ~null_flags) | (old != NULL ? 0 : copy->flags & null_flags);
	if (old != NULL)
		econtext->ecxt_oldtuple = old;
#endif
}

/* Renamed in PostgreSQL 19 */
#if PG_VERSION_NUM >= 190000
#define compat_query_instrumentation(query) ((query)->query_instr)
#else
#define compat_query_instrumentation(query) ((query)->totaltime)
typedef Instrumentation NodeInstrumentation;
typedef OnConflictSetState OnConflictActionState;
#endif

/* Is a ModifyTable's action ON CONFLICT DO SELECT, and does that have a locking clause? */
#if PG_VERSION_NUM >= 190000
#define compat_conflict_selects(plan) ((plan)->onConflictAction == ONCONFLICT_SELECT)
#define compat_conflict_locks(plan) ((plan)->onConflictLockStrength != LCS_NONE)
#else
#define compat_conflict_selects(plan) ((void) (plan), false)
#define compat_conflict_locks(plan) ((void) (plan), false)
#endif

/* The result relations of a PlannedStmt are a set since PostgreSQL 19. */
#if PG_VERSION_NUM >= 190000
#define compat_has_result_relations(plan) (!bms_is_empty((plan)->resultRelationRelids))
#define compat_is_result_relation(plan, index) bms_is_member(index, (plan)->resultRelationRelids)
#else
#define compat_has_result_relations(plan) ((plan)->resultRelations != NIL)
#define compat_is_result_relation(plan, index) list_member_int((plan)->resultRelations, index)
#endif

/* Returns their range table indexes, in a list that the caller must not change. */
static inline List *
compat_result_relations(const PlannedStmt *plan)
{
#if PG_VERSION_NUM >= 190000
	List	   *indexes = NIL;

	for (int i = -1; (i = bms_next_member(plan->resultRelationRelids, i)) >= 0;)
		indexes = lappend_int(indexes, i);
	return indexes;
#else
	return plan->resultRelations;
#endif
}

/* Since PostgreSQL 19, the state of float8_regr_accum() says whether an argument is constant. */
#define COMPAT_REGRESSION_TRACKS_CONSTANTS (PG_VERSION_NUM >= 190000)

#endif							/* LAKE_COMPAT_EXECUTOR_H */
