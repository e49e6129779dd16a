/*
 * Reading table definitions from the system catalogs, and storing options.
 */
#ifndef LAKE_DDL_DEFINITION_H
#define LAKE_DDL_DEFINITION_H

#include "commands/event_trigger.h"
#include "fmgr.h"
#include "utils/relcache.h"

#include "pg/config/option.h"
#include "pg/relation/column_binding.h"
#include "pg/util/ddl_command.h"
#include "types/type.h"

/* A column of a table, or an attribute of a composite type. */
typedef struct ColumnDefinition
{
	bool		is_stored;		/* false if absent, dropped or virtual */
	List	   *options;		/* DefElems */
	ColumnKey	key;
	Oid			type_oid;
	int32		typmod;
	Oid			collation;
	bool		not_null;		/* false if the constraint is NOT VALID */
	Node	   *generation;		/* expression of a generated column, or NULL */
	Node	   *virtual_value;	/* expression of a virtual column, or NULL */
	Node	   *default_value;	/* DEFAULT expression, or NULL */
	const char *comment;		/* NULL if none */
	const LakeField *field;		/* NULL if not bound */
	/* Expressions on the row before ALTER COLUMN TYPE; see ddl_cast.h */
	Node	   *using_clause;	/* NULL if none; a Var for a new lake_type */
	Node	   *conversion;		/* gives the new value; NULL unless rewritten */
} ColumnDefinition;

typedef struct TableDefinition
{
	List	   *options;		/* DefElems; NIL unless it is a foreign table */
	ColumnDefinition *columns;	/* indexed by attnum - 1 */
	const char *comment;		/* NULL if none */
	List	   *constraints;	/* see trusted_constraints() */
	LakeTableOptions parsed;	/* this and the rest are set by ddl_bind */
	ColumnScope scope;
	ErrorData  *error;			/* why the lake table could not be opened */
} TableDefinition;

/* What the current command has done to one relation. */
typedef struct TableChange
{
	Oid			relid;
	const char *name;			/* schema-qualified, for messages */
	CommandId	start;			/* the command's first command id */
	int			column_count;	/* length of both column arrays */
	TableDefinition before;
	TableDefinition after;
	const LakeRelation *old_version;	/* what conversions read, or NULL */
} TableChange;

/* Returns the argument of an event trigger function.  Raises 39P03 for any other call. */
extern EventTriggerData *ddl_event_data(FunctionCallInfo fcinfo);

/*
 * Passes that argument to a handler.  Following a command can evaluate more than it would on a heap
 * table, which the caller of a SECURITY DEFINER function could exploit.  There, it calls only
 * built-in and C functions.
 */
extern Datum ddl_event_handle(FunctionCallInfo fcinfo, void (*handler) (void *trigger));

/* Returns the options in a row of the catalog that a system cache is for, as DefElems. */
extern List *ddl_row_options(int cache_id, HeapTuple tuple, AttrNumber attnum);

/* Returns the options of a foreign table as the snapshot sees them, or NIL. */
extern List *ddl_table_options(Oid relid, Snapshot snapshot);

/*
 * Reads a relation's definition as it was before command id "start" and as it
 * is now.  Only this transaction's changes show as differences; no lock is
 * needed.
 */
extern TableChange *ddl_read_change(Oid relid, CommandId start);

/*
 * Returns a list of the table's partition constraint if the command has attached the
 * table or an ancestor, or has added a partition that narrows it.  Else returns NIL.
 */
extern List *ddl_new_bound(Relation rel, CommandId start);

/* Was a column added, dropped, renamed or retyped? */
extern bool ddl_changes_row_type(const TableChange *change);

/* Was a column renamed, or added to a relation that has ever lost one? */
extern bool ddl_may_reuse_name(const TableChange *change);

/* Has the type or typmod of an existing column changed? */
extern bool ddl_retypes_any_column(const TableChange *change);

/*
 * Like ddl_read_change(), but the statement's SET EXPRESSION always counts as a change.  Repeating
 * an expression is the way to recompute a column after one of its functions has been replaced.
 */
extern TableChange *ddl_read_statement(Oid relid, const Node *statement, CommandId start);

/* Was the column at this index given another type or typmod, or a USING clause? */
extern bool ddl_retypes_column(const TableChange *change, int index);

/* Has a default, a generation expression or a comment changed? */
extern bool ddl_changes_annotations(const TableChange *change);

/* Returns a stored column with a new generation expression, or NULL. */
extern const ColumnDefinition *ddl_newly_generated(const TableChange *change);

/* Has the row type, an option or a NOT NULL constraint changed? */
extern bool ddl_changes_definition(const TableChange *change);

/* Returns the value of an option in a list of DefElems, or NULL. */
extern const char *ddl_get_option(List *options, const char *name);

/* Was the option added or changed between "before" and "after"? */
extern bool ddl_sets_option(List *before, List *after, const char *name);

/*
 * Returns a copy of the list with the option set, or removed if value is NULL.
 */
extern List *ddl_with_option(List *options, const char *name,
							 const char *value);

/*
 * Replaces the options of a foreign table, which the caller has locked.
 * Neither the validator nor event triggers run.
 */
extern void ddl_store_table_options(Oid relid, List *options);

/*
 * Replaces the options of one column of a locked foreign table.  Neither the
 * validator nor event triggers run.
 */
extern void ddl_store_column_options(Oid relid, AttrNumber attnum,
									 List *options);

/*
 * Likewise, but leaves CommandCounterIncrement() to the caller.  That rebuilds the descriptor of
 * the table, which must not happen for each of its columns.
 */
extern void ddl_update_column_options(Oid relid, AttrNumber attnum, List *options);

/*
 * Runs ALTER TABLE with the given action in order to follow the lake
 * table, which therefore is not changed, whatever option schema_changes says.
 */
extern void ddl_follow_lake(Oid relid, bool only, const char *action);

/* Drops a locked foreign table, without CASCADE, because its lake table is gone. */
extern void ddl_follow_drop(Oid relid);

/* The text of their command, or NULL.  The utility hook clears it during nested commands. */
extern const char *ddl_following_command;

/* Has one of these two functions issued the innermost command? */
extern bool ddl_is_following_lake(void);

/* A foreign table that is about to get another lake table, so that ALTER TABLE ignores the lake */
extern Oid	ddl_detached_table;

/*
 * Pushes a copy of the active snapshot that reads the same versions of lake
 * tables, and also sees everything that this transaction has done so far.
 */
extern void ddl_push_snapshot(void);

#endif							/* LAKE_DDL_DEFINITION_H */
