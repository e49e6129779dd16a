/*
 * Vector expressions for the operators and casts that have a kernel.
 *
 * For a row that the kernel leaves undone, we call the operator's own function,
 * which either raises the usual error or returns an unusual value.  Long numerics
 * first get a second chance in decimal_rows.c.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_type.h"
#include "datatype/timestamp.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"

#include "pg/datum/numeric_build.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/decimal_rows.h"
#include "pg/vector/expr/expr_kernel.h"
#include "pg/vector/expr/vector_type.h"

/* The result of a division that can occur in several expressions of a scope */
typedef struct SharedQuotient
{
	const Expr *expr;
	const BatchSource *source;	/* whose current batch it is for, or NULL */
	MemoryContext context;		/* in which it lasts long enough */
	uint32		count;			/* of leading rows; 0 until it is computed */
	WordColumn	column;
	const WideDecimal *wide;
} SharedQuotient;

typedef struct KernelExpr
{
	VectorExpr	expr;
	Kernel		kernel;
	VectorExpr *left;
	VectorExpr *right;			/* NULL if there is one argument */
	FmgrInfo	function;
	VectorType *arg_types[2];
	VectorType *result_type;
	KernelOp	op;
	bool		takes_wide;		/* does decimal_rows.c implement it? */
	bool		may_round;		/* see kernel_call_round_early() */
	Rounding	rounding;
	int			rounded_scale;
	SharedQuotient *shared;		/* may be NULL */
} KernelExpr;

/* The evaluation of a KernelExpr on one batch */
typedef struct KernelRows
{
	KernelExpr *expr;
	DecimalRows words;			/* the arguments and results, of any type */
	const Word *operands[2];	/* the arguments, with floats as doubles */
	WordColumn	result;
	uint32		done;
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

/* Other functions that have a kernel for their result type */
static const struct
{
	Oid			function;
	KernelOp	op;
}			functions[] = {
	{F_INT4_INT8, KERNEL_FROM_INTEGER}, {F_FLOAT8_INT2, KERNEL_FROM_INTEGER},
	{F_FLOAT8_INT4, KERNEL_FROM_INTEGER}, {F_FLOAT8_INT8, KERNEL_FROM_INTEGER},
	{F_NUMERIC_INT2, KERNEL_FROM_INTEGER}, {F_NUMERIC_INT4, KERNEL_FROM_INTEGER},
	{F_NUMERIC_INT8, KERNEL_FROM_INTEGER},
	{F_FLOAT8_FLOAT4, KERNEL_FROM_DOUBLE},
	{F_INT4_FLOAT4, KERNEL_FROM_DOUBLE}, {F_INT4_FLOAT8, KERNEL_FROM_DOUBLE},
	{F_INT8_FLOAT4, KERNEL_FROM_DOUBLE}, {F_INT8_FLOAT8, KERNEL_FROM_DOUBLE},
	{F_INT4_NUMERIC, KERNEL_FROM_DECIMAL}, {F_INT8_NUMERIC, KERNEL_FROM_DECIMAL},
	{F_FLOAT8_NUMERIC, KERNEL_FROM_DECIMAL},
	{F_INT4UM, KERNEL_NEGATE}, {F_INT8UM, KERNEL_NEGATE},
	{F_FLOAT8UM, KERNEL_NEGATE}, {F_NUMERIC_UMINUS, KERNEL_NEGATE},
	{F_ABS_INT4, KERNEL_ABS}, {F_ABS_INT8, KERNEL_ABS},
	{F_ABS_FLOAT8, KERNEL_ABS}, {F_ABS_NUMERIC, KERNEL_ABS},
	{F_ROUND_FLOAT8, KERNEL_ROUND}, {F_ROUND_NUMERIC_INT4, KERNEL_ROUND},
	{F_TRUNC_FLOAT8, KERNEL_TRUNCATE}, {F_TRUNC_NUMERIC_INT4, KERNEL_TRUNCATE},
	{F_FLOOR_FLOAT8, KERNEL_FLOOR}, {F_FLOOR_NUMERIC, KERNEL_FLOOR},
	{F_CEIL_FLOAT8, KERNEL_CEILING}, {F_CEIL_NUMERIC, KERNEL_CEILING},
	{F_CEILING_FLOAT8, KERNEL_CEILING}, {F_CEILING_NUMERIC, KERNEL_CEILING},
	{F_MOD_INT4_INT4, KERNEL_MODULO}, {F_MOD_INT8_INT8, KERNEL_MODULO},
	{F_MOD_NUMERIC_NUMERIC, KERNEL_MODULO},
	{F_SQRT_FLOAT8, KERNEL_SQRT}, {F_LN_FLOAT8, KERNEL_LN}, {F_EXP_FLOAT8, KERNEL_EXP},
	{F_DPOW, KERNEL_POWER}, {F_POW_FLOAT8_FLOAT8, KERNEL_POWER},
	{F_POWER_FLOAT8_FLOAT8, KERNEL_POWER}
};

static bool
is_float_type(Oid type)
{
	return type == FLOAT4OID || type == FLOAT8OID;
}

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
		case FLOAT4OID:
			return kernel_find(KERNEL_FLOAT, op);
		case FLOAT8OID:
			return kernel_find(KERNEL_DOUBLE, op);
		case NUMERICOID:
			return kernel_find(KERNEL_DECIMAL, op);
		default:
			return NULL;
	}
}

/* The kernel for quotients of numerics, which have too many digits to be packed */
static uint32
leave_all_rows(const Word *left, const Word *right, Word *result, uint32 count)
{
	return 0;
}

/* The kernels for dates stop at an infinite one, and at a result that is out of range. */
#define DATE_KERNEL(name, op, other_date) \
static uint32 \
name(const Word *left, const Word *right, Word *result, uint32 count) \
{ \
	uint32		i = 0; \
\
	for (; i < count && IS_VALID_DATE(left[i]) && IS_VALID_DATE(other_date); i++) \
		result[i] = left[i] op right[i]; \
	return i; \
}

DATE_KERNEL(add_days, +, left[i] + right[i])
DATE_KERNEL(subtract_days, -, left[i] - right[i])
DATE_KERNEL(subtract_dates, -, right[i])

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
	if (left != right && !(is_integer_type(left) && is_integer_type(right)) &&
		!(is_float_type(left) && is_float_type(right)))
		return false;
	name = get_opname(expr->opno);
	while (op < lengthof(operator_names) && strcmp(operator_names[op], name) != 0)
		op++;
	if (op == lengthof(operator_names))
		return false;
	*call = (KernelCall) {NULL, get_opcode(expr->opno), {left, right}, expr->opresulttype, op};
	if (op >= KERNEL_EQUAL)
		call->kernel = kernel_for_type(vector_type_kind(left) <= DATUM_INT64 ? INT8OID :
									   left == FLOAT4OID ? FLOAT8OID : left, op);
	else if (call->function == F_NUMERIC_DIV)
		call->kernel = leave_all_rows;
	else if (left == expr->opresulttype || is_integer_type(left) || is_float_type(left))
		call->kernel = kernel_for_type(expr->opresulttype, op);
	return call->kernel != NULL;
}

static bool
match_function(Oid function, const List *args, Oid result_type, KernelCall *call)
{
	*call = (KernelCall) {NULL, function, {InvalidOid}, result_type};
	if (function == F_INT4_INT2 || function == F_INT8_INT2 || function == F_INT8_INT4)
		return true;
	if (function == F_DATE_PLI || function == F_DATE_MII || function == F_DATE_MI)
		*call = (KernelCall) {function == F_DATE_PLI ? add_days :
							  function == F_DATE_MII ? subtract_days : subtract_dates,
							  function, {DATEOID, exprType(lsecond(args))}, result_type};
	for (int i = 0; i < lengthof(functions); i++)
	{
		if (functions[i].function != function)
			continue;
		call->kernel = kernel_for_type(result_type, functions[i].op);
		call->op = functions[i].op;
		call->arg_types[0] = exprType(linitial(args));
		call->arg_types[1] = exprType(llast(args));
	}
	return call->kernel != NULL;
}

bool
kernel_call_match(const Expr *expr, KernelCall *call)
{
	const OpExpr *op = (const OpExpr *) expr;
	const FuncExpr *function = (const FuncExpr *) expr;

	if (IsA(expr, FuncExpr))
		return match_function(function->funcid, function->args, function->funcresulttype, call);
	return match_operator(op, call) ||
		match_function(get_opcode(op->opno), op->args, op->opresulttype, call);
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
	Datum		first = vector_type_datum(self->arg_types[0], left);
	Datum		result;

	CHECK_FOR_INTERRUPTS();
	result = self->right == NULL ? FunctionCall1(&self->function, first) :
		FunctionCall2(&self->function, first, vector_type_datum(self->arg_types[1], right));
	return vector_type_word(self->result_type, result, NULL);
}

/* Computes as many of the next rows as the kernels can. */
static void
advance(KernelRows *rows)
{
	const KernelExpr *self = rows->expr;
	const Word *left = rows->operands[0] + rows->done;
	const Word *right = rows->operands[1] + rows->done;
	Word	   *results = rows->words.results + rows->done;
	uint32		count = rows->words.count - rows->done;

	if (self->may_round)
		rows->done += kernel_divide_rounded(left, right, self->rounded_scale, self->rounding,
											results, count);
	else
		rows->done += self->kernel(left, right, results, count);
	if (self->takes_wide && rows->done < rows->words.count &&
		!word_is_null(&rows->result, rows->done))
		rows->done = decimal_rows_compute(&rows->words, rows->done);
}

/* Advances to a row that needs the function.  Returns false at the end. */
static bool
run_kernel(KernelRows *rows)
{
	uint32		count = rows->words.count;

	while (rows->done < count)
	{
		advance(rows);
		if (rows->done < count && !word_is_null(&rows->result, rows->done))
			return true;
		while (rows->done < count && word_is_null(&rows->result, rows->done))
			rows->done++;
	}
	return false;
}

/* Computes the rest of the KernelRows arg, unless their values get too large. */
static void
finish_rows(void *arg)
{
	KernelRows *rows = arg;
	DecimalRows *words = &rows->words;

	do
	{
		uint32		i = rows->done++;

		words->results[i] = call_function(rows->expr, decimal_operand_word(&words->left, i),
										  decimal_operand_word(&words->right, i));
		rows->bytes += vector_type_size(rows->expr->result_type, words->results[i]);
	} while (rows->bytes <= rows->max_bytes && run_kernel(rows));
}

static const Word *
widen_floats(const VectorType *type, const Word *words, uint32 count)
{
	Word	   *doubles;

	if (type->base != FLOAT4OID)
		return words;
	doubles = palloc(count * sizeof *doubles);
	kernel_find(KERNEL_DOUBLE, KERNEL_FROM_FLOAT) (words, words, doubles, count);
	return doubles;
}

static WordColumn evaluate(KernelExpr *self, BatchSource *source, const uint32 *rows, uint32 count,
						   BatchAttempt *attempt, const WideDecimal **wide);

static WordColumn
eval_kernel(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
			BatchAttempt *attempt)
{
	return evaluate((KernelExpr *) expr, source, rows, count, attempt, NULL);
}

static WordColumn
evaluate_once(KernelExpr *self, BatchSource *source, const uint32 *rows, uint32 count,
			  BatchAttempt *attempt, const WideDecimal **wide)
{
	SharedQuotient *shared = self->shared;

	if (shared == NULL || self->may_round || shared->source != source ||
		shared->context != CurrentMemoryContext || rows != word_all_rows() || count == 0)
		return evaluate(self, source, rows, count, attempt, wide);
	if (shared->count != count)
	{
		shared->wide = NULL;
		shared->column = evaluate(self, source, rows, count, attempt, &shared->wide);
		shared->count = count;
	}
	*wide = shared->wide;
	return shared->column;
}

WordColumn
kernel_eval_operand(VectorExpr *expr, BatchSource *source, const uint32 *rows, uint32 count,
					BatchAttempt *attempt, DecimalOperand *operand)
{
	WordColumn	column;

	operand->wide = NULL;
	if (expr->eval == eval_kernel)
		column = evaluate_once((KernelExpr *) expr, source, rows, count, attempt, &operand->wide);
	else
		column = expr->eval(expr, source, rows, count, attempt);
	operand->words = column.values;
	return column;
}

/* Unless "wide" is NULL, the result's words and *wide form a DecimalOperand. */
static WordColumn
evaluate(KernelExpr *self, BatchSource *source, const uint32 *rows, uint32 count,
		 BatchAttempt *attempt, const WideDecimal **wide)
{
	WordColumn	left;
	WordColumn	right;
	Word	   *values = palloc(count * sizeof *values);
	KernelRows	work = {self, {self->op, .results = values, .count = count}};
	const bool *nulls;

	check_stack_depth();
	work.words.keeps_wide = wide != NULL && decimal_rows_are_long(self->op);
	right = left = kernel_eval_operand(self->left, source, rows, count, attempt, &work.words.left);
	if (self->right != NULL)
		right = kernel_eval_operand(self->right, source, rows, count, attempt, &work.words.right);
	else
		work.words.right = work.words.left;
	if (attempt->is_abandoned)
		return word_null_column();
	work.words.nulls = nulls = merge_nulls(left.nulls, right.nulls, count);
	work.operands[0] = widen_floats(self->arg_types[0], left.values, count);
	work.operands[1] = self->right == NULL ? work.operands[0] :
		widen_floats(self->arg_types[1], right.values, count);
	work.result = (WordColumn) {values, nulls, GENERATION_PERMANENT};
	work.max_bytes = attempt->bytes_left;
	if (run_kernel(&work))
	{
		batch_attempt_call(attempt, finish_rows, &work);
		batch_attempt_charge(attempt, work.bytes);
		if (attempt->is_abandoned)
			return word_null_column();
	}
	if (work.bytes > 0 || work.words.numerics != NULL)
		work.result.generation = GENERATION_NONE;
	if (work.words.keeps_wide)
		*wide = work.words.wide;
	for (uint32 i = 0; nulls != NULL && i < count; i++)
		values[i] &= (Word) nulls[i] - 1;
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
	self->op = call->op;
	self->takes_wide = call->arg_types[0] == NUMERICOID &&
		decimal_rows_supports(call->op, call->result_type);
	self->left = linitial(args);
	self->right = list_length(args) > 1 ? lsecond(args) : NULL;
	fmgr_info(call->function, &self->function);
	for (int i = 0; i < list_length(args); i++)
		self->arg_types[i] = vector_type_create(call->arg_types[i]);
	self->result_type = vector_type_create(call->result_type);
	return &self->expr;
}

void
kernel_call_share(ExprScope *scope, const Expr *division, VectorExpr *compiled)
{
	KernelExpr *self = (KernelExpr *) compiled;

	foreach_ptr(SharedQuotient, other, scope->quotients)
	{
		if (equal(other->expr, division))
			self->shared = other;
	}
	if (self->shared != NULL)
		return;
	self->shared = palloc0(sizeof *self->shared);
	self->shared->expr = division;
	scope->quotients = lappend(scope->quotients, self->shared);
}

void
kernel_set_shared_batch(ExprScope *scope, const BatchSource *source)
{
	foreach_ptr(SharedQuotient, shared, scope->quotients)
		*shared = (SharedQuotient) {shared->expr, source, CurrentMemoryContext};
}

/* Returns the constant scale to which a function rounds its first argument, or else -1. */
static int
rounded_scale(const FuncExpr *call, Rounding *mode)
{
	const Const *last = llast(call->args);
	int32		constant = IsA(last, Const) && last->consttype == INT4OID && !last->constisnull ?
		DatumGetInt32(last->constvalue) : -1;

	*mode = ROUND_HALF_AWAY;
	switch (call->funcid)
	{
		case F_INT4_NUMERIC:
		case F_INT8_NUMERIC:
			return 0;
		case F_NUMERIC_NUMERIC_INT4:
			/* In a type modifier, a negative scale looks too large. */
			return constant >= VARHDRSZ ? (constant - VARHDRSZ) & 0xffff : -1;
		case F_ROUND_NUMERIC_INT4:
			return constant;
		case F_TRUNC_NUMERIC_INT4:
			*mode = ROUND_TO_ZERO;
			return constant;
		case F_FLOOR_NUMERIC:
			*mode = ROUND_DOWN;
			return 0;
		case F_CEIL_NUMERIC:
		case F_CEILING_NUMERIC:
			*mode = ROUND_UP;
			return 0;
		default:
			return -1;
	}
}

/* Likewise for a comparison with a constant: x > 5 is ceil(x) > 5, and x >= 5 is floor(x) >= 5. */
static int
compared_scale(const OpExpr *test, Rounding *mode)
{
	const Const *limit = llast(test->args);

	if (test->opfuncid == F_NUMERIC_GT || test->opfuncid == F_NUMERIC_LE)
		*mode = ROUND_UP;
	else if (test->opfuncid == F_NUMERIC_GE || test->opfuncid == F_NUMERIC_LT)
		*mode = ROUND_DOWN;
	else
		return -1;
	if (!IsA(limit, Const) || limit->constisnull)
		return -1;
	return numeric_display_scale(PG_DETOAST_DATUM_PACKED(limit->constvalue));
}

/* The consumer is unchanged, so the division may leave any row unrounded. */
void
kernel_call_round_early(const Expr *consumer, VectorExpr *arg)
{
	KernelExpr *self = (KernelExpr *) arg;

	if (arg->eval != eval_kernel || self->function.fn_oid != F_NUMERIC_DIV)
		return;
	if (IsA(consumer, FuncExpr))
		self->rounded_scale = rounded_scale((const FuncExpr *) consumer, &self->rounding);
	else if (IsA(consumer, OpExpr))
		self->rounded_scale = compared_scale((const OpExpr *) consumer, &self->rounding);
	else
		return;
	self->may_round = self->rounded_scale >= 0 && self->rounded_scale <= PACKED_MAX_SCALE;
}
