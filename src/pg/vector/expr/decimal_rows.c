/*
 * Operations on numerics that are too long to be packed.
 *
 * They take over where the kernel for packed decimals stops, and raise no errors either.
 */
#include "postgres.h"

#include "pg/datum/numeric_build.h"
#include "pg/vector/expr/decimal_rows.h"

bool
decimal_from_word(Word word, WideDecimal *result)
{
	if (!packed_is_valid(word))
		return word != 0 && numeric_unpack(word_to_pointer(word), &result->value, &result->scale);
	*result = wide_from_packed(word);
	return true;
}

Word
decimal_to_word(const WideDecimal *value)
{
	Word		word;
	void	   *numeric;

	if (wide_to_packed(value, &word))
		return word;
	numeric = palloc(NUMERIC_BUILD128_SIZE);
	numeric_build128(numeric, value->value, value->scale);
	return word_from_pointer(numeric);
}

Word
decimal_operand_word(const DecimalOperand *operand, uint32 row)
{
	if (decimal_is_wide(operand, row))
		return decimal_to_word(&operand->wide[row]);
	return operand->words[row];
}

/* Returns a row's value, possibly in *space, or NULL if it cannot be converted. */
static inline const WideDecimal *
load(const DecimalOperand *operand, uint32 row, WideDecimal *space)
{
	Word		word = operand->words[row];

	if (decimal_is_wide(operand, row))
		return &operand->wide[row];
	if (!packed_is_valid(word))
		return decimal_from_word(word, space) ? space : NULL;
	*space = wide_from_packed(word);
	return space;
}

static inline void
store(DecimalRows *rows, uint32 row, const WideDecimal *value)
{
	void	   *place;

	if (wide_to_packed(value, &rows->results[row]))
		return;
	if (rows->keeps_wide)
	{
		if (rows->wide == NULL)
			rows->wide = palloc(rows->count * sizeof *rows->wide);
		rows->wide[row].value = value->value;
		rows->wide[row].scale = value->scale;
		place = &rows->wide[row];
	}
	else
	{
		if (rows->numerics == NULL)
			rows->numerics = palloc(rows->count * NUMERIC_BUILD128_SIZE);
		place = rows->numerics + row * NUMERIC_BUILD128_SIZE;
		numeric_build128(place, value->value, value->scale);
	}
	rows->results[row] = word_from_pointer(place);
}

static inline bool
is_comparison(KernelOp op)
{
	return op >= KERNEL_EQUAL && op <= KERNEL_GREATER_EQUAL;
}

bool
decimal_rows_supports(KernelOp op)
{
	return op <= KERNEL_DIVIDE || is_comparison(op) ||
		(op >= KERNEL_NEGATE && op <= KERNEL_CEILING);
}

/* For a comparison, this computes the difference. */
static inline bool
compute_row(const DecimalRows *rows, uint32 row, WideDecimal *result)
{
	KernelOp	op = rows->op;
	WideDecimal space[2];
	const WideDecimal *a = load(&rows->left, row, &space[0]);
	const WideDecimal *b;

	if (a == NULL)
		return false;
	if (op == KERNEL_NEGATE || op == KERNEL_ABS)
	{
		result->value = op == KERNEL_NEGATE || a->value < 0 ? -a->value : a->value;
		result->scale = a->scale;
		return true;
	}
	if (op == KERNEL_FLOOR || op == KERNEL_CEILING)
		return wide_round(a, 0, op == KERNEL_FLOOR ? ROUND_DOWN : ROUND_UP, result);
	if (op == KERNEL_ROUND || op == KERNEL_TRUNCATE)
	{
		Word		scale = rows->right.words[row];

		return scale >= 0 && scale <= PACKED_MAX_SCALE &&
			wide_round(a, scale, op == KERNEL_ROUND ? ROUND_HALF_AWAY : ROUND_TO_ZERO, result);
	}
	if ((b = load(&rows->right, row, &space[1])) == NULL)
		return false;
	if (op == KERNEL_DIVIDE)
		return wide_divide(a, b, result);
	if (op == KERNEL_MULTIPLY)
		return wide_multiply(a, b, result);
	return op == KERNEL_ADD ? wide_add(a, b, result) : wide_subtract(a, b, result);
}

uint32
decimal_rows_compute(DecimalRows *rows, uint32 first)
{
	static const Word zeros[VECTOR_ROWS];
	Word	   *results = rows->results;
	uint32		row = first;
	WideDecimal value;

	Assert(decimal_rows_supports(rows->op));
	for (; row < rows->count && compute_row(rows, row, &value); row++)
	{
		if (is_comparison(rows->op))
			results[row] = (value.value > 0) - (value.value < 0);
		else
			store(rows, row, &value);
	}
	if (is_comparison(rows->op))
		kernel_find(KERNEL_INT64, rows->op) (results + first, zeros, results + first, row - first);
	return row;
}
