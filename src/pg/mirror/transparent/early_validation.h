/*
 * The server's validation of a foreign key, while the cold rows cannot be read yet.
 */
#ifndef LAKE_EARLY_VALIDATION_H
#define LAKE_EARLY_VALIDATION_H

#include "nodes/parsenodes.h"

/* The ALTER TABLE that is the innermost running utility command, or NULL.  Its hook sets this. */
extern const AlterTableStmt *early_validation_command;

/* If a query is that validation, keeps it from reading cold rows that are not ready. */
extern void early_validation_skip(Query *query);

#endif							/* LAKE_EARLY_VALIDATION_H */
