/*
 * Vector expressions for the operators and casts that have a kernel.
 *
 * For a row that the kernel leaves undone, we call the operator's own function,
 * which either raises the usual error or returns an unusual value.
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
#include "pg/util/lake_objects.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/expr_kernel.h"
#include "pg/vector/expr/vector_type.h"

#define PREFETCH_ROWS 8

typedef struct KernelExpr
{
	VectorExpr	expr;
	Kernel		kernel;
	VectorExpr *left;
	VectorExpr *right;			/* NULL if there is one argument */
	FmgrInfo	function;
	VectorType *arg_types[2];
	VectorType *result_type;
} KernelExpr;

/* The evaluation of a KernelExpr on one batch */
typedef struct KernelRows
{
	KernelExpr *expr;
	const Word *left;
	const Word *right;
	const Word *operands[2];	/* the same, with floats widened to doubles */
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
	*call = (KernelCall) {NULL, get_opcode(expr->opno), {left, right}, expr->opresulttype};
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

/* Returns the first digit of a decimal in base 10000, and sets *weight to its exponent. */
static int64
leading_digit(Word word, int *weight)
{
	int			padding = -packed_scale(word) & 3;
	int64		value = llabs(packed_value(word));

	if (value == 0)
		return *weight = 0;
	*weight = -(packed_scale(word) + padding) / 4;
	/* The padding only affects the last digit, and could overflow a long value. */
	if (value < packed_power(4 - padding))
		return value * packed_power(padding);
	value /= packed_power(4 - padding);
	for (++*weight; value >= 10000; value /= 10000)
		++*weight;
	return value;
}

bool
kernel_decimal_quotient(Word a, Word b, LakeInt128 *quotient, int *scale)
{
	LakeInt128	value = llabs(packed_value(a));
	int64		divisor = llabs(packed_value(b));
	int			a_weight;
	int			b_weight;

	if (!packed_is_valid(a & b) || divisor == 0)
		return false;
	*scale = leading_digit(a, &a_weight) <= leading_digit(b, &b_weight) ? 20 : 16;
	*scale = Max(*scale - 4 * (a_weight - b_weight), Max(packed_scale(a), packed_scale(b)));
	for (int zeros = *scale - packed_scale(a) + packed_scale(b); zeros > 0;
		 zeros -= PACKED_MAX_DIGITS)
	{
		if (__builtin_mul_overflow(value, packed_power(Min(zeros, PACKED_MAX_DIGITS)), &value))
			return false;
	}
	if (*scale > PACKED_MAX_SCALE || value >> 126 != 0)
		return false;
	value = (value + divisor / 2) / divisor;
	*quotient = (a < 0) != (b < 0) ? -value : value;
	return true;
}

Word
kernel_make_decimal(LakeInt128 value, int scale)
{
	void	   *numeric = palloc(NUMERIC_BUILD128_SIZE);

	numeric_build128(numeric, value, scale);
	return value > PACKED_MAX_VALUE || value < -PACKED_MAX_VALUE ? word_from_pointer(numeric) :
		packed_from_datum(PointerGetDatum(numeric));
}

bool
kernel_divide_decimals(Word a, Word b, Word *result)
{
	LakeInt128	quotient;
	int			scale;

	if (!kernel_decimal_quotient(a, b, &quotient, &scale))
		return false;
	*result = kernel_make_decimal(quotient, scale);
	return true;
}

/* Compares a packed decimal with any numeric, which need not be built for the purpose. */
static int
compare_with_wide(Word packed, Word wide)
{
	LakeInt128	rounded;
	ValueFit	fit = numeric_to_scaled((Numeric) PG_DETOAST_DATUM_PACKED((Datum) wide),
										packed_scale(packed), &rounded);

	if (fit == VALUE_BELOW || fit == VALUE_ABOVE)
		return fit == VALUE_BELOW ? 1 : -1;
	if (packed_value(packed) == rounded)
		return fit == VALUE_EXACT ? 0 : -1;
	return packed_value(packed) > rounded ? 1 : -1;
}

static Word
call_function(KernelExpr *self, Word left, Word right)
{
	Datum		first;
	Datum		result;
	Word		word;

	if (self->kernel == leave_all_rows && kernel_divide_decimals(left, right, &word))
		return word;
	if (self->result_type->kind == DATUM_BOOL && self->arg_types[0]->kind == DATUM_NUMERIC &&
		packed_is_valid(left ^ right))
	{
		Word		zero = packed_make(0, 0);
		Word		order = packed_make(packed_is_valid(left) ? compare_with_wide(left, right) :
										-compare_with_wide(right, left), 0);

		self->kernel(&order, &zero, &word, 1);
		return word;
	}
	first = vector_type_datum(self->arg_types[0], left);
	CHECK_FOR_INTERRUPTS();
	result = self->right == NULL ? FunctionCall1(&self->function, first) :
		FunctionCall2(&self->function, first, vector_type_datum(self->arg_types[1], right));
	return vector_type_word(self->result_type, result, NULL);
}

static inline bool
is_wide_numeric(const VectorType *type, Word word)
{
	return type->kind == DATUM_NUMERIC && word != 0 && !packed_is_valid(word);
}

/*
 * Advances to a row that needs the function.  Returns false at the end.
 *
 * Such rows often come in large numbers, as averages and quotients do, and a kernel would
 * try a whole block of rows again after each.  So it is offered only a few at first.
 */
static bool
run_kernel(KernelRows *rows)
{
	uint32		limit = rows->done == 0 ? VECTOR_ROWS : 1;

	while (rows->done < rows->count)
	{
		uint32		i = rows->done;
		uint32		offered = Min(limit, rows->count - i);

		rows->done += rows->expr->kernel(rows->operands[0] + i, rows->operands[1] + i,
										 rows->values + i, offered);
		if (rows->done == i + offered)
			limit *= 8;
		else if (!word_is_null(&rows->result, rows->done))
			return true;
		while (rows->done < rows->count && word_is_null(&rows->result, rows->done))
			rows->done++;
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
		uint32		ahead = Min(i + PREFETCH_ROWS, rows->count - 1);
		Word		next = packed_is_valid(rows->left[ahead]) ?
			rows->right[ahead] : rows->left[ahead];

		/* Values from a hash table are scattered. */
		if (is_wide_numeric(rows->expr->arg_types[0], next))
			__builtin_prefetch(word_to_pointer(next));
		rows->values[i] = call_function(rows->expr, rows->left[i], rows->right[i]);
		rows->bytes += vector_type_size(rows->expr->result_type, rows->values[i]);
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
		if (work.bytes > 0)
			work.result.generation = GENERATION_NONE;
	}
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
	self->left = linitial(args);
	self->right = list_length(args) > 1 ? lsecond(args) : NULL;
	fmgr_info(call->function, &self->function);
	for (int i = 0; i < list_length(args); i++)
		self->arg_types[i] = vector_type_create(call->arg_types[i]);
	self->result_type = vector_type_create(call->result_type);
	return &self->expr;
}
