/*
 * Finding the join keys of a MERGE.
 *
 * The source is read once for each key and once for the join.  It could return
 * different rows each time, even without volatile functions, so it is moved
 * into a WITH query, which is materialized unless it only reads a table.
 *
 * Terms of the join condition that concern only the source often guard an
 * expression that would fail on other rows.  The planner applies such guards first,
 * and so must we.
 *
 * The keys become the target list of a final DO NOTHING action.  The planner translates
 * that for each partition, and the server's executor ignores it.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "optimizer/tlist.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "utils/lsyscache.h"

#include "pg/merge/merge_keys.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"

#define SOURCE_NAME		"*MERGE source*"

/* ---- materializing the source ---- */

typedef struct SourceWalk
{
	Query	   *source;
	Index		target;			/* its index; the source will follow it */
	int			level;			/* current subquery nesting depth */
} SourceWalk;

/* Adjusts the source's references to WITH queries, now one more level away. */
static bool
adjust_cte_levels(Node *node, SourceWalk *walk)
{
	if (node == NULL)
		return false;
	if (IsA(node, RangeTblEntry))
	{
		RangeTblEntry *rte = (RangeTblEntry *) node;

		if (rte->rtekind == RTE_CTE && rte->ctelevelsup >= walk->level)
			rte->ctelevelsup++;
		return false;
	}
	if (!IsA(node, Query))
		return expression_tree_walker(node, adjust_cte_levels, walk);
	walk->level++;
	query_tree_walker((Query *) node, adjust_cte_levels, walk, QTW_EXAMINE_RTES_BEFORE);
	walk->level--;
	return false;
}

/* Turns each Var of the source into a reference to an output column. */
static bool
redirect_vars(Node *node, SourceWalk *walk)
{
	Var		   *var = (Var *) node;

	if (node == NULL)
		return false;
	if (IsA(node, Var) && var->varlevelsup == walk->level && var->varno != walk->target)
	{
		List	  **columns = &walk->source->targetList;

		var->varlevelsup = 0;
		*columns = add_to_flat_tlist(*columns, list_make1(var));
		*var = *makeVarFromTargetEntry(walk->target + 1, tlist_member((Expr *) var, *columns));
		var->varlevelsup = walk->level;
	}
	if (!IsA(node, Query))
		return expression_tree_walker(node, redirect_vars, walk);
	walk->level++;
	query_tree_walker((Query *) node, redirect_vars, walk, 0);
	walk->level--;
	return false;
}

static List *
make_from_list(Index varno)
{
	RangeTblRef *ref = makeNode(RangeTblRef);

	ref->rtindex = varno;
	return list_make1(ref);
}

/* The planner finds WITH queries by name, so ours must differ from the user's. */
static char *
choose_cte_name(const List *ctes)
{
	char	   *name = SOURCE_NAME;
	int			i = 0;

	while (i < list_length(ctes))
	{
		if (strcmp(list_nth_node(CommonTableExpr, ctes, i++)->ctename, name) == 0)
		{
			name = psprintf("%s*", name);
			i = 0;
		}
	}
	return name;
}

/*
 * Is the source a table that has the same rows each time that the statement reads it?  A
 * partitioned target is joined by rows, and needs merge_keys_estimate() for that.
 */
static bool
can_read_again(const Query *query, const Query *source)
{
	const RangeTblEntry *target = rt_fetch(query->resultRelation, query->rtable);
	const RangeTblRef *ref = linitial(source->jointree->fromlist);
	const RangeTblEntry *rte;

	if (has_subclass(target->relid) || source->jointree->quals != NULL || !IsA(ref, RangeTblRef))
		return false;
	rte = rt_fetch(ref->rtindex, source->rtable);
	return rte->rtekind == RTE_RELATION && rte->securityQuals == NIL && rte->tablesample == NULL &&
		(rte->relkind == RELKIND_RELATION ||
		 (rte->relkind == RELKIND_FOREIGN_TABLE && is_lake_foreign_table(rte->relid))) &&
		!has_subclass(rte->relid) && !replica_table.is_source(rte->relid) &&
		!replica_table.is_replica(rte->relid);
}

/* Adds source to the WITH clause, and returns a range table entry for it. */
static RangeTblEntry *
add_cte(Query *query, Query *source)
{
	CommonTableExpr *cte = makeNode(CommonTableExpr);
	RangeTblEntry *rte = makeNode(RangeTblEntry);

	rte->rtekind = RTE_CTE;
	rte->ctename = cte->ctename = choose_cte_name(query->cteList);
	rte->eref = makeAlias("source", NIL);
	foreach_ptr(TargetEntry, entry, source->targetList)
	{
		Var		   *var = castNode(Var, entry->expr);

		entry->resname = psprintf("column%d", entry->resno);
		rte->eref->colnames = lappend(rte->eref->colnames, makeString(entry->resname));
		rte->coltypes = lappend_oid(rte->coltypes, var->vartype);
		rte->coltypmods = lappend_int(rte->coltypmods, var->vartypmod);
		rte->colcollations = lappend_oid(rte->colcollations, var->varcollid);
	}
	cte->ctequery = (Node *) source;
	cte->ctematerialized = can_read_again(query, source) ?
		CTEMaterializeNever : CTEMaterializeAlways;
	cte->cterefcount = 1;
	cte->location = -1;
	query->cteList = lappend(query->cteList, cte);
	return rte;
}

/*
 * Moves everything in the range table but the target into a WITH query, and filters
 * that by quals.
 */
static void
materialize_source(Query *query, List *quals)
{
	Query	   *source = makeNode(Query);
	RangeTblEntry *unused = makeNode(RangeTblEntry);
	SourceWalk	walk = {source, query->resultRelation, -1};
	Node	  **condition = compat_merge_condition(query);

	/* This takes the place of moved entries, so that all indexes stay valid. */
	unused->rtekind = RTE_RESULT;
	unused->eref = makeAlias("*RESULT*", NIL);
	source->commandType = CMD_SELECT;
	source->rtable = list_copy(query->rtable);
	lfirst(list_nth_cell(source->rtable, walk.target - 1)) = unused;
	source->jointree = makeFromExpr(query->jointree->fromlist,
									quals == NIL ? NULL : (Node *) make_ands_explicit(quals));
	source->hasSubLinks = query->hasSubLinks;
	source->hasRowSecurity = query->hasRowSecurity;
	compat_copy_permissions(source, query);

	/* The parser may share nodes, which must not be adjusted twice. */
	walk.source = copyObject(source);
	*condition = copyObject(*condition);
	query->mergeActionList = copyObject(query->mergeActionList);
	query->returningList = copyObject(query->returningList);
	adjust_cte_levels((Node *) walk.source, &walk);
	walk.level = 0;
	redirect_vars(*condition, &walk);
	redirect_vars((Node *) query->mergeActionList, &walk);
	redirect_vars((Node *) query->returningList, &walk);

	/*
	 * A target that has replaced a view comes last.  Keep the view's
	 * privileges.
	 */
	for (int i = 1; i < walk.target - 1; i++)
		lfirst(list_nth_cell(query->rtable, i)) = copyObject(unused);
	query->rtable = lappend(list_truncate(query->rtable, walk.target), add_cte(query, walk.source));
	query->jointree->fromlist = make_from_list(walk.target + 1);
}

/*
 * Without statistics, the planner expects many duplicates among the source's keys, and
 * rather hashes the whole target.  But a target row may be changed only once.  A column
 * that is compared with a constant need not be a key.
 */
bool
merge_keys_estimate(const RangeTblEntry *rte, VariableStatData *vardata)
{
	if (rte->rtekind != RTE_CTE || strcmp(rte->ctename, SOURCE_NAME) != 0 ||
		vardata->rel == NULL || vardata->rel->baserestrictinfo != NIL)
		return false;
	vardata->isunique = true;
	return true;
}

/* ---- finding the keys ---- */

/* Can column be restricted to the values that the source yields for value? */
static bool
is_key_pair(Node *column, Node *value, Index target)
{
	column = strip_implicit_coercions(column);
	return IsA(column, Var) && ((Var *) column)->varno == target &&
		!checkExprHasSubLink(value) && !contain_volatile_functions(value) &&
		contain_var_clause(value) && !rangeTableEntry_used(value, target, 0) &&
		OidIsValid(get_array_type(exprType(value)));
}

/* Returns the conjuncts of a condition that refer to the target, or those that do not. */
static List *
find_terms(Node *condition, Index target, bool use_target)
{
	List	   *terms = NIL;
	ListCell   *cell;

	check_stack_depth();
	if (!is_andclause(condition))
		return rangeTableEntry_used(condition, target, 0) == use_target ? list_make1(condition) :
			NIL;
	foreach(cell, ((BoolExpr *) condition)->args)
		terms = list_concat(terms, find_terms(lfirst(cell), target, use_target));
	return terms;
}

/* Returns copies of the condition's key terms, with the column on the left. */
static List *
find_key_terms(Node *condition, Index target)
{
	List	   *terms = NIL;
	ListCell   *cell;

	foreach(cell, find_terms(condition, target, true))
	{
		OpExpr	   *term = copyObject(lfirst(cell));

		if (!is_opclause(term) || get_mergejoin_opfamilies(term->opno) == NIL)
			continue;
		if (!is_key_pair(get_leftop(term), get_rightop(term), target))
		{
			term->opno = get_commutator(term->opno);
			term->args = list_make2(get_rightop(term), get_leftop(term));
		}
		if (OidIsValid(term->opno) && is_key_pair(get_leftop(term), get_rightop(term), target))
			terms = lappend(terms, term);
	}
	return terms;
}

/*
 * Returns the constant or parameter that an expression equals in every row in
 * which it is not null, or NULL if none is evident.
 */
static Node *
find_constant(const Query *query, Node *expr)
{
	const Var  *var = (const Var *) expr;
	const RangeTblEntry *rte;

	check_stack_depth();
	if (!IsA(expr, Var))
	{
		expr = eval_const_expressions(NULL, expr);
		return IsA(expr, Const) || IsA(expr, Param) ? expr : NULL;
	}
	if (var->varlevelsup > 0 || var->varattno <= 0)
		return NULL;
	rte = rt_fetch(var->varno, query->rtable);
	if (rte->rtekind == RTE_VALUES && list_length(rte->values_lists) == 1)
		return find_constant(query, list_nth(linitial(rte->values_lists), var->varattno - 1));
	if (rte->rtekind != RTE_SUBQUERY || rte->security_barrier ||
		rte->subquery->setOperations != NULL)
		return NULL;
	return find_constant(rte->subquery,
						 (Node *) get_tle_by_resno(rte->subquery->targetList, var->varattno)->expr);
}

/*
 * Materializing the source hides its constants from the planner.  Repeats them in
 * the join condition, so that partitions are pruned as in any other MERGE.
 */
static void
add_constant_terms(Query *query, const List *terms)
{
	Node	  **condition = compat_merge_condition(query);

	foreach_ptr(OpExpr, term, terms)
	{
		Node	   *value = IsA(get_rightop(term), Var) ? find_constant(query, get_rightop(term)) :
			NULL;

		if (value == NULL || !op_strict(term->opno))
			continue;
		term->opfuncid = get_opcode(term->opno);
		lsecond(term->args) = value;
		*condition = make_and_qual(*condition, (Node *) term);
	}
}

/* Returns ARRAY(SELECT value FROM source WHERE guards), changing value in place. */
static Node *
make_values_query(const List *rtable, Node *value, List *guards)
{
	Node	   *qual = guards == NIL ? NULL : (Node *) make_ands_explicit(copyObject(guards));
	Query	   *query = makeNode(Query);
	SubLink    *link = makeNode(SubLink);
	RangeTblEntry *source = copyObject(llast_node(RangeTblEntry, rtable));

	source->ctelevelsup = 1;
	ChangeVarNodes(value, list_length(rtable), 1, 0);
	ChangeVarNodes(qual, list_length(rtable), 1, 0);
	query->commandType = CMD_SELECT;
	query->rtable = list_make1(source);
	query->jointree = makeFromExpr(make_from_list(1), qual);
	query->targetList = list_make1(makeTargetEntry((Expr *) value, 1, "key", false));
	link->subLinkType = ARRAY_SUBLINK;
	link->subselect = (Node *) query;
	link->location = -1;
	return (Node *) link;
}

void
merge_keys_add(Query *query)
{
	Node	  **condition = compat_merge_condition(query);
	Index		target = query->resultRelation;
	bool		keeps_unmatched = false;
	MergeAction *keys;
	List	   *guards = NIL;
	List	   *terms;
	bool		is_unguarded;

	foreach_ptr(const MergeAction, action, query->mergeActionList)
	{
		if (COMPAT_MATCH_KIND(action) == MERGE_WHEN_NOT_MATCHED_BY_SOURCE)
			return;
		keeps_unmatched |= action->commandType == CMD_INSERT;
	}
	terms = find_key_terms(*condition, target);
	if (terms == NIL)
		return;

	/*
	 * Source rows that fail a guard match nothing, so only an INSERT action
	 * needs them.
	 */
	if (!keeps_unmatched)
	{
		guards = find_terms(*condition, target, false);
		*condition = (Node *) make_ands_explicit(find_terms(*condition, target, true));
	}
	add_constant_terms(query, terms);
	materialize_source(query, guards);
	query->hasSubLinks = true;

	/*
	 * If the remaining guards cannot be repeated, use only keys that cannot
	 * fail.
	 */
	guards = find_terms(*condition, target, false);
	is_unguarded = checkExprHasSubLink((Node *) guards) ||
		contain_volatile_functions((Node *) guards);
	keys = makeNode(MergeAction);
	keys->commandType = CMD_NOTHING;
	query->mergeActionList = lappend(query->mergeActionList, keys);
	foreach_ptr(OpExpr, term, find_key_terms(*condition, target))
	{
		ScalarArrayOpExpr *key;

		if (is_unguarded && !IsA(strip_implicit_coercions(get_rightop(term)), Var))
			continue;
		key = makeNode(ScalarArrayOpExpr);
		key->opno = term->opno;
		key->useOr = true;
		key->inputcollid = term->inputcollid;
		key->args = list_make2(get_leftop(term),
							   make_values_query(query->rtable, get_rightop(term),
												 is_unguarded ? NIL : guards));
		key->location = -1;
		keys->targetList = lappend(keys->targetList,
								   makeTargetEntry((Expr *) key, list_length(keys->targetList) + 1,
												   NULL, false));
	}
}

List *
merge_keys_find(const List *actions)
{
	const MergeAction *last = llast(actions);

	return last->commandType == CMD_NOTHING ? last->targetList : NIL;
}
