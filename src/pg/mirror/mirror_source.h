/*
 * The tables that make up the source of a mirror.
 */
#ifndef LAKE_MIRROR_SOURCE_H
#define LAKE_MIRROR_SOURCE_H

#include "nodes/pathnodes.h"
#include "storage/lockdefs.h"

#include "pg/mirror/mirror.h"

/* Locks a table and its partitions at any depth, and returns their OIDs, parents first. */
extern List *mirror_source_tables(Oid relid, LOCKMODE mode);

/*
 * Returns why a locked table or one of its partitions cannot be mirrored, as a palloc'd DETAIL,
 * or NULL.
 */
extern const char *mirror_find_obstacle(Oid relid);

/*
 * Raises 55000 unless the owners of a table, its descendants and its partitioned ancestors all have
 * the privileges of a role.  Planning a query on the table as that role can run their functions.
 */
extern void mirror_check_owners(Oid relid, Oid role);

/* Raises 0A000 if there is an obstacle, and calls mirror_check_owners() for the table's owner. */
extern void mirror_check_source(Oid relid);

/*
 * Returns the name of the first column of a table's partition key, or NULL unless that is a scalar
 * column with its own order.
 */
extern char *mirror_partition_column(Oid relid);

/* Returns a copy of the bound of a locked partition. */
extern PartitionBoundSpec *mirror_partition_bound(Oid relid);

/*
 * Is a type a scalar that is compared and hashed by functions that only a superuser can have
 * written?  Every reader of a mirror runs them.
 */
extern bool mirror_is_key_type(Oid type);

/*
 * Does a column's type satisfy mirror_is_key_type(), and are this operator family and this
 * collation its default ones?
 */
extern bool mirror_has_own_order(Oid relid, AttrNumber attnum, Oid family, Oid collation);

/*
 * For build_simple_rel_hook.  If user code is forbidden, hides the indexes that have a predicate,
 * an expression, or a column without its own order.  Also hides extended statistics.
 */
extern void mirror_hide_indexes(Oid relid, RelOptInfo *rel);

/*
 * Returns a palloc'd list of column names for the source's primary key, its replica identity, and
 * each unique index on a single column.  The source need not be locked.
 */
extern List *mirror_unique_keys(Oid source);

/*
 * Returns the names (Strings) of the columns that identify the rows of the locked source, or NIL
 * if it has no suitable primary key or replica identity index.  The primary key is preferred.  For
 * a tiered mirror, the tiering column is appended unless it is one of them.
 */
extern List *mirror_choose_key(const Mirror *mirror);

#endif							/* LAKE_MIRROR_SOURCE_H */
