/*
 * Filling the table of CREATE TABLE AS.
 */
#ifndef LAKE_INSERT_RESULT_H
#define LAKE_INSERT_RESULT_H

#include "pg/utility/utility_call.h"

/*
 * Inserts the result of an analyzed query, which is modified, into a new table that has a
 * column for each of its own.  Returns the number of rows.
 */
extern uint64 insert_query_result(const UtilityCall *call, Oid relid, Query *query);

#endif							/* LAKE_INSERT_RESULT_H */
