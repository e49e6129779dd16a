/*
 * Recognizing that a restore has brought back all rows of a transparent table.
 */
#ifndef LAKE_WHOLE_RESTORE_H
#define LAKE_WHOLE_RESTORE_H

#include "pg/mirror/mirror.h"

/*
 * Sets *rows to the number of rows that a dump has for a source under the active snapshot.  Returns
 * false unless it is known to have all, as for a transparent table whose lake can be read.  The
 * caller must have checked that the user may read all rows.  Raises 55000 if a row has no leaf.
 */
extern bool whole_restore_count(const Mirror *mirror, int64 *rows);

/*
 * If this session is restoring a transparent table, or this partition of one, and all its rows have
 * now arrived, records that it has no cold rows.
 */
extern void whole_restore_check(Oid relid);

#endif							/* LAKE_WHOLE_RESTORE_H */
