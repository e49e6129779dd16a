/*
 * DDL on lake foreign tables.  At the end of a command, the event triggers
 * compare each affected table's definition before and after the command.
 *
 * Everything is allocated in the current memory context.
 */
#ifndef LAKE_DDL_H
#define LAKE_DDL_H

#include "pg/relation/column_binding.h"

/* A column of a table, or an attribute of a composite type. */
typedef struct ColumnDefinition
{
	bool		is_stored;		/* false if absent, dropped or virtual */
	List	   *options;		/* DefElems */
	ColumnKey	key;
	Oid			type_oid;
	int32		typmod;
	bool		not_null;
	Node	   *generation;		/* expression of a generated column, or NULL */
	const LakeField *field;		/* NULL if not bound */
} ColumnDefinition;

typedef struct TableDefinition
{
	List	   *options;		/* DefElems; NIL unless it is a foreign table */
	ColumnDefinition *columns;	/* indexed by attnum - 1 */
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
	int			column_count;	/* of both definitions */
	TableDefinition before;
	TableDefinition after;
} TableChange;

/* ---- ddl_definition.c ---- */

/*
 * Reads a relation's definition as it was before command id "start" and as it is
 * now.  Only this transaction's changes show as differences; no lock is needed.
 */
extern TableChange *ddl_read_change(Oid relid, CommandId start);

/* Was a column added, dropped, renamed or given another type? */
extern bool ddl_changes_row_type(const TableChange *change);

/* Returns a stored column with a new generation expression, or NULL. */
extern const ColumnDefinition *ddl_newly_generated(const TableChange *change);

/* Has the row type, an option or a NOT NULL constraint changed? */
extern bool ddl_changes_definition(const TableChange *change);

/* Returns the value of an option in a list of DefElems, or NULL. */
extern const char *ddl_get_option(List *options, const char *name);

/* Does "after" give the option a value that it does not have in "before"? */
extern bool ddl_sets_option(List *before, List *after, const char *name);

/* Returns a copy of the list with the option set, or removed if value is NULL. */
extern List *ddl_with_option(List *options, const char *name,
							 const char *value);

/*
 * Replace the options of a foreign table, which the caller has locked, or of one
 * of its columns.  Neither the validator nor event triggers run.
 */
extern void ddl_store_table_options(Oid relid, List *options);
extern void ddl_store_column_options(Oid relid, AttrNumber attnum,
									 List *options);

/* ---- ddl_bind.c ---- */

/*
 * Opens the lake table under both definitions and binds their columns.  Failures
 * are left in TableDefinition.error and ColumnDefinition.field.
 */
extern void ddl_bind(TableChange *change);

/* Stores what ddl_bind found as table_uuid, field_id and column_name options. */
extern void ddl_record_binding(const TableChange *change);

/*
 * After ddl_bind, accepts the unverified field ids of a table from before version
 * 0.5.0, with a warning, unless a column's name contradicts its id.
 */
extern void ddl_adopt_field_ids(TableChange *change);

/* ---- ddl_check.c ---- */

/*
 * After ddl_bind, raises an error if the change breaks or misbinds the table.
 * Returns the ColumnDefinitions whose existing values still have to be checked.
 */
extern List *ddl_check_change(const TableChange *change);

/*
 * Scans those columns.  Raises 23502 for a null in a NOT NULL column, or the
 * conversion error of a value that does not fit the column's type.
 */
extern void ddl_check_rows(const TableChange *change, List *columns);

/* ---- create_table.c ---- */

/* Is this one of the options that only CREATE FOREIGN TABLE accepts? */
extern bool is_creation_option(const char *name);

/* Returns a copy of a list of DefElems without those options. */
extern List *without_creation_options(List *options);

/*
 * Acts on the creation options of a new foreign table and removes them: creates
 * the lake table, or raises 42P07 if it exists with other settings.  Returns
 * whether create_if_missing was set.
 */
extern bool create_lake_table(Oid relid);

/* ---- import.c ---- */

/* Gives a new foreign table without columns those of its lake table. */
extern void import_columns(Oid relid);

#endif							/* LAKE_DDL_H */
