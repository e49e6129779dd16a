/*
 * The tables that a schema's repair omits, which have been created since its start.
 */
#ifndef LAKE_NEW_TABLES_H
#define LAKE_NEW_TABLES_H

#include "datatype/timestamp.h"

#include "pg/relation/relation.h"

/* Does the whole history of a table, which had no version at a time, lie after that time? */
extern bool new_table_begins_after(const LakeRelation *relation, TimestampTz since);

/* Has a role committed to a table?  True if the role is NULL. */
extern bool table_has_commits_by(const LakeRelation *relation, const char *role);

/*
 * Raises 55000 if omitting such a table could leave damage behind.  role is the selected author in
 * UTF-8, or NULL for all.  Leaves memory in the current context.
 */
extern void new_table_check_omission(const LakeRelation *relation, TimestampTz since,
									 const char *role);

#endif							/* LAKE_NEW_TABLES_H */
