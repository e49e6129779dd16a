/*
 * Quals to predicates: what the scan may decide instead of PostgreSQL.
 */
#ifndef LAKE_QUALS_H
#define LAKE_QUALS_H

#include "compute/predicate.h"
#include "pg/relation/relation.h"

typedef enum PushResult
{
	PUSH_NO,					/* PostgreSQL must evaluate the qual */
	PUSH_LATER,					/* pushable, but a value is not known yet */
	PUSH_DONE					/* *predicate is the qual, exactly */
} PushResult;

/*
 * The value of an expression that has no column in it.  False when it cannot
 * be known yet (a parameter while planning); the value may be in any context
 * that lives as long as the call of pushdown_qual.
 */
typedef bool (*PushValue) (void *arg, Expr *expr, Datum *value, bool *is_null);

typedef struct PushScope
{
	LakeArena  *arena;			/* gets predicates and their values */
	const LakeRelation *relation;
	Index		varno;			/* of the relation's Vars */
	PushValue	value;
	void	   *value_arg;
} PushScope;

/*
 * One qual as a predicate that keeps exactly the rows for which the qual is
 * true (fdw/README.md has the rules).  The result is the same for a qual of
 * the plan and for the query tree it came from, as long as table and declared
 * types stay the same.
 */
extern PushResult pushdown_qual(const PushScope *scope, Expr *qual,
								Predicate **predicate);

/* a PushValue that knows constants only */
extern bool pushdown_constant(void *arg, Expr *expr, Datum *value,
							  bool *is_null);

#endif							/* LAKE_QUALS_H */
