/*
 * Reading and changing the cold rows of a tiered mirror in its lake table.
 */
#ifndef LAKE_COLD_ROWS_H
#define LAKE_COLD_ROWS_H

#include "executor/execdesc.h"

#include "pg/mirror/mirror_state.h"
#include "pg/pending/open_relation.h"
#include "pg/util/internal_query.h"

/*
 * Opens the lake table as its owner, under the active snapshot and without its columns.  Before the
 * claim, this can fail because its metadata file is missing.
 */
extern const LakeRelation *cold_rows_open_table(const Mirror *mirror);

/*
 * Like mirror_has_cold_rows(), for a command that changes the meaning of stored values.  In
 * MIRROR_SCHEMA_ONLY, it opens the lake table, and raises 55000 if that has any rows.
 */
extern bool cold_rows_exist(const Mirror *mirror);

/* Calls function(arg), whose scans of the foreign table return only the cold rows. */
extern void cold_rows_read(const Mirror *mirror, void (*function) (void *arg), void *arg);

/*
 * Calls function(arg), which may change the lake table through the foreign table.  First waits for
 * the transactions that have recalled rows.
 */
extern void cold_rows_change(const Mirror *mirror, void (*function) (void *arg), void *arg);

/*
 * Tags a version of the lake table for seven days, since a mirror keeps only hours of history.  The
 * caller must be a function of cold_rows_change(), and run as the mirror's owner.
 */
extern void cold_rows_retain_version(Oid target, const LakeSnapshot *version, const char *name);

/* Likewise for a number of milliseconds. */
extern void cold_rows_retain_version_for(Oid target, const LakeSnapshot *version, const char *name,
										 int64 ms);

/* Like mirror_run_query(), but the foreign table has just the rows of the lake's main branch. */
extern uint64 cold_rows_query_lake(const Mirror *mirror, Query *query, RowCallback callback,
								   void *arg);

/*
 * Runs a query whose columns have the listed types in the latest state, and returns its number of
 * rows.  In it, the foreign table has just the cold rows.  callback may be NULL.
 */
extern uint64 cold_rows_visit(const Mirror *mirror, QueryScope *scope, const char *sql,
							  const List *types, RowCallback callback, void *arg);

/* Counts the cold rows that satisfy a condition, which LIMIT may follow, in the latest state. */
extern uint64 cold_rows_count(const Mirror *mirror, QueryScope *scope, const char *condition);

/*
 * Raises 0A000 if a statement on the mirror could bypass something that a transparent source
 * enforces.  "updated" lists the attributes that an UPDATE sets, and is NIL for a DELETE.
 */
extern void cold_rows_check_change(const Mirror *mirror, const List *updated);

/*
 * Does the snapshot of a started query still tell which rows are cold, for each such mirror that it
 * changes?
 */
extern bool cold_rows_are_current(const QueryDesc *query);

/*
 * Keeps a refresh from undoing another engine's changes to the old rows of a transparent table, if
 * "match" says that there may be any.  Evicts the old rows that are not queued.  If they must stay
 * in the source, raises 55000 for one that differs from the lake table instead.
 *
 * The caller must be that refresh.  Waits for open recalls, and raises 55P03 if a row is in use.
 */
extern void cold_rows_keep_changes(const Mirror *mirror, VersionMatch match);

#endif							/* LAKE_COLD_ROWS_H */
