/*
 * Letting COPY and pg_dump read the cold rows of a transparent table.
 */
#ifndef LAKE_DUMP_ACCESS_H
#define LAKE_DUMP_ACCESS_H

#include "pg/util/ddl_command.h"

/*
 * In a dump, locks the transparent table that a relation belongs to, if any, and its partitions.
 * Raises 55P03 if that takes several seconds.
 */
extern void dump_access_lock(Oid relid);

/*
 * If the call is a COPY TO of a transparent table or partition, replaces the table by a query.
 * Raises 55000 for a COPY of a table whose mirror is detached.
 */
extern void dump_access_prepare_copy(UtilityCall *call);

/* Does the session forbid foreign tables, and does a query read nothing but a transparent table? */
extern bool dump_access_admits_query(const Query *query);

/* Likewise for a plan, whose only foreign tables must be the mirrors of such tables. */
extern bool dump_access_admits_plan(const PlannedStmt *plan);

/* Returns the transparent table if a query just reads its rows, like COPY, or else InvalidOid. */
extern Oid	dump_access_copied_table(const Query *query);

/* Permits foreign tables if is_admitted is set.  Returns the argument for dump_access_end(). */
extern int	dump_access_begin(bool is_admitted);

/* Restores the session's restrictions.  This must follow even after an error. */
extern void dump_access_end(int restrictions);

#endif							/* LAKE_DUMP_ACCESS_H */
