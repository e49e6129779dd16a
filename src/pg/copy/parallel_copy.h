/*
 * COPY FROM a file into a lake table, with parallel workers.
 */
#ifndef LAKE_PARALLEL_COPY_H
#define LAKE_PARALLEL_COPY_H

#include "pg/copy/copy_reader.h"
#include "pg/util/ddl_command.h"

/*
 * Inserts the rows of all of a reader's files, sets *rows to their number and
 * returns true, or returns false if they need the server's CopyFrom().  The
 * caller must have checked all privileges.
 */
extern bool parallel_copy_load(CopyReader *reader, uint64 *rows);

/*
 * Runs an ordinary COPY on a lake table and returns true, or returns false to
 * leave it to the server.
 */
extern bool parallel_copy_run(const UtilityCall *call);

#endif							/* LAKE_PARALLEL_COPY_H */
