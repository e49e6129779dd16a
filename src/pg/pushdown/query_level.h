/*
 * A query level with its ancestors, and what the rewrites need to know about the trees in it.
 * All trees are as the planner hook receives them.
 */
#ifndef LAKE_QUERY_LEVEL_H
#define LAKE_QUERY_LEVEL_H

#include "nodes/parsenodes.h"

typedef struct QueryLevel QueryLevel;
struct QueryLevel
{
	Query	   *query;
	const QueryLevel *parent;	/* NULL for the statement */
};

/* Tests a node or range table entry that belongs to the given level. */
typedef bool (*LevelTest) (Node *node, const QueryLevel *level);

/*
 * Does a test hold for any node of a subquery or expression in a level?  This includes the
 * CTEs that it refers to, if the planner inlines them.  If there are very many, the answer is yes,
 * so that must be the safe one.
 */
extern bool level_contains(const QueryLevel *level, Node *node, LevelTest test);

/*
 * Likewise, but also searches the CTEs that are not inlined, with cte_test unless that is NULL.  A
 * recursive one counts as a match.
 */
extern bool level_contains_with_ctes(const QueryLevel *level, Node *node, LevelTest test,
									 LevelTest cte_test);

/*
 * Does a query or expression read a lake table, at any depth?  References to CTEs that
 * are defined outside it do not count.  This reads the catalogs, so test it last.
 */
extern bool rewrite_reads_lake(Node *node);

/* Does a subquery read a lake table or a materialized CTE, neither of which has an index? */
extern bool level_lacks_indexes(const QueryLevel *level, Query *subquery);

/* Is an entry of a level's range table a lake table, or a subquery that reads one? */
extern bool level_reads_lake(const QueryLevel *level, RangeTblEntry *rte);

/* Might the first item in FROM, or a lateral one, have an order that the user has chosen? */
extern bool level_has_ordered_input(const QueryLevel *level);

/* Returns how many levels up a Var, placeholder or aggregate belongs, or -1 for another node. */
extern int	node_levels_up(const Node *node);

/* Does a query refer to a column of any level above it? */
extern bool query_is_correlated(Query *query);

/* Does an expression refer to a column of any level above its own? */
extern bool expression_is_correlated(Node *expr);

/*
 * Strips the casts that the parser adds to find an operator: from a domain to its base type, and
 * from varchar to text.  They change neither the values nor how these compare.
 */
extern Node *expression_strip_base_casts(Node *expr);

/* Does a query group or aggregate its rows? */
extern bool query_is_grouped(const Query *query);

/* Does a correlated subquery aggregate all of its rows into one? */
extern bool query_has_one_group(const Query *subquery);

/* Does a subquery only select and join, so that the planner merges it into its parent? */
extern bool query_is_simple(const Query *query);

/* Will the planner make a semi join of this subquery, in an EXISTS at the top of WHERE? */
extern bool query_is_joinable_exists(const Query *query);

/* Does a query call a volatile function or lock rows, at any depth? */
extern bool query_has_side_effects(Query *query);

/* Returns the value of LIMIT, or -1 if there is none or it is not constant. */
extern int64 query_constant_limit(const Query *query);

/*
 * If a condition equates a value of outer levels with one of its own level, by a hashable
 * operator, returns the former.  Otherwise returns NULL.
 */
extern Node *qual_outer_operand(Node *qual);

/* Returns the operands of nested ANDs, or NIL for no condition. */
extern List *qual_conjuncts(Node *qual);

#endif							/* LAKE_QUERY_LEVEL_H */
