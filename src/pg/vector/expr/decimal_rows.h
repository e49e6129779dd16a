/*
 * Operations on numerics that are too long to be packed.
 */
#ifndef LAKE_DECIMAL_ROWS_H
#define LAKE_DECIMAL_ROWS_H

#include "kernel/arithmetic.h"
#include "kernel/wide_decimal.h"

/*
 * Building a numeric and taking it apart costs more than an operation.  Between the operators
 * of an expression and its aggregate, the word of row i can therefore also point to wide[i].
 */
typedef struct DecimalOperand
{
	const Word *words;
	const WideDecimal *wide;	/* may be NULL */
} DecimalOperand;

static inline bool
decimal_is_wide(const DecimalOperand *operand, uint32 row)
{
	return operand->wide != NULL && word_to_pointer(operand->words[row]) == &operand->wide[row];
}

/* An operation on one batch */
typedef struct DecimalRows
{
	KernelOp	op;
	DecimalOperand left;
	DecimalOperand right;		/* the same as left for a unary operation */
	const bool *nulls;			/* the rows to skip; may be NULL */
	Word	   *results;
	uint32		count;
	bool		keeps_wide;		/* will the results be a DecimalOperand? */

	/* Room for a result of each row, palloc'd on first use */
	WideDecimal *wide;
	char	   *numerics;		/* unless keeps_wide is set */
} DecimalRows;

/* Does decimal_rows_compute() implement this operation on numerics? */
extern bool decimal_rows_supports(KernelOp op, Oid result_type);

/* Are its results usually too long to be packed? */
extern bool decimal_rows_are_long(KernelOp op);

/*
 * Computes the rows from number "first" on.  Returns the number of the next row that must be
 * left to PostgreSQL, or rows->count.  The results of NULL rows are undefined.
 */
extern uint32 decimal_rows_compute(DecimalRows *rows, uint32 first);

/* Returns an ordinary word for a row, which may be palloc'd. */
extern Word decimal_operand_word(const DecimalOperand *operand, uint32 row);

/* Converts an ordinary word.  Returns false if it is NULL, too long or not finite. */
extern bool decimal_from_word(Word word, WideDecimal *result);

/* Returns an ordinary word, which may be palloc'd. */
extern Word decimal_to_word(const WideDecimal *value);

#endif							/* LAKE_DECIMAL_ROWS_H */
