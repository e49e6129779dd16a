/*
 * SQL functions of schema lake: what they share.
 *
 * Each is LANGUAGE C with a symbol lakefdw_<name>, SECURITY INVOKER, and checks
 * by itself who may call it (decisions 1.6, 1.7).
 */
#ifndef LAKE_FUNCTIONS_H
#define LAKE_FUNCTIONS_H

#include "postgres.h"

#include "fmgr.h"
#include "funcapi.h"

#include "server/server.h"

/* ---- inspect.c ---- */

/* what a caller must be allowed to SELECT (decisions 1.7) */
typedef enum InspectRight
{
	INSPECT_ANY_COLUMN,			/* shows no values of columns */
	INSPECT_EVERY_COLUMN		/* shows bounds of columns */
} InspectRight;

/* has the current user the right? */
extern bool inspect_may_select(Oid relid, InspectRight right);

/* locks it for reading; throws 42809 unless it is one of our foreign tables */
extern void inspect_check_lake_table(Oid relid);

/*
 * Opens the lake table of a function's first argument, a regclass, under the
 * active snapshot's pin, in the current memory context; columns are not bound,
 * and the version is the newest whatever options and settings ask for.  Throws
 * 42809 unless it is one of our foreign tables, 42501 without the right, 22004
 * for NULL.
 */
extern LakeRelation *inspect_open(FunctionCallInfo fcinfo,
								  InspectRight right);

/*
 * The same under the selector in the arguments first .. first + 2 (snapshot
 * bigint, as_of timestamptz, ref text), of which one at most is not NULL
 * (22023); under the table's own version if all are.
 */
extern LakeRelation *inspect_open_version(FunctionCallInfo fcinfo,
										  InspectRight right, int first);

/*
 * Text in UTF-8 as a text Datum in the database's encoding; throws as
 * name_from_lake does.
 */
extern Datum inspect_text(const char *text);
extern Datum inspect_text_bytes(LakeBytes text);

/* a row of the function's result type */
extern Datum inspect_row(FunctionCallInfo fcinfo, Datum *values, bool *nulls);

/* main's snapshot; -1: none */
extern int64 inspect_current_id(const LakeTable *table);

/* throws 42704, which names the nearest one, if the table has no such snapshot */
extern void inspect_check_snapshot(const LakeRelation *relation,
								   int64 snapshot_id);

/* milliseconds since 1970; false: timestamptz cannot show that time */
extern bool inspect_to_time(int64 milliseconds, TimestampTz *time);

/*
 * The time of a snapshot or a file, in milliseconds since 1970, as timestamptz;
 * throws 22008, naming what has it.
 */
extern Datum inspect_snapshot_time(int64 milliseconds, int64 snapshot_id);
extern Datum inspect_file_time(int64 milliseconds, const char *file);

/* ---- change_table.c ---- */

/* what a caller must be allowed to do to the table (decisions 1.6) */
typedef enum ChangeRight
{
	CHANGE_AS_WRITER,			/* INSERT, UPDATE, DELETE and TRUNCATE */
	CHANGE_AS_OWNER				/* or, from 17 on, who may MAINTAIN it */
} ChangeRight;

/* throws 25006 where nothing can be written; function: "lake.drop_tag()" */
extern void change_check_command(const char *function);

/*
 * The foreign table of a function's first argument, when all of that is checked,
 * and that each argument without a default is there (22004).
 */
extern Oid	change_check(FunctionCallInfo fcinfo, const char *function,
						 ChangeRight right);

/*
 * The same, and opens it at main's head as history_open finds it, for
 * history_stage and properties_stage.
 */
extern LakeRelation *change_open(FunctionCallInfo fcinfo, const char *function,
								 ChangeRight right);

/*
 * Like change_open, for a function that changes a branch or tag.  Outside a
 * transaction block it locks the table first, since such a change cannot always
 * be rebased.
 */
extern LakeRelation *change_open_ref(FunctionCallInfo fcinfo,
									 const char *function, ChangeRight right);

/*
 * A timestamptz argument that is not NULL as milliseconds since 1970: the first
 * that is not before it.  Throws 22023 for infinity.
 */
extern int64 change_get_time(FunctionCallInfo fcinfo, int argument,
							 const char *name);
extern int64 change_now(void);

/* "ns.table", for messages */
extern const char *change_table_name(const LakeRelation *relation);

/* a row of that many snapshot ids; -1 is NULL */
#define CHANGE_MAX_IDS	4

extern Datum change_result(FunctionCallInfo fcinfo, const int64 *ids,
						   int count);

#endif							/* LAKE_FUNCTIONS_H */
