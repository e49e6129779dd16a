/*
 * The tables that a schema's repair omits, which have been created or dropped since its start.
 */
#ifndef LAKE_NEW_TABLES_H
#define LAKE_NEW_TABLES_H

#include "datatype/timestamp.h"

#include "pg/cleanup/dropped_tables.h"
#include "pg/history/common/selection.h"
#include "pg/relation/relation.h"

/* Does the whole history of a table, which had no version at a time, lie after that time? */
extern bool new_table_begins_after(const LakeRelation *relation, TimestampTz since);

/* Has a role committed to a table?  True if the role is NULL. */
extern bool table_has_commits_by(const LakeRelation *relation, const char *role);

/* Has a table been dropped since a time, at which it may have had rows? */
extern bool dropped_table_is_lost_since(const DroppedTable *dropped, TimestampTz since);

/*
 * Raises 55000 if omitting such a table could leave damage behind.  role is the selected author in
 * UTF-8, or NULL for all.  Both functions leave memory in the current context.
 */
extern void new_table_check_omission(const LakeRelation *relation, TimestampTz since,
									 const char *role);

/*
 * Raises 55000 if the selected role has, in the selected period, dropped a recoverable table that
 * was a partition of one of a schema's tables, or whose name one of them has taken.  The lowest
 * range partition is exempt if it had no commit in that period.
 */
extern void dropped_tables_check_omission(Oid schema, const CommitSelection *selection);

#endif							/* LAKE_NEW_TABLES_H */
