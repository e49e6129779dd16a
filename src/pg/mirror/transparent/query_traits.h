/*
 * What keeps a part of a statement from being evaluated a second time, before the statement.
 */
#ifndef LAKE_QUERY_TRAITS_H
#define LAKE_QUERY_TRAITS_H

#include "nodes/parsenodes.h"

typedef struct QueryTraits
{
	bool		has_effects;	/* is it volatile, or does it touch rows? */
	bool		has_limit;		/* then another plan may choose other rows */

	/* Does it use a value of the level that it belongs to, or of one above? */
	bool		uses_own_level;
	bool		uses_outer_level;
	bool		uses_cte;		/* one that is defined outside it */
} QueryTraits;

/*
 * Examines an expression, a range table entry or a subquery of some query level.  Row-level
 * security policies are ignored, since no plan promises how often it evaluates them.
 */
extern QueryTraits query_traits(Node *node);

/* Returns the conditions that a qual joins with AND, at any depth.  qual may be NULL. */
extern List *query_conjuncts(Node *qual);

/* Does a query use the ctid of one of its entries only as an operand of "="? */
extern bool query_only_equates_ctid(Query *query, Index rtindex);

/* Corrects the references to outer CTEs in a query that has moved down by some levels. */
extern void query_lower_cte_references(Query *query, int levels);

#endif							/* LAKE_QUERY_TRAITS_H */
