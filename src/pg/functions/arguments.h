/*
 * Helpers shared by the SQL functions: argument and privilege checks, opening
 * the target table, and converting text and times to result values.
 *
 * Results are allocated in the current memory context.
 */
#ifndef LAKE_ARGUMENTS_H
#define LAKE_ARGUMENTS_H

#include "fmgr.h"

#include "pg/relation/relation.h"
#include "table/format.h"

/* The columns on which a function's caller needs SELECT privilege */
typedef enum InspectPrivilege
{
	INSPECT_ANY_COLUMN,			/* the result reveals no column values */
	INSPECT_EVERY_COLUMN		/* the result includes column bounds */
} InspectPrivilege;

/* Does the current user have the required SELECT privilege? */
extern bool inspect_may_select(Oid relid, InspectPrivilege privilege);

/*
 * Takes AccessShareLock on the relation, and raises an error unless it is a
 * lakefdw foreign table.
 */
extern void inspect_check_lake_table(Oid relid);

/* Calls that for the function's first argument, checks the privilege, and returns the OID. */
extern Oid	inspect_check_table(FunctionCallInfo fcinfo, InspectPrivilege privilege);

/*
 * Opens the lake table named by the function's first argument, a regclass,
 * using the metadata pinned for the active snapshot.  Columns are not bound,
 * and the current version is selected regardless of options and parameters.
 *
 * Raises an error if the argument is NULL or not a lakefdw foreign table, or
 * if the user lacks the privilege.
 */
extern LakeRelation *inspect_open(FunctionCallInfo fcinfo,
								  InspectPrivilege privilege);

/*
 * Like inspect_open(), but selects a version with version_from_arguments().  If
 * none is given, table options and parameters apply.
 * INSPECT_EVERY_COLUMN also requires access to all partition columns.
 */
extern LakeRelation *inspect_open_version(FunctionCallInfo fcinfo,
										  InspectPrivilege privilege);

/* Converts a UTF-8 string to a text Datum; see name_from_lake() for errors. */
extern Datum inspect_text(const char *text);

/* Converts UTF-8 bytes to a text Datum.  Raises an error for a NUL byte. */
extern Datum inspect_text_bytes(LakeBytes text);

/* Builds a composite Datum of the function's result type. */
extern Datum inspect_row(FunctionCallInfo fcinfo, Datum *values, bool *nulls);

/* Returns the ID of the current snapshot of main, or -1 if there is none. */
extern int64 inspect_current_id(const LakeTable *table);

/* Returns the id of a version, or -1 if it is empty.  Raises 42704 if it does not exist. */
extern int64 inspect_resolve(const LakeRelation *relation, LakeSelector selector);

/*
 * Returns the ID of the snapshot that version_from_arguments() selects, -1 for an empty
 * branch, or default_id if no version is given.  Raises an error if it does not exist.
 */
extern int64 inspect_version_or(FunctionCallInfo fcinfo, const LakeRelation *relation,
								int64 default_id);

/* Likewise, but raises 22004 if no version is given, and returns -1 only for a time. */
extern int64 inspect_rollback_target(FunctionCallInfo fcinfo, const LakeRelation *relation);

/* Converts milliseconds since 1970.  Returns false if out of range. */
extern bool inspect_to_time(int64 milliseconds, TimestampTz *time);

/*
 * Converts milliseconds since 1970 to a timestamptz Datum.  If the time is out
 * of range, raises an error that names the snapshot.
 */
extern Datum inspect_snapshot_time(int64 milliseconds, int64 snapshot_id);

/* Like inspect_snapshot_time(), but the error names a metadata file. */
extern Datum inspect_file_time(int64 milliseconds, const char *file);

/*
 * Throws 0A000, naming the SQL function being called, unless the format is
 * Iceberg.  A function must call this before it passes a table to
 * anything in src/iceberg.
 */
extern void require_iceberg(FunctionCallInfo fcinfo, const TableFormat *format);

/* Likewise unless format_has_cleanup(). */
extern void require_cleanup(FunctionCallInfo fcinfo, const TableFormat *format);

/*
 * Raises 22004 if any of the first count arguments is NULL.  This is for functions
 * that are not STRICT because a NULL or empty result would look like success.
 */
extern void arguments_require(FunctionCallInfo fcinfo, int count);

/*
 * Adds a row to the result of InitMaterializedSRF(), whose columns must all be text.
 * texts has a string in the database's encoding, or NULL, for each of them.
 */
extern void result_add_texts(FunctionCallInfo fcinfo, const char *const *texts);

#endif							/* LAKE_ARGUMENTS_H */
