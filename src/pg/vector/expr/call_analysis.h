/*
 * Finding the arguments of an expression, and the kernel that computes it.
 */
#ifndef LAKE_CALL_ANALYSIS_H
#define LAKE_CALL_ANALYSIS_H

#include "nodes/primnodes.h"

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

#endif							/* LAKE_CALL_ANALYSIS_H */
