/*
 * CREATE TABLE ... WITH (load_from = 'url').
 */
#ifndef LAKE_LOAD_FROM_H
#define LAKE_LOAD_FROM_H

#include "pg/util/ddl_command.h"

typedef struct LoadFrom LoadFrom;

/*
 * Removes load_from and the parameters that describe its files from a
 * statement, and adds the files' columns unless it has its own.  Returns NULL
 * if there is no load_from, and otherwise a palloc'd result.  Raises the
 * errors of copy_target_server() and text_infer().
 */
extern LoadFrom *load_from_prepare(CreateStmt *statement);

/* Copies the files into the table that the statement has created. */
extern void load_from_run(const UtilityCall *call, LoadFrom *load, Oid relid);

#endif							/* LAKE_LOAD_FROM_H */
