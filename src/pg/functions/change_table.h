/*
 * Common checks and helpers for the SQL functions that change a table's
 * history, refs or properties.
 */
#ifndef LAKE_CHANGE_TABLE_H
#define LAKE_CHANGE_TABLE_H

#include "fmgr.h"

#include "pg/relation/relation.h"

/* The privileges that a function requires on the foreign table */
typedef enum ChangePrivilege
{
	CHANGE_AS_WRITER,			/* INSERT, UPDATE, DELETE and TRUNCATE */
	CHANGE_AS_MAINTAINER,		/* ownership, or MAINTAIN since PostgreSQL 17 */
	CHANGE_AS_EITHER,			/* one of the above */
	CHANGE_AS_OWNER
} ChangePrivilege;

/*
 * Raises an error in a read-only transaction, in parallel mode or during
 * recovery.  function is the name to report, such as "lake.drop_tag()".
 */
extern void change_check_writable(const char *function);

/*
 * Also raises 55000 under lakefdw.branch or lakefdw.wap_id, as change_check() and change_open()
 * do.  A function may skip that only if it obeys these settings, or does the worker's routine work.
 */
extern void change_check_command(const char *function);

/* Raises an error unless the current user has the privileges.  Audits CHANGE_AS_WRITER. */
extern void change_check_privilege(Oid relid, ChangePrivilege privilege);

/*
 * Locks the foreign table named by the first argument and returns its OID.
 * Raises an error if change_check_command() fails, a required argument is
 * NULL, the relation is not a lake table, or the user lacks the privilege.
 */
extern Oid	change_check(FunctionCallInfo fcinfo, const char *function,
						 ChangePrivilege privilege);

/*
 * Calls change_check(), then opens the table at the head of main with
 * history_open(), ready for history_change_add() or property_change_add().
 */
extern LakeRelation *change_open(FunctionCallInfo fcinfo, const char *function,
								 ChangePrivilege privilege);

/*
 * Like change_open, for a function that changes rows.  The foreign table's
 * options and the session's settings select the branch, as they do for DELETE.
 */
extern LakeRelation *change_open_branch(FunctionCallInfo fcinfo,
										const char *function, ChangePrivilege privilege);

/* Likewise, for a table that the caller has locked, and whose privileges it has checked. */
extern LakeRelation *change_open_checked_branch(Oid relid);

/*
 * Like change_open, for a function that changes a branch or tag.  Outside a
 * transaction block it locks the table first, since such a change cannot always
 * be rebased.
 */
extern LakeRelation *change_open_ref(FunctionCallInfo fcinfo,
									 const char *function, ChangePrivilege privilege);

/*
 * Returns a non-null timestamptz argument in milliseconds since 1970, rounded
 * up.  Raises an error that mentions name if the value is infinite.
 */
extern int64 change_get_time(FunctionCallInfo fcinfo, int argument,
							 const char *name);

/* Returns the current time in milliseconds since 1970, rounded up. */
extern int64 change_now(void);

/* Returns "namespace.table" as a palloc'd string for use in messages. */
extern const char *change_table_name(const LakeRelation *relation);

#define CHANGE_MAX_IDS	5

/* Builds a result row of count <= CHANGE_MAX_IDS snapshot IDs; -1 is NULL. */
extern Datum change_result(FunctionCallInfo fcinfo, const int64 *ids,
						   int count);

#endif							/* LAKE_CHANGE_TABLE_H */
