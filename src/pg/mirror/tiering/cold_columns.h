/*
 * Applying changes of a tiered source's columns and key to the cold rows.
 *
 * All functions but the first three need cold rows.
 * Those that write to the lake raise 55000 if it does not match the last refresh.
 */
#ifndef LAKE_COLD_COLUMNS_H
#define LAKE_COLD_COLUMNS_H

#include "executor/execdesc.h"

#include "pg/ddl/ddl_definition.h"
#include "pg/mirror/mirror.h"

/*
 * Call this before the executor starts.  It lets a mirror's owner fill a new
 * column of the cold rows without a refresh, for which a migration cannot
 * wait.  May advance the command id of query->snapshot.
 */
extern void cold_columns_start_query(QueryDesc *query);

/* Does the same for a COPY that restores the rows of a mirror, and for the active snapshot. */
extern void cold_columns_start_copy(const CopyStmt *statement);

/*
 * Call this before ALTER TABLE changes the source.  May lock it exclusively,
 * and annotates USING.
 */
extern void cold_columns_prepare(const Mirror *mirror, const Node *statement);

/*
 * Call this after the statement, before the queue is replaced.  Deletes the lake's copies of the
 * source's rows if it converts a column or only the old key identifies some, and returns whether it
 * has.  The caller must then mark all rows as stale, and call cold_columns_finish().
 */
extern bool cold_columns_isolate(const Mirror *mirror, const Node *statement, bool converts);

/* Retypes the listed columns (indexes into the change) as the statement did in the source. */
extern void cold_columns_retype(const Mirror *mirror, const TableChange *change,
								const List *indexes, const Node *statement);

/* Adds the column at this index, with the default that the statement gave to the source's rows. */
extern void cold_columns_add(const Mirror *mirror, const TableChange *change, int index,
							 const Node *statement);

/* Computes the generated column at this index, once the foreign table has all columns. */
extern void cold_columns_generate(const Mirror *mirror, const TableChange *change, int index);

/*
 * Gives a column of the foreign table that the source has dropped an unused
 * name, and returns it.
 */
extern char *cold_columns_set_aside(const Mirror *mirror, const char *name);

/*
 * Once the mirror has followed the statement, drops such a column unless it
 * may have cold values.
 */
extern void cold_columns_release(const Mirror *mirror, const char *name);

/* At the same point, raises 23502 if a column is null in a cold row. */
extern void cold_columns_check_not_null(const Mirror *mirror, const char *name);

/* Copies the source's rows again, so that other engines do not miss them. */
extern void cold_columns_finish(Oid target);

#endif							/* LAKE_COLD_COLUMNS_H */
