/*
 * The queries on a mirror's tables.  See internal_query.h; lists of columns hold Strings.
 */
#ifndef LAKE_MIRROR_SQL_H
#define LAKE_MIRROR_SQL_H

#include "pg/mirror/mirror.h"
#include "pg/util/internal_query.h"

/* Returns a comma-separated list of quoted column names. */
extern char *mirror_column_list_sql(const List *columns);

/* Returns the base types (OIDs) of a table's columns. */
extern List *mirror_column_types(Oid relid, const List *columns);

/*
 * Like internal_table(), but the result needs an alias.  It unpacks the columns of a queue, and
 * reads the leaves of a table whose partition keys have user-defined functions.
 */
extern char *mirror_table_sql(QueryScope *scope, Oid relid);

/* Likewise, for the entries of a queue that satisfy a condition on their stored columns */
extern char *mirror_entries_sql(QueryScope *scope, Oid queue, const char *condition);

/* Returns a query for all rows of a table, whose alias is s. */
extern char *mirror_rows_sql(QueryScope *scope, Oid relid, const List *columns);

/* Like mirror_rows_sql() for the source, but the columns are those of the foreign table. */
extern char *mirror_source_rows_sql(QueryScope *scope, const Mirror *mirror, const List *columns);

/*
 * Returns a query for the source's rows that are queued.  Its first FROM item is the queue, or a
 * subquery with the queue as its only FROM item.
 */
extern char *mirror_queued_rows_sql(QueryScope *scope, const Mirror *mirror, const List *columns);

/*
 * Returns a condition that the mirror's row with the alias s belongs to a locked partition of the
 * source, or NULL if that needs a user-defined function.
 */
extern const char *mirror_partition_sql(QueryScope *scope, Oid relid);

/* Returns a condition that the rows with the aliases s and q have the same key. */
extern char *mirror_same_key_sql(QueryScope *scope, const Mirror *mirror);

/* Like internal_run(), but with a plan that needs no statistics, and as the owner. */
extern uint64 mirror_run_query(const Mirror *mirror, Query *query, RowCallback callback, void *arg);

#endif							/* LAKE_MIRROR_SQL_H */
