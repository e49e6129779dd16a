/*
 * Vector expressions that call a function's kernel or PostgreSQL's own code.
 */
#ifndef LAKE_EXPR_CALL_H
#define LAKE_EXPR_CALL_H

#include "pg/vector/expr/expr_node.h"
#include "pg/vector/function/function_kernel.h"

/* An expression, seen as a function of arguments that it always evaluates */
typedef struct Call
{
	Expr	   *expr;
	List	   *args;			/* including the constants */
	List	   *inputs;			/* the others */
	bool		is_opaque;		/* the arguments are simply its Vars */
	Oid			function;		/* if it is built in and can be called
								 * directly */
	Oid			collation;
	const KernelSpec *kernel;	/* or NULL */
	const void *detail;			/* for the kernel */
} Call;

/* Analyzes any expression that vector_expr_is_supported() accepts. */
extern Call call_analyze(Expr *expr);

/*
 * Returns an expression, in the current memory context, for a call whose inputs have
 * been compiled.  Checks privileges as ExecInitExpr() does.
 */
extern VectorExpr *call_create(ExprScope *scope, const Call *call, List *inputs);

#endif							/* LAKE_EXPR_CALL_H */
