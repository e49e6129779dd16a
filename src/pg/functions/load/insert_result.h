/*
 * Filling the table of CREATE TABLE AS or lake.create_table_as().
 */
#ifndef LAKE_INSERT_RESULT_H
#define LAKE_INSERT_RESULT_H

#include "pg/util/sql_text.h"

/*
 * Inserts the result of an analyzed query, which is modified, into a new table that has a
 * column for each of its own.  params may be NULL.  Returns the number of rows.
 */
extern uint64 insert_query_result(const SqlText *sql, Oid relid, Query *query,
								  ParamListInfo params);

#endif							/* LAKE_INSERT_RESULT_H */
