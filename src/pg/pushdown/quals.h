/*
 * Translation of quals into predicates that the scan evaluates on vectors.
 */
#ifndef LAKE_QUALS_H
#define LAKE_QUALS_H

#include "compute/predicate.h"
#include "pg/relation/relation.h"

typedef enum PushResult
{
	PUSH_NO,					/* PostgreSQL must evaluate the qual */
	PUSH_LATER,					/* pushable, but a value is not known yet */
	PUSH_DONE					/* *predicate is equivalent to the qual */
} PushResult;

/*
 * Callback that evaluates an expression that does not reference the scanned
 * relation.  Returns false if the value is not known yet, as for a parameter
 * during planning.  The value must remain valid until pushdown_qual()
 * returns.
 */
typedef bool (*PushValue) (void *arg, Expr *expr, Datum *value, bool *is_null);

typedef struct PushScope
{
	LakeArena  *arena;			/* holds predicates and their values */
	const LakeRelation *relation;
	Index		varno;			/* varno of the relation's Vars */
	PushValue	value;
	void	   *value_arg;

	/* If set, replaces "value" in the arms of AND and OR that some rows skip. */
	PushValue	guarded_value;
} PushScope;

/*
 * Translates a qual into a predicate that accepts exactly the rows for which
 * the qual is true. *predicate is set only for PUSH_DONE, and is allocated in
 * scope->arena. src/pg/README.md lists the rules.
 *
 * The planner and the executor both call this.  Their results can differ if
 * the table has changed or a parameter's value cannot be converted.
 */
extern PushResult pushdown_qual(const PushScope *scope, Expr *qual,
								Predicate **predicate);

/* A PushValue callback that evaluates only Const nodes. */
extern bool pushdown_constant(void *arg, Expr *expr, Datum *value,
							  bool *is_null);

#endif							/* LAKE_QUALS_H */
