/*
 * Finding the old rows of a transparent table that a statement will change or lock.
 */
#ifndef LAKE_WRITE_CHECK_H
#define LAKE_WRITE_CHECK_H

#include "nodes/parsenodes.h"

/*
 * Adds a check for each transparent table that one query level changes or locks, and returns
 * whether there is any.  The tables that it only reads, and those of its subqueries, must have been
 * replaced.  outer lists the enclosing Querys.  returns_ctid says that the query's locking clause
 * comes from lock_rows_chosen_by_ctid().
 */
extern bool write_checks_add(Query *query, const List *outer, bool returns_ctid);

#endif							/* LAKE_WRITE_CHECK_H */
