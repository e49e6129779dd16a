/*
 * Testing a batch of values against the constraints of a domain.
 *
 * PostgreSQL's evaluator takes several times as long to check a value as a scan takes to read it.
 * This check uses kernels and the cache of results instead.  It only accepts batches: finding the
 * value at fault, and raising its error, is left to the column's converter.
 */
#include "postgres.h"

#include "nodes/makefuncs.h"

#include "pg/datum/domain_check.h"
#include "pg/util/compat.h"
#include "pg/vector/expr/batch_attempt.h"
#include "pg/vector/expr/vector_expr.h"
#include "pg/vector/node/domain_batch.h"

struct DomainBatchCheck
{
	ColumnSource input;			/* its only column has the values */
	ExprScope  *scope;
	List	   *conditions;		/* VectorExprs */
};

DomainBatchCheck *
domain_batch_create(ScanState *node, int attribute)
{
	Form_pg_attribute form = TupleDescAttr(node->ss_ScanTupleSlot->tts_tupleDescriptor, attribute);
	Var		   *value = makeVar(INDEX_VAR, attribute + 1, form->atttypid, form->atttypmod,
								form->attcollation, 0);
	DomainBatchCheck *check = palloc0(sizeof *check);

	column_source_init(&check->input, NULL);
	check->scope = expr_scope_create(node, attribute);
	check->conditions = vector_expr_compile_list(check->scope,
												 domain_check_conditions((Expr *) value));
	return check;
}

/* As in any CHECK constraint, a null result is no violation. */
static bool
has_false(const WordColumn *results, uint32 count)
{
	bool		found = false;

	if (results->nulls == NULL)
	{
		for (uint32 i = 0; i < count; i++)
			found |= results->values[i] == 0;
		return found;
	}
	for (uint32 i = 0; i < count; i++)
		found |= results->values[i] == 0 && !results->nulls[i];
	return found;
}

bool
domain_batch_passes(DomainBatchCheck *check, const WordColumn *values, uint32 count)
{
	BatchAttempt attempt = batch_attempt_begin(false, true);

	/* The constraints call only built-in, immutable functions. */
	attempt.holds_only_memory = true;
	check->input.columns = values;
	foreach_ptr(VectorExpr, condition, check->conditions)
	{
		WordColumn	results = condition->eval(condition, &check->input.source, word_all_rows(),
											  count, &attempt);

		if (attempt.is_abandoned || has_false(&results, count))
			return false;
	}
	return true;
}

void
domain_batch_rewind(DomainBatchCheck *check)
{
	expr_scope_rewind(check->scope);
}
