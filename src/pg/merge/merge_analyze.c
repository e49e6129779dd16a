/*
 * Parse analysis of a MERGE whose target is a lake table.
 *
 * transformMergeStmt() rejects foreign tables, so we call the parser's routines
 * for the individual clauses.  The result is an ordinary MERGE query, to which
 * the rewriter applies defaults, views and the source's row security policies.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "nodes/makefuncs.h"
#include "parser/analyze.h"
#include "parser/parse_clause.h"
#include "parser/parse_collate.h"
#include "parser/parse_cte.h"
#include "parser/parse_target.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteHandler.h"
#include "utils/rel.h"

#include "pg/merge/merge_analyze.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

/* Checks the order of the WHEN clauses, and returns the privileges they need. */
static AclMode
check_clauses(const List *clauses)
{
	static const AclMode privileges[] = {
		[CMD_INSERT] = ACL_INSERT,
		[CMD_UPDATE] = ACL_UPDATE,
		[CMD_DELETE] = ACL_DELETE,
		[CMD_NOTHING] = ACL_SELECT
	};
	Bitmapset  *unconditional = NULL;
	AclMode		required = ACL_NO_RIGHTS;

	foreach_ptr(const MergeWhenClause, clause, clauses)
	{
		if (bms_is_member(COMPAT_MATCH_KIND(clause), unconditional))
			ereport(ERROR,
					errcode(ERRCODE_SYNTAX_ERROR),
					errmsg("unreachable WHEN clause specified after unconditional WHEN clause"));
		if (clause->condition == NULL)
			unconditional = bms_add_member(unconditional, COMPAT_MATCH_KIND(clause));
		required |= privileges[clause->commandType];
	}
	return required;
}

[[noreturn]] static void
throw_bad_target(Relation rel, const char *detail)
{
	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("cannot execute lake.merge() on relation \"%s\"", RelationGetRelationName(rel)),
			errdetail_internal("%s", detail));
}

static void
check_target(Relation rel)
{
	char		kind = rel->rd_rel->relkind;

	if (kind == RELKIND_VIEW)
		throw_bad_target(rel, COMPAT_MERGE_INTO_VIEW ?
						 "Use a plain MERGE for a view with INSTEAD OF triggers." :
						 "MERGE into a view requires PostgreSQL 17.");
	if (kind != RELKIND_RELATION && kind != RELKIND_PARTITIONED_TABLE &&
		!is_lake_foreign_table(RelationGetRelid(rel)))
		throw_bad_target(rel, "Only lake tables and local tables are supported.");
	if (rel->rd_rules != NULL && rel->rd_rules->numLocks > 0)
		throw_bad_target(rel, "MERGE is not supported for relations with rules.");
}

/* Returns the target list of an INSERT action. */
static List *
analyze_insert(ParseState *pstate, MergeWhenClause *clause)
{
	Bitmapset **inserted = compat_inserted_columns(pstate->p_target_nsitem);
	List	   *attnums;
	List	   *columns = checkInsertTargets(pstate, clause->targetList, &attnums);
	List	   *values = transformExpressionList(pstate, clause->values,
												 EXPR_KIND_VALUES_SINGLE, true);
	List	   *entries = NIL;

	values = transformInsertRow(pstate, values, clause->targetList, columns, attnums, false);
	for (int i = 0; i < list_length(values); i++)
	{
		AttrNumber	attnum = list_nth_int(attnums, i);

		entries = lappend(entries,
						  makeTargetEntry(list_nth(values, i), attnum,
										  list_nth_node(ResTarget, columns, i)->name, false));
		*inserted = bms_add_member(*inserted, attnum - FirstLowInvalidHeapAttributeNumber);
	}
	return entries;
}

/* Analyzes a WHEN clause, which sees only the relations that have a row. */
static MergeAction *
analyze_action(ParseState *pstate, MergeWhenClause *clause, const List *source_names)
{
	MergeAction *action = compat_make_merge_action(clause);
	MergeMatchKind kind = COMPAT_MATCH_KIND(clause);

	pstate->p_namespace = kind == MERGE_WHEN_NOT_MATCHED_BY_SOURCE ? NIL : list_copy(source_names);
	if (kind != MERGE_WHEN_NOT_MATCHED_BY_TARGET)
		addNSItemToQuery(pstate, pstate->p_target_nsitem, false, true, true);
	action->qual = transformWhereClause(pstate, clause->condition, EXPR_KIND_MERGE_WHEN, "WHEN");
	compat_set_is_insert(pstate, clause->commandType == CMD_INSERT);
	if (clause->commandType == CMD_INSERT)
		action->targetList = analyze_insert(pstate, clause);
	else if (clause->commandType == CMD_UPDATE)
		action->targetList = transformUpdateTargetList(pstate, clause->targetList);
	return action;
}

/* Analyzes USING, ON, RETURNING and the WHEN clauses. */
static void
analyze_join(ParseState *pstate, MergeStmt *statement, Query *query)
{
	const char *name = pstate->p_target_nsitem->p_names->aliasname;
	List	   *source_names;
	Node	   *condition;
	ListCell   *cell;

	transformFromClause(pstate, list_make1(statement->sourceRelation));
	if (strcmp(name, llast_node(RangeTblEntry, pstate->p_rtable)->eref->aliasname) == 0)
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_ALIAS),
				errmsg("name \"%s\" specified more than once", name));
	source_names = list_copy(pstate->p_namespace);
	addNSItemToQuery(pstate, pstate->p_target_nsitem, false, true, true);
	condition = transformWhereClause(pstate, statement->joinCondition, EXPR_KIND_JOIN_ON, "ON");
	compat_analyze_merge_returning(pstate, statement, query);
	foreach(cell, statement->mergeWhenClauses)
		query->mergeActionList = lappend(query->mergeActionList,
										 analyze_action(pstate, lfirst(cell), source_names));
	query->jointree = makeFromExpr(pstate->p_joinlist, NULL);
	*compat_merge_condition(query) = condition;
	query->hasSubLinks = pstate->p_hasSubLinks;
	compat_finish_merge(query, pstate);
	assign_query_collations(pstate, query);
}

Query *
merge_analyze(MergeStmt *statement, const char *source, ParamListInfo params)
{
	ParseState *pstate = make_parsestate(NULL);
	Query	   *query = makeNode(Query);
	Relation	rel;

	pstate->p_sourcetext = source;
	params->parserSetup(pstate, params->parserSetupArg);
	query->commandType = CMD_MERGE;
	query->canSetTag = true;
	if (statement->withClause != NULL)
	{
		if (statement->withClause->recursive)
			ereport(ERROR,
					errcode(ERRCODE_SYNTAX_ERROR),
					errmsg("WITH RECURSIVE is not supported for MERGE statement"));
		query->cteList = transformWithClause(pstate, statement->withClause);
		query->hasModifyingCTE = pstate->p_hasModifyingCTE;
	}
	query->resultRelation = setTargetTable(pstate, statement->relation, statement->relation->inh,
										   false, check_clauses(statement->mergeWhenClauses));
	if (!COMPAT_MERGE_INTO_VIEW || pstate->p_target_relation->rd_rel->relkind != RELKIND_VIEW)
		check_target(pstate->p_target_relation);
	analyze_join(pstate, statement, query);
	free_parsestate(pstate);

	/* The rewriter replaces a view with its table. */
	query = linitial(QueryRewrite(query));
	rel = table_open(rt_fetch(query->resultRelation, query->rtable)->relid, NoLock);
	check_target(rel);
	table_close(rel, NoLock);
	return query;
}
