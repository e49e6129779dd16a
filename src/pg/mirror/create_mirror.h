/*
 * Finding the mirror that an argument of an SQL function names.
 */
#ifndef LAKE_CREATE_MIRROR_H
#define LAKE_CREATE_MIRROR_H

#include "storage/lockdefs.h"

#include "pg/mirror/mirror.h"

/* Locks a table.  Raises 42501 unless the current user owns it, both before and after waiting. */
extern void mirror_lock_own_table(Oid relid, LOCKMODE mode);

/* Locks the partitions of a table against writers.  Raises an error unless it can get a mirror. */
extern void mirror_check_new_source(Oid source);

/*
 * Returns what is left of the mirror that a table is the source or the target of.  Raises 42501
 * unless the current user owns the table, and 42704 if there is no mirror.
 */
extern Mirror *mirror_of_argument(Oid relid);

/* Leaves a locked table that loses its source's policies open only to its owner, with a notice. */
extern void mirror_revoke_grants(Oid target);

#endif							/* LAKE_CREATE_MIRROR_H */
