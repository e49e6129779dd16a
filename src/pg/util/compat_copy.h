/*
 * The differences between PostgreSQL 15 through 19 in COPY.
 */
#ifndef LAKE_COMPAT_COPY_H
#define LAKE_COMPAT_COPY_H

#include "commands/copyfrom_internal.h"
#if PG_VERSION_NUM >= 160000
#include "nodes/miscnodes.h"
#endif

#include "pg/util/compat.h"

#if PG_VERSION_NUM >= 160000
#define compat_required_privileges(item) ((item)->p_perminfo->requiredPerms)
#define compat_copy_default(copy, i) ((copy)->defexprs[(copy)->defmap[i]])
#else
#define compat_required_privileges(item) ((item)->p_rte->requiredPerms)
#define compat_copy_default(copy, i) ((copy)->defexprs[i])
#endif

/* Since PostgreSQL 19, the server's COPY TO writes JSON and reads partitioned tables. */
#define COMPAT_COPY_WRITES_JSON (PG_VERSION_NUM >= 190000)
#define COMPAT_COPY_READS_PARTITIONS (PG_VERSION_NUM >= 190000)

/* Accessors of CopyFormatOptions.  A long header is one of several lines. */
#if PG_VERSION_NUM >= 190000
#define compat_copy_is_csv(options) ((options)->format == COPY_FORMAT_CSV)
#define compat_copy_is_binary(options) ((options)->format == COPY_FORMAT_BINARY)
#define compat_copy_set_binary(options) ((options)->format = COPY_FORMAT_BINARY)
#define compat_copy_has_long_header(options) ((options)->header_line > 1)
#define compat_copy_sets_null(options) ((options)->on_error == COPY_ON_ERROR_SET_NULL)
#else
#define compat_copy_is_csv(options) ((options)->csv_mode)
#define compat_copy_is_binary(options) ((options)->binary)
#define compat_copy_set_binary(options) ((options)->binary = true)
#define compat_copy_has_long_header(options) false
#define compat_copy_sets_null(options) false
#endif

/* Has an input function reported a soft error, so that its result is meaningless? */
#if PG_VERSION_NUM >= 160000
#define compat_input_has_failed(fcinfo) SOFT_ERROR_OCCURRED((fcinfo)->context)
#else
#define compat_input_has_failed(fcinfo) false
#endif

/* Calls the input function of a column for cur_attval.  Returns false if ON_ERROR applies. */
static inline bool
compat_copy_input(CopyFromState copy, int index, int32 typmod, Datum *value)
{
	char	   *text = unconstify(char *, copy->cur_attval);

#if PG_VERSION_NUM >= 170000
	return InputFunctionCallSafe(&copy->in_functions[index], text, copy->typioparams[index], typmod,
								 (Node *) copy->escontext, value);
#else
	*value = InputFunctionCall(&copy->in_functions[index], text, copy->typioparams[index], typmod);
	return true;
#endif
}

/*
 * Applies ON_ERROR after compat_copy_input() has failed.  is_first is true for a row's first
 * failure.  Returns true if the column becomes null, and false if the row is skipped.
 */
static inline bool
compat_copy_recover(CopyFromState copy, int index, int32 typmod, bool is_first)
{
#if PG_VERSION_NUM >= 170000
	bool		is_verbose = copy->opts.log_verbosity == COPY_LOG_VERBOSITY_VERBOSE;

	if (is_first)
		copy->num_errors++;
	if (compat_copy_sets_null(&copy->opts))
	{
		copy->escontext->error_occurred = false;
		/* A domain may reject the null. */
		(void) InputFunctionCall(&copy->in_functions[index], NULL, copy->typioparams[index],
								 typmod);
		if (is_verbose)
			ereport(NOTICE,
					errmsg("setting to null due to data type incompatibility at line %llu for column \"%s\"",
						   (unsigned long long) copy->cur_lineno, copy->cur_attname));
		return true;
	}
	if (is_verbose)
		ereport(NOTICE,
				errmsg("skipping row due to data type incompatibility at line %llu for column \"%s\"",
					   (unsigned long long) copy->cur_lineno, copy->cur_attname));
#endif
	return false;
}

/* If ON_ERROR skips the current row of one COPY, makes another one skip it, and returns true. */
static inline bool
compat_copy_pass_skip(CopyFromState from, CopyFromState to)
{
#if PG_VERSION_NUM >= 170000
	to->num_errors = from->num_errors;
	if (from->escontext != NULL && from->escontext->error_occurred)
	{
		from->escontext->error_occurred = false;
		from->cur_attname = from->cur_attval = NULL;
		to->escontext->error_occurred = true;
		return true;
	}
#endif
	return false;
}

#endif							/* LAKE_COMPAT_COPY_H */
