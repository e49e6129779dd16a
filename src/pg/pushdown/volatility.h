/*
 * Deciding whether a part of a query may be evaluated early.
 */
#ifndef LAKE_VOLATILITY_H
#define LAKE_VOLATILITY_H

#include "nodes/pathnodes.h"

/* In ascending order */
typedef enum Volatility
{
	VOLATILITY_NONE,
	VOLATILITY_GENERATOR,		/* such as nextval() or random(), which do not
								 * see the statement's changes */
	VOLATILITY_ARBITRARY
} Volatility;

/* Classifies the functions of an expression or a Query, except those in its SubPlans. */
extern Volatility volatility_of(Node *node);

/* Classifies all of the statement's SubPlans and CTEs that have been planned so far. */
extern Volatility volatility_of_subqueries(const PlannerInfo *root);

#endif							/* LAKE_VOLATILITY_H */
