/*
 * COPY FROM with a URL, or with a format or codec that PostgreSQL lacks.
 */
#ifndef LAKE_COPY_FROM_H
#define LAKE_COPY_FROM_H

#include "pg/copy/copy_target.h"
#include "pg/util/ddl_command.h"

/* Runs the call's CopyStmt, with PostgreSQL's checks of tables, and sets the command tag. */
extern void copy_from_run(const UtilityCall *call, const CopyTarget *target);

#endif							/* LAKE_COPY_FROM_H */
