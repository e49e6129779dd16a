/*
 * Creating a foreign table and its lake table on behalf of an SQL function.
 */
#ifndef LAKE_NEW_TABLE_H
#define LAKE_NEW_TABLE_H

#include "access/tupdesc.h"
#include "foreign/foreign.h"
#include "lib/stringinfo.h"
#include "nodes/parsenodes.h"
#include "utils/jsonb.h"

/*
 * Appends a column's name, type and collation to a comma-separated list for ddl_parse().
 * dimensions is the declared number of array dimensions, or 0.
 */
extern void new_table_add_column(StringInfo columns, Form_pg_attribute attribute, int dimensions);

/* Returns the palloc'd column definitions for an analyzed query's result, of type desc. */
extern char *new_table_describe(const Query *query, TupleDesc desc);

/* Returns the OIDs of the lake servers whose owner has the current user's privileges. */
extern List *trusted_servers(void);

/*
 * May a setting lead the current user to a server?  Not if another role could have set it in order
 * to read the data: the database's owner, or a role on whose behalf this code runs.  A function's
 * own SET clause looks like that of its caller, so it does not help.
 */
extern bool setting_is_trusted(const char *setting, const ForeignServer *server);

/* Raises 42501 unless that is true. */
extern void new_table_check_default(const char *setting, const char *server);

/*
 * Returns the name of the server for a new table: name unless it is NULL, else
 * lakefdw.default_server, else the only trusted one.  Raises an error if that chooses none.
 */
extern char *new_table_server(const char *name);

/*
 * Returns the SERVER and OPTIONS clauses for a JSON object of table options, in
 * the current memory context.  Raises an error for a bad server or a malformed object.
 * If the table will be renamed, final_name gives the default names; otherwise it is NULL.
 */
extern char *new_table_clauses(const char *server, Jsonb *options, const char *final_name);

/*
 * Creates the schema-qualified relation as the current user, and returns its OID.
 * Raises 42P07 if the lake table exists.
 */
extern Oid	new_table_create(const RangeVar *relation, const char *columns, const char *clauses);

/* Raises 55000 if CREATE FOREIGN TABLE has ignored the option create_if_missing. */
extern void new_table_check(Oid relid);

#endif							/* LAKE_NEW_TABLE_H */
