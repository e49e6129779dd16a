/*
 * Filling the table of CREATE TABLE AS.
 */
#ifndef LAKE_INSERT_RESULT_H
#define LAKE_INSERT_RESULT_H

#include "nodes/parsenodes.h"

/*
 * Returns a palloc'd INSERT of the result of an analyzed query, which is modified, into a new
 * table that has a column for each of its own.
 */
extern Query *insert_of_query(Oid relid, Query *query);

#endif							/* LAKE_INSERT_RESULT_H */
