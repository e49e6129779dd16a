/*
 * COPY FROM a file into a lake table, with parallel workers.
 */
#ifndef LAKE_PARALLEL_COPY_H
#define LAKE_PARALLEL_COPY_H

#include "pg/util/ddl_command.h"

/* Runs a COPY that names a lake table and returns true, or returns false to leave it to the server. */
extern bool parallel_copy_run(const UtilityCall *call);

#endif							/* LAKE_PARALLEL_COPY_H */
