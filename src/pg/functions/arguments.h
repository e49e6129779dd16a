/*
 * What the functions that show metadata share: who may call them, on what, and
 * how text and times come out.
 */
#ifndef LAKE_ARGUMENTS_H
#define LAKE_ARGUMENTS_H

#include "fmgr.h"

#include "pg/relation/relation.h"
#include "table/format.h"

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

/*
 * Throws 0A000, naming the SQL function being called, unless the format is
 * Iceberg.  A function must call this before it passes a table to
 * anything in src/iceberg.
 */
extern void require_iceberg(FunctionCallInfo fcinfo, const TableFormat *format);

/*
 * Raises 22004 if any of the first count arguments is NULL.  This is for functions
 * that are not STRICT because a NULL or empty result would look like success.
 */
extern void arguments_require(FunctionCallInfo fcinfo, int count);

#endif							/* LAKE_ARGUMENTS_H */
