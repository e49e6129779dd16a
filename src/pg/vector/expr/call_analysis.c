/*
 * Finding the arguments of an expression, and the kernel that computes it.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/fmgrtab.h"
#include "utils/lsyscache.h"

#include "pg/util/compat.h"
#include "pg/vector/expr/call_analysis.h"
#include "pg/vector/function/cast_kernels.h"
#include "pg/vector/function/digest_kernels.h"
#include "pg/vector/function/json_kernel.h"
#include "pg/vector/function/list_kernels.h"
#include "pg/vector/function/regex_kernels.h"
#include "pg/vector/function/text_kernels.h"
#include "pg/vector/function/time_kernels.h"

static bool
accepts_kernel(const Call *call, const KernelSpec *kernel)
{
	if (list_length(call->args) > KERNEL_MAX_ARGS)
		return false;
	for (int i = 0; i < list_length(call->args); i++)
	{
		Const	   *arg = list_nth(call->args, i);

		if (IsA(arg, Const) &&
			(arg->constisnull || (arg->constlen == -1 && !kernel_can_read(arg->constvalue))))
			return false;
	}
	return kernel_is_usable(kernel->flags, call->collation);
}

static bool
is_built_in(Oid function)
{
	return function <= fmgr_last_builtin_oid &&
		fmgr_builtin_oid_index[function] != InvalidOidBuiltinMapping;
}

/* Kernels are found by their function's C name, which its SQL aliases share. */
static const KernelSpec *
find_kernel(Oid function)
{
	static const KernelSpec *const tables[] = {
		text_kernels, regex_kernels, time_kernels, cast_kernels, digest_kernels, array_kernels
	};
	const char *name;

	if (!is_built_in(function))
		return NULL;
	name = fmgr_builtins[fmgr_builtin_oid_index[function]].funcName;
	for (int i = 0; i < lengthof(tables); i++)
	{
		for (const KernelSpec *kernel = tables[i]; kernel->function != NULL; kernel++)
		{
			if (strcmp(kernel->function, name) == 0)
				return kernel;
		}
	}
	return NULL;
}

static void
match_function(Call *call, Oid function, Oid collation, List *args)
{
	call->args = args;
	call->collation = collation;
	if (is_built_in(function))
		call->function = function;
	/* The kernel of an output function does not return a cstring. */
	if (exprType((Node *) call->expr) != CSTRINGOID)
		call->kernel = find_kernel(function);
}

static void
match_io_cast(Call *call, const CoerceViaIO *cast)
{
	Oid			output;
	bool		is_varlena;

	call->args = list_make1(cast->arg);
	getTypeOutputInfo(exprType((Node *) cast->arg), &output, &is_varlena);
	if (cast->resulttype == TEXTOID || cast->resulttype == VARCHAROID)
		call->kernel = find_kernel(output);
}

/*
 * Replaces a call of concat() or the like with one whose arguments are printed already, so that
 * each gets its own kernel and cache.  Returns false if that is not possible.
 */
static bool
print_arguments(Call *call)
{
	FuncExpr   *copy;
	ListCell   *cell;

	if (!IsA(call->expr, FuncExpr) || ((FuncExpr *) call->expr)->funcvariadic)
		return false;
	copy = (FuncExpr *) copyObject(call->expr);
	foreach(cell, copy->args)
	{
		Oid			type = getBaseType(exprType(lfirst(cell)));
		CoerceViaIO *cast;

		if (type == TEXTOID || type == VARCHAROID)
			continue;
		/* An extension's output function might be volatile. */
		if ((type >= FirstGenbkiObjectId && !type_is_enum(type)) ||
			type == RECORDOID || type == RECORDARRAYOID)
			return false;
		cast = makeNode(CoerceViaIO);
		cast->arg = lfirst(cell);
		cast->resulttype = TEXTOID;
		cast->resultcollid = DEFAULT_COLLATION_OID;
		cast->location = -1;
		lfirst(cell) = cast;
	}
	call->expr = (Expr *) copy;
	call->args = copy->args;
	return true;
}

/* Sets all but the inputs.  The arguments remain NIL if the expression is not a call. */
static void
match_node(Call *call, Expr *expr)
{
	switch (nodeTag(expr))
	{
		case T_FuncExpr:
			match_function(call, ((FuncExpr *) expr)->funcid, ((FuncExpr *) expr)->inputcollid,
						   ((FuncExpr *) expr)->args);
			break;
		case T_OpExpr:
			match_function(call, ((OpExpr *) expr)->opfuncid, ((OpExpr *) expr)->inputcollid,
						   ((OpExpr *) expr)->args);
			break;
		case T_ScalarArrayOpExpr:
			call->args = ((ScalarArrayOpExpr *) expr)->args;
			call->collation = ((ScalarArrayOpExpr *) expr)->inputcollid;
			call->kernel = list_kernel_match((ScalarArrayOpExpr *) expr);
			break;
		case T_DistinctExpr:
		case T_NullIfExpr:
			call->args = ((OpExpr *) expr)->args;
			break;
		case T_MinMaxExpr:
			call->args = ((MinMaxExpr *) expr)->args;
			break;
		case T_ArrayExpr:
			call->args = ((ArrayExpr *) expr)->elements;
			break;
		case T_BooleanTest:
			call->args = list_make1(((BooleanTest *) expr)->arg);
			break;
		case T_CoerceViaIO:
			match_io_cast(call, (CoerceViaIO *) expr);
			break;
		case T_SubscriptingRef:
			/* Subscripts are not evaluated if the container is NULL. */
			if (((SubscriptingRef *) expr)->refassgnexpr != NULL ||
				((SubscriptingRef *) expr)->reflowerindexpr != NIL ||
				list_length(((SubscriptingRef *) expr)->refupperindexpr) != 1 ||
				!IsA(linitial(((SubscriptingRef *) expr)->refupperindexpr), Const))
				break;
			call->args = list_make1(((SubscriptingRef *) expr)->refexpr);
			break;
		default:
			break;
	}
}

/* Tree walker that adds the distinct Vars to the list *arg. */
static bool
find_vars(Node *node, void *arg)
{
	if (node != NULL && IsA(node, Var))
		*(List **) arg = list_append_unique(*(List **) arg, node);
	return expression_tree_walker(node, find_vars, arg);
}

Call
call_analyze(Expr *expr)
{
	Call		call = {expr};
	Expr	   *document = json_kernel_match(expr, &call.detail);
	ListCell   *cell;

	if (document != NULL)
	{
		call.args = list_make1(document);
		call.kernel = &json_kernel;
	}
	else
		match_node(&call, expr);
	if (!contain_var_clause((Node *) call.args))
	{
		call = (Call) {expr, .is_opaque = true};
		find_vars((Node *) expr, &call.args);
	}
	if (call.kernel != NULL && !accepts_kernel(&call, call.kernel))
		call.kernel = NULL;
	if (call.kernel != NULL && (call.kernel->flags & KERNEL_PRINTS) && !print_arguments(&call))
		call.kernel = NULL;
	foreach(cell, call.args)
	{
		if (!IsA(lfirst(cell), Const))
			call.inputs = lappend(call.inputs, lfirst(cell));
	}
	return call;
}
