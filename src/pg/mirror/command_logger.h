/*
 * Logging the changes of a source that fire no row trigger.
 *
 * These functions do nothing for a source without a history.  The table that they are given is the
 * source or one of its partitions.  Its writers and the refreshes of the mirror must be locked out.
 */
#ifndef LAKE_COMMAND_LOGGER_H
#define LAKE_COMMAND_LOGGER_H

#include "pg/ddl/table/ddl_definition.h"
#include "pg/mirror/mirror.h"
#include "pg/relation/relation.h"

/*
 * Logs the rows of a leaf that is about to leave the source.  Call this before they are marked as
 * stale.  If they cannot be logged, that becomes an obstacle rather than an error.
 */
extern void history_rows_leave(const Mirror *mirror, Oid relid);

/*
 * Likewise in the trigger for TRUNCATE, which fires for the partitioned tables too.  has_cold_rows
 * says whether the command may delete rows from the lake.
 */
extern void history_truncate(const Mirror *mirror, Oid relid, bool has_cold_rows);

/* Logs the rows of a leaf that has just been attached. */
extern void history_rows_join(const Mirror *mirror, Oid relid);

/* Follows a change of the source's columns.  "converts" says that it has rewritten old ones. */
extern void history_follow_columns(const Mirror *mirror, const TableChange *change,
								   const Node *statement, bool converts);

/* Returns the palloc'd name of the tag that retains the version of a refresh. */
extern char *history_tag_name(int64 refresh);

/* Tags the version of a refresh, for the refresh that finds the mark MIRROR_KEPT_VERSION. */
extern void history_retain_version(const Mirror *mirror, const LakeSnapshot *version,
								   int64 refresh);

#endif							/* LAKE_COMMAND_LOGGER_H */
