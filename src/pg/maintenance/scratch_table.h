/*
 * The steps of lake.check_server() that write.
 */
#ifndef LAKE_SCRATCH_TABLE_H
#define LAKE_SCRATCH_TABLE_H

#include "foreign/foreign.h"

/* The outcome of a step.  It is all zero if the step was not tried. */
typedef struct StepResult
{
	enum
	{
		STEP_SKIPPED, STEP_OK, STEP_FAILED
	}			status;
	const char *detail;
	const char *remedy;			/* may be NULL */
} StepResult;

typedef struct WriteResults
{
	StepResult	create;
	StepResult	commit;
	StepResult	roll_back;
	StepResult	drop;
} WriteResults;

/* Returns the outcome of a step that raised this error, whose strings it borrows. */
extern StepResult step_failure(const ErrorData *error);

/* Appends a sentence to the remedy of a step, in the current memory context. */
extern void step_add_remedy(StepResult *result, const char *sentence);

/*
 * Creates a table in the first of the namespaces (UTF-8 strings) that accepts it, or in
 * a new one if the list is empty.  Commits to the table, rolls it back and drops it.
 * The result is in the current memory context.  Only a cancel raises an error.
 *
 * The caller must own the server, and have no pending changes to lake tables.
 */
extern WriteResults scratch_table_check(const ForeignServer *server, List *namespaces);

#endif							/* LAKE_SCRATCH_TABLE_H */
