/*
 * Confining a table to its directories before it accepts a client's metadata.
 */
#ifndef LAKE_CONFINE_TABLE_H
#define LAKE_CONFINE_TABLE_H

#include "pg/relation/relation.h"

/*
 * Restricts relation->store, and every later reader and writer of the table, to the
 * directories that the table owns.  Does nothing if the table is already confined, or if
 * the current user may address the server's files by path anyway.
 *
 * Call it in the transaction that creates a table for a client or applies its commit, and
 * before reading any file that the client names.  relation must be open at a committed or
 * newly created version.  Raises 42501 if an existing table has files in other directories.
 */
extern void confine_table(const LakeRelation *relation, bool is_new);

#endif							/* LAKE_CONFINE_TABLE_H */
