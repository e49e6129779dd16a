/*
 * What the functions that change a table's history, refs or properties share:
 * when they may run, who may call them, and the table as they find it.
 */
#ifndef LAKE_CHANGE_TABLE_H
#define LAKE_CHANGE_TABLE_H

#include "fmgr.h"

#include "pg/relation/relation.h"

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
 * history_change_add and property_change_add.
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

#endif							/* LAKE_CHANGE_TABLE_H */
