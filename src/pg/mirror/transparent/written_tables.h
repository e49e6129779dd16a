/*
 * Telling the transparent tables that a query changes or locks from those that it only reads.
 */
#ifndef LAKE_WRITTEN_TABLES_H
#define LAKE_WRITTEN_TABLES_H

#include "pg/mirror/transparent/tier_union.h"

typedef struct WrittenTable
{
	Query	   *level;			/* the query itself, or one in its FROM clause */
	Index		rtindex;
	const Mirror *mirror;
} WrittenTable;

/*
 * Returns a palloc'd list of the WrittenTables whose rows an UPDATE, DELETE, MERGE or locking
 * clause selects, including those in its views.  A copy of the query has them in the same order.
 */
extern List *written_tables(Query *query);

/*
 * Gives a subquery FOR KEY SHARE if it returns the ctid of a transparent table that an enclosing
 * level changes, as in "DELETE ... WHERE ctid IN (SELECT ctid ... LIMIT 1000)".  That recalls its
 * cold rows, which would otherwise have no ctid.  outer lists the enclosing Querys.  Returns
 * whether it has added a clause.
 */
extern bool lock_rows_chosen_by_ctid(Query *query, const List *outer);

/* Returns the subquery of an entry if it only inherits a locking clause, or else NULL. */
extern Query *covered_subquery(const RangeTblEntry *rte);

/*
 * Replaces the transparent tables that one query level only reads by subqueries for all of their
 * rows.
 */
extern void replace_read_tables(Query *query);

/* Removes a query's locking clause, and replaces the tables that this leaves to be only read. */
extern void remove_locking_clause(Query *query);

#endif							/* LAKE_WRITTEN_TABLES_H */
