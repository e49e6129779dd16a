/*
 * Altering a source that has cold rows in a copy of the database, which may not write to the lake.
 */
#ifndef LAKE_UNCLAIMED_H
#define LAKE_UNCLAIMED_H

#include "pg/mirror/mirror.h"

/* Call this before ALTER TABLE on a tiered source.  May move its cold rows back. */
extern void unclaimed_prepare_alter(const Mirror *mirror, const Node *statement);

/* Raises 55000 for such a command that has to write to the lake. */
extern _Noreturn void unclaimed_refuse_write(void);

/*
 * Adds a column of the source to the foreign table in a copy.  value is its expression for existing
 * rows, or NULL.  Raises 55000 unless that is the same scalar in all rows.
 */
extern void unclaimed_add_column(const Mirror *mirror, const char *name, Node *value);

#endif							/* LAKE_UNCLAIMED_H */
