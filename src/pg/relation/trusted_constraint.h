/*
 * The constraints of a lake table that the planner assumes to hold.
 */
#ifndef LAKE_TRUSTED_CONSTRAINT_H
#define LAKE_TRUSTED_CONSTRAINT_H

#include "nodes/primnodes.h"
#include "utils/relcache.h"
#include "utils/snapshot.h"

typedef enum TrustedKind
{
	TRUSTED_CHECK,
	TRUSTED_NOT_NULL,
	TRUSTED_BOUND,				/* the partition constraint */
	TRUSTED_DEFAULT_BOUND		/* the same, narrowed by a new partition */
} TrustedKind;

typedef struct TrustedConstraint
{
	TrustedKind kind;
	const char *name;			/* of the CHECK constraint, or of the column */
	Expr	   *expression;		/* its Vars have varno 1 */
	Oid			oid;			/* of a CHECK constraint, or InvalidOid */
} TrustedConstraint;

/*
 * Returns the validated CHECK constraints of a table, and the NOT NULL constraints
 * of its virtual columns, as a palloc'd list of TrustedConstraints.  snapshot is
 * for the system catalogs, and may be NULL.  Unless it is NULL, *unvalidated
 * receives the attribute numbers of the columns whose NOT NULL constraint is NOT
 * VALID, and 0 if a CHECK constraint is.
 */
extern List *trusted_constraints(Oid relid, Snapshot snapshot, Bitmapset **unvalidated);

/* Likewise, but also returns those marked NOT VALID, which new rows must satisfy. */
extern List *trusted_enforced_constraints(Oid relid);

/* Appends a NOT NULL constraint on a column to such a list. */
extern List *trusted_add_not_null(List *constraints, const FormData_pg_attribute *column);

/* Returns a table's palloc'd partition constraint, or NULL.  Locks its ancestors. */
extern Expr *trusted_partition_qual(Oid relid);

/* Returns the same as a list of one TrustedConstraint, or NIL. */
extern List *trusted_bound(Relation rel, TrustedKind kind);

/*
 * Returns a palloc'd condition that is true for the rows that violate a constraint.
 * It refers to no virtual column.
 */
extern Expr *trusted_violation(Relation rel, const TrustedConstraint *constraint);

/*
 * Raises the error that ALTER TABLE raises for a heap table with such a row.  detail
 * and hint may be NULL.
 */
[[noreturn]] extern void trusted_throw(Relation rel, const TrustedConstraint *constraint,
									   const char *detail, const char *hint);

#endif							/* LAKE_TRUSTED_CONSTRAINT_H */
