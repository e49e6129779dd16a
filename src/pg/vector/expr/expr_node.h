/*
 * The common part of all kinds of compiled vector expressions.
 */
#ifndef LAKE_EXPR_NODE_H
#define LAKE_EXPR_NODE_H

#include "nodes/execnodes.h"

#include "pg/vector/expr/batch_source.h"

typedef struct VectorExpr VectorExpr;
struct VectorExpr
{
	/* Computes the expression, with the conventions of BatchSource.fetch. */
	WordColumn	(*eval) (VectorExpr *expr, BatchSource *source, const uint32 *rows,
						 uint32 count, BatchAttempt *attempt);
};

/* What the expressions of one plan node share */
typedef struct ExprScope
{
	ScanState  *node;			/* Vars are attributes of its scan tuple */
	int			first_attribute;	/* the index of the source's column 0 */
	List	   *caches;			/* the WordCaches of all expressions */
	List	   *quotients;		/* see kernel_call_share() */
	bool		has_params;		/* does an expression depend on parameters? */
} ExprScope;

#endif							/* LAKE_EXPR_NODE_H */
