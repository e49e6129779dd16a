/*
 * Vector expressions for the operators and casts that have a kernel.
 *
 * For a row that the kernel leaves undone, we call the operator's own function,
 * which either raises the usual error or returns an unusual value.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "pg/executor/expr/batch_attempt.h"
#include "pg/executor/expr/expr_kernel.h"
#include "pg/executor/expr/vector_type.h"
#include "pg/util/lake_objects.h"

typedef struct KernelExpr
{
	VectorExpr	expr;
	Kernel		kernel;
	VectorExpr *left;
	VectorExpr *right;			/* NULL for a cast */
	FmgrInfo	function;
	VectorType *arg_type;
	VectorType *result_type;
} KernelExpr;

/* The evaluation of a KernelExpr on one batch */
typedef struct KernelRows
{
	KernelExpr *expr;
	const Word *left;
	const Word *right;
	Word	   *values;
	WordColumn	result;
	uint32		done;
	uint32		count;
	Size		bytes;			/* that the values point to */
	Size		max_bytes;
} KernelRows;

static const char *const operator_names[] = {
	[KERNEL_ADD] = "+",
	[KERNEL_SUBTRACT] = "-",
	[KERNEL_MULTIPLY] = "*",
	[KERNEL_DIVIDE] = "/",
	[KERNEL_MODULO] = "%",
	[KERNEL_EQUAL] = "=",
	[KERNEL_NOT_EQUAL] = "<>",
	[KERNEL_LESS] = "<",
	[KERNEL_LESS_EQUAL] = "<=",
	[KERNEL_GREATER] = ">",
	[KERNEL_GREATER_EQUAL] = ">="
};

static bool
is_integer_type(Oid type)
{
	return type == INT2OID || type == INT4OID || type == INT8OID;
}

/* Returns the kernel that computes values of a numeric type, or NULL. */
static Kernel
kernel_for_type(Oid type, KernelOp op)
{
	switch (type)
	{
		case INT4OID:
			return kernel_find(KERNEL_INT32, op);
		case INT8OID:
			return kernel_find(KERNEL_INT64, op);
		case FLOAT8OID:
			return kernel_find(KERNEL_DOUBLE, op);
		case NUMERICOID:
			return kernel_find(KERNEL_DECIMAL, op);
		default:
			return NULL;
	}
}

/* The names of built-in operators have their usual meaning on these types. */
static bool
match_operator(const OpExpr *expr, KernelCall *call)
{
	KernelOp	op = 0;
	const char *name;
	Oid			left;
	Oid			right;

	if (expr->opno >= FirstGenbkiObjectId || list_length(expr->args) != 2)
		return false;
	op_input_types(expr->opno, &left, &right);
	if (left != right && !(is_integer_type(left) && is_integer_type(right)))
		return false;
	name = get_opname(expr->opno);
	while (op < lengthof(operator_names) && strcmp(operator_names[op], name) != 0)
		op++;
	if (op == lengthof(operator_names))
		return false;
	*call = (KernelCall) {NULL, get_opcode(expr->opno), left, expr->opresulttype};
	if (op >= KERNEL_EQUAL)
		call->kernel = kernel_for_type(vector_type_kind(left) <= DATUM_INT64 ? INT8OID : left, op);
	else if (left == expr->opresulttype || is_integer_type(left))
		call->kernel = kernel_for_type(expr->opresulttype, op);
	return call->kernel != NULL;
}

static bool
match_cast(const FuncExpr *expr, KernelCall *call)
{
	*call = (KernelCall) {NULL, expr->funcid, INT8OID, expr->funcresulttype};
	switch (expr->funcid)
	{
		case F_INT4_INT2:
		case F_INT8_INT2:
		case F_INT8_INT4:
			return true;
		case F_INT4_INT8:
		case F_FLOAT8_INT2:
		case F_FLOAT8_INT4:
		case F_FLOAT8_INT8:
		case F_NUMERIC_INT2:
		case F_NUMERIC_INT4:
		case F_NUMERIC_INT8:
			call->kernel = kernel_for_type(expr->funcresulttype, KERNEL_FROM_INTEGER);
			return true;
		default:
			return false;
	}
}

bool
kernel_call_match(const Expr *expr, KernelCall *call)
{
	return IsA(expr, OpExpr) ? match_operator((const OpExpr *) expr, call) :
		match_cast((const FuncExpr *) expr, call);
}

static const bool *
merge_nulls(const bool *a, const bool *b, uint32 count)
{
	bool	   *nulls;

	if (a == NULL || b == NULL || a == b)
		return a != NULL ? a : b;
	nulls = palloc(count);
	for (uint32 i = 0; i < count; i++)
		nulls[i] = a[i] | b[i];
	return nulls;
}

static Word
call_function(KernelExpr *self, Word left, Word right)
{
	Datum		first = vector_type_datum(self->arg_type, left);
	Datum		result;

	CHECK_FOR_INTERRUPTS();
	result = self->right == NULL ? FunctionCall1(&self->function, first) :
		FunctionCall2(&self->function, first, vector_type_datum(self->arg_type, right));
	return vector_type_word(self->result_type, result, NULL);
}

/* Advances to a row that needs the function.  Returns false at the end. */
static bool
run_kernel(KernelRows *rows)
{
	for (; rows->done < rows->count; rows->done++)
	{
		uint32		i = rows->done;

		rows->done += rows->expr->kernel(rows->left + i, rows->right + i, rows->values + i,
										 rows->count - i);
		if (rows->done == rows->count)
			break;
		if (!word_is_null(&rows->result, rows->done))
			return true;
	}
	return false;
}

/* Computes the rest of the KernelRows arg, unless their values get too large. */
static void
finish_rows(void *arg)
{
	KernelRows *rows = arg;

	do
	{
		uint32		i = rows->done++;

		rows->values[i] = call_function(rows->expr, rows->left[i], rows->right[i]);
		rows->bytes += vector_type_size(rows->expr->result_type, rows->values[i]);
	} while (rows->bytes <= rows->max_bytes && run_kernel(rows));
}

static WordColumn
eval_kernel(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			BatchAttempt *attempt)
{
	KernelExpr *self = (KernelExpr *) expr;
	WordColumn	left;
	WordColumn	right;
	Word	   *values = palloc(count * sizeof *values);
	KernelRows	work = {self, .values = values, .count = count};
	const bool *nulls;

	check_stack_depth();
	left = self->left->eval(self->left, source, rows, count, attempt);
	right = self->right == NULL ? left :
		self->right->eval(self->right, source, rows, count, attempt);
	nulls = merge_nulls(left.nulls, right.nulls, count);
	work.left = left.values;
	work.right = right.values;
	work.result = (WordColumn) {values, nulls, GENERATION_PERMANENT};
	work.max_bytes = attempt->bytes_left;
	if (run_kernel(&work))
	{
		batch_attempt_call(attempt, finish_rows, &work);
		batch_attempt_charge(attempt, work.bytes);
		if (attempt->is_abandoned)
			return word_null_column();
		if (work.bytes > 0)
			work.result.generation = GENERATION_NONE;
	}
	for (uint32 i = 0; nulls != NULL && i < count; i++)
		values[i] = nulls[i] ? 0 : values[i];
	return work.result;
}

VectorExpr *
kernel_call_create(const KernelCall *call, const List *args)
{
	KernelExpr *self;

	privilege_check_execute(call->function);
	if (call->kernel == NULL)
		return linitial(args);
	self = palloc0(sizeof *self);
	self->expr.eval = eval_kernel;
	self->kernel = call->kernel;
	self->left = linitial(args);
	self->right = list_length(args) > 1 ? lsecond(args) : NULL;
	fmgr_info(call->function, &self->function);
	self->arg_type = vector_type_create(call->arg_type);
	self->result_type = vector_type_create(call->result_type);
	return &self->expr;
}
