/*
 * The limits of an UPDATE or DELETE on the mirror of a transparent table.
 */
#ifndef LAKE_COLD_CHANGE_H
#define LAKE_COLD_CHANGE_H

#include "executor/execdesc.h"

#include "pg/mirror/mirror.h"

/*
 * Raises 0A000 if the statement could bypass something that the source enforces.  "updated" lists
 * the attributes of the foreign table that an UPDATE sets, and is NIL for a DELETE.
 */
extern void cold_change_check(const Mirror *mirror, const List *updated);

/*
 * Does the snapshot of a started query still tell which rows are cold, for each such mirror that it
 * changes?
 */
extern bool cold_change_is_current(const QueryDesc *query);

#endif							/* LAKE_COLD_CHANGE_H */
