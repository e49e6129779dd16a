/*
 * Checking stored values against a domain without running user-defined code.
 */
#ifndef LAKE_DOMAIN_CHECK_H
#define LAKE_DOMAIN_CHECK_H

#include "nodes/primnodes.h"

typedef struct DomainCheck DomainCheck;

/* Does an expression only apply built-in, immutable operators and functions to built-in types? */
extern bool expression_is_built_in(Node *expression);

/* Compiles the trusted constraints of a domain and of its base types.  The result is in context. */
extern DomainCheck *domain_check_create(MemoryContext context, Oid domain);

/* Likewise, but includes the constraints that expression_is_harmless() accepts. */
extern DomainCheck *domain_check_create_harmless(MemoryContext context, Oid domain);

/* Has that included any?  check may be NULL. */
extern bool domain_check_is_extended(const DomainCheck *check);

/* Raises 23502 or 23514 if a value violates one of them. */
extern void domain_check_values(DomainCheck *check, const Datum *values, const bool *nulls,
								uint32 count);

/* Likewise for one value */
extern void domain_check_value(DomainCheck *check, Datum value, bool is_null);

/*
 * Returns the trusted constraints as a list of planned conditions on a value of a domain type.
 * The value is valid unless one of them is false.  They must be evaluated in this order.
 */
extern List *domain_check_conditions(Expr *value);

/* Does this type itself have a constraint that domain_check_create() leaves out? */
extern bool domain_check_is_partial(Oid type_oid);

/* The constraints that domain_check_create() leaves out, of a type and of all types within it */
typedef struct DomainCode
{
	bool		exists;
	bool		is_harmless;	/* are all of them? */
	bool		may_run;		/* can the user run them, and no role gain by
								 * it? */
} DomainCode;

extern DomainCode domain_check_user_code(Oid type_oid);

/*
 * Can only superusers choose the constraints that the input function of this type checks?  The
 * types that it contains are not examined.
 */
extern bool domain_input_is_trusted(Oid type_oid);

#endif							/* LAKE_DOMAIN_CHECK_H */
