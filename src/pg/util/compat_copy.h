/*
 * The differences between PostgreSQL 15 through 18 in the state of a COPY FROM.
 */
#ifndef LAKE_COMPAT_COPY_H
#define LAKE_COMPAT_COPY_H

#include "commands/copyfrom_internal.h"

#include "pg/util/compat.h"

#if PG_VERSION_NUM >= 160000
#define compat_required_privileges(item) ((item)->p_perminfo->requiredPerms)
#define compat_copy_default(copy, i) ((copy)->defexprs[(copy)->defmap[i]])
#else
#define compat_required_privileges(item) ((item)->p_rte->requiredPerms)
#define compat_copy_default(copy, i) ((copy)->defexprs[i])
#endif

/* Calls the input function of a column for cur_attval.  Returns false if ON_ERROR skips the row. */
static inline bool
compat_copy_input(CopyFromState copy, int index, int32 typmod, Datum *value)
{
	char	   *text = unconstify(char *, copy->cur_attval);

#if PG_VERSION_NUM >= 170000
	if (InputFunctionCallSafe(&copy->in_functions[index], text, copy->typioparams[index], typmod,
							  (Node *) copy->escontext, value))
		return true;
	copy->num_errors++;
	if (copy->opts.log_verbosity == COPY_LOG_VERBOSITY_VERBOSE)
		ereport(NOTICE,
				errmsg("skipping row due to data type incompatibility at line %llu for column \"%s\"",
					   (unsigned long long) copy->cur_lineno, copy->cur_attname));
	return false;
#else
	*value = InputFunctionCall(&copy->in_functions[index], text, copy->typioparams[index], typmod);
	return true;
#endif
}

/* If ON_ERROR skips the current row of one COPY, makes another one skip it, and returns true. */
static inline bool
compat_copy_pass_skip(CopyFromState from, CopyFromState to)
{
#if PG_VERSION_NUM >= 170000
	if (from->escontext != NULL && from->escontext->error_occurred)
	{
		from->escontext->error_occurred = false;
		from->cur_attname = from->cur_attval = NULL;
		to->escontext->error_occurred = true;
		to->num_errors = from->num_errors;
		return true;
	}
#endif
	return false;
}

#endif							/* LAKE_COMPAT_COPY_H */
