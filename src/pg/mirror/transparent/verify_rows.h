/*
 * The queries that verify one constraint of a transparent table, including its cold rows.
 *
 * Each reads the latest rows, and raises the error that the server would raise for a hot row.
 */
#ifndef LAKE_VERIFY_ROWS_H
#define LAKE_VERIFY_ROWS_H

#include "access/htup.h"
#include "catalog/pg_constraint.h"
#include "utils/relcache.h"

#include "pg/mirror/mirror.h"

/* The rows to verify */
typedef struct Verification
{
	const Mirror *mirror;
	Relation	source;
	Relation	rel;			/* the source, or one of its partitions */
} Verification;

/* Verifies a unique B-tree index of self->rel. */
extern void verify_index(const Verification *self, Relation index);

/* Verifies a CHECK constraint of self->rel, given as its row of pg_constraint. */
extern void verify_check(const Verification *self, HeapTuple constraint);

/* Verifies that the named column of self->rel has no nulls. */
extern void verify_not_null(const Verification *self, const char *name);

/* Verifies the constraints of a domain on the columns of self->rel that are based on it. */
extern void verify_domain(const Verification *self, Oid domain);

/* Verifies a foreign key.  Raises 42501 if the user cannot read all rows that it refers to. */
extern void verify_reference(Form_pg_constraint constraint);

/* Is verify_reference() running the server's query for a foreign key? */
extern bool verify_reference_is_running(void);

#endif							/* LAKE_VERIFY_ROWS_H */
