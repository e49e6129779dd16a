/*
 * Recording which lake tables and columns DDL commands have mapped or left out.
 */
#ifndef LAKE_DDL_SEEN_H
#define LAKE_DDL_SEEN_H

#include "nodes/parsenodes.h"

#include "pg/ddl/table/ddl_definition.h"

/*
 * Begins the record of a new foreign table.  If it is about to get all columns of its lake table,
 * call this first.  Otherwise, its lake table should have been opened with ddl_bind().
 */
extern void ddl_seen_created(const TableChange *change, bool imports_columns);

/*
 * After ddl_bind(), raises 55000 if the table fails seen_check_table() in a way that the command
 * does not concern.  Recording the command would accept that rename.
 */
extern void ddl_seen_check(const TableChange *change);

/* Updates the record of a foreign table after ddl_bind(), if that could open the lake table. */
extern void ddl_seen_altered(const TableChange *change);

/* Deletes the records of the foreign tables that the event sql_drop reports. */
extern void ddl_seen_dropped(void);

/* Begins the records of the relations that IMPORT has created.  Opens no lake table. */
extern void ddl_seen_imported(const List *relids);

/* Returns the record of a table's columns, as they are in one of its bound definitions. */
extern struct SeenColumns *ddl_seen_columns(const TableChange *change,
											const TableDefinition *definition);

/* Returns the indexes in the declared schema of the fields that have a column after the command. */
extern Bitmapset *ddl_bound_fields(const TableChange *change);

#endif							/* LAKE_DDL_SEEN_H */
