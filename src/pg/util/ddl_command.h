/*
 * Utility commands that lakefdw generates, and the names that they may use.
 *
 * Results are in the current memory context, and names stay locked until the transaction ends.
 */
#ifndef LAKE_DDL_COMMAND_H
#define LAKE_DDL_COMMAND_H

#include "tcop/utility.h"

/* Locks the name of a schema, and returns it without quotes. */
extern char *ddl_schema_name(Oid schema);

/* Likewise, but returns the quoted, schema-qualified name of a locked relation. */
extern char *ddl_quoted_name(Oid relid);

/*
 * Returns the type for a column definition in CREATE or ALTER TABLE, which only ddl_parse()
 * understands.  The owner of a type can rename it in spite of any lock.
 */
extern char *ddl_column_type(Oid type, int32 typmod);

/* Returns the raw parse tree of one command, whose names come from the functions above. */
extern Node *ddl_parse(const char *sql);

/* Runs such a command as the current user, with a new snapshot and with event triggers. */
extern void ddl_run(const char *sql);

/* Likewise for a result of ddl_parse() that the caller has edited, unless that is NULL. */
extern void ddl_run_parsed(const char *sql, void *statement);

/*
 * Returns the table that such a command has created.  Raises 55000 if the name now means an older
 * one: no lock keeps the command's own functions from renaming a schema.
 */
extern Oid	ddl_created_table(Oid schema, const char *name);

/* Arguments of ProcessUtility().  The statement may be cached, and must not be modified. */
typedef struct UtilityCall
{
	PlannedStmt *statement;		/* NULL for a generated command */
	const char *source;
	ProcessUtilityContext context;
	ParamListInfo params;
	QueryEnvironment *environment;
	QueryCompletion *completion;	/* may be NULL */
	DestReceiver *dest;			/* NULL for a generated command */
} UtilityCall;

/* Runs a statement that returns no rows, through all hooks. */
extern void utility_run(const UtilityCall *call, void *statement, ProcessUtilityContext context);

#endif							/* LAKE_DDL_COMMAND_H */
