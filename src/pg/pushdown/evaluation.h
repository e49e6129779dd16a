/*
 * Whether it can be noticed that a subquery or expression is evaluated for other rows, or
 * more often, than the query says.
 */
#ifndef LAKE_EVALUATION_H
#define LAKE_EVALUATION_H

#include "nodes/pathnodes.h"

#include "pg/pushdown/query_level.h"

/*
 * Might a subquery or expression of a level raise an error for some rows but not for others?
 * The answer is yes for every function that is not known to be harmless.
 */
extern bool evaluation_can_fail(const QueryLevel *level, Node *node);

/*
 * Might it raise an error that does not depend on the row, as 1 / $1 does?  If so, it must not
 * leave a branch of CASE, COALESCE, AND or OR.
 */
extern bool evaluation_needs_guard(const QueryLevel *level, Node *node);

/* Might an initplan whose result a planned expression uses raise any error? */
extern bool evaluation_initplan_can_fail(Node *node, PlannerInfo *root);

/* Might an expression skip one of its parts? */
extern bool evaluation_has_branches(Node *node);

/* Like estimate_expression_value(), but returns the expression itself if that fails. */
extern Node *evaluation_estimate(PlannerInfo *root, Node *expr);

/*
 * Returns the value of a constant expression, or NULL if it fails or is not constant.  A time
 * such as now() - interval '1 day' counts, since it will also be valid when the plan runs.
 */
extern Const *evaluation_constant(Node *expr);

/* Might a condition fail if the aggregates in it get no rows, as 1 / count(*) does? */
extern bool evaluation_needs_groups(const QueryLevel *level, Node *qual);

/*
 * Do two plans for a subquery of a level return the same rows?  They need not if it has a
 * LIMIT, for example.  Volatile functions are the caller's concern.
 */
extern bool evaluation_is_repeatable(const QueryLevel *level, Query *subquery);

/* Is this a built-in aggregate that ignores the order of its input, apart from rounding? */
extern bool evaluation_ignores_order(const Aggref *aggregate);

/*
 * Would an additional join disturb an order that shows in the level's result?  SQL promises none
 * without ORDER BY, but users rely on that of a function or subquery in FROM.
 */
extern bool evaluation_needs_input_order(const QueryLevel *level);

/*
 * Can expressions be evaluated for fewer rows without losing an error or a side effect?  key is a
 * part of them to disregard, or NULL.
 */
extern bool evaluation_can_skip(List *exprs, Expr *key);

#endif							/* LAKE_EVALUATION_H */
