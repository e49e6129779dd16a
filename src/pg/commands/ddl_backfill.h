/*
 * Writing the values of a new column into the existing rows.
 */
#ifndef LAKE_DDL_BACKFILL_H
#define LAKE_DDL_BACKFILL_H

#include "pg/commands/ddl_definition.h"

/* Returns the statement's subcommand of this type for a column, or NULL. */
extern const AlterTableCmd *ddl_find_subcommand(const Node *statement, AlterTableType type,
												const char *column);

/*
 * Returns the expression for a new or newly generated column's value in
 * existing rows, or NULL if that is null.  statement is the DDL command.
 */
extern Node *ddl_backfill_expression(const TableChange *change, int index,
									 const Node *statement);

/*
 * Sets columns in all rows that the active snapshot sees.  targets is a list of
 * TargetEntry, whose resno is the attribute number and resname the column name.
 */
extern void ddl_backfill(Oid relid, List *targets);

#endif							/* LAKE_DDL_BACKFILL_H */
