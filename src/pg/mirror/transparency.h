/*
 * Which tables are transparent, and where a query divides their rows.
 *
 * A transparent table is the source of a tiered mirror whose cold rows are read under the source's
 * own name.  See transparent/README.md.
 */
#ifndef LAKE_TRANSPARENCY_H
#define LAKE_TRANSPARENCY_H

#include "executor/execdesc.h"

#include "pg/mirror/boundary.h"

/* Notes whether the library is being preloaded.  Call this at library load. */
extern void transparency_init(void);

/* Does the database have a transparent table?  This is cheap enough for every statement. */
extern bool transparency_is_in_use(void);

/* Returns the palloc'd mirror of a locked table if that is transparent, or else NULL. */
extern Mirror *transparent_mirror(Oid source);

/* Likewise for a table that may be a partition of a transparent one. */
extern Mirror *transparent_mirror_containing(Oid relid);

/* Has every session of this server loaded the library before its first statement? */
extern bool transparency_is_preloaded(void);

/* Is this a formerly transparent table, or one of its partitions, whose mirror is detached? */
extern bool transparency_is_detached(Oid relid);

/* Raises 55000 if so, unless admits_restore is set and this session is restoring a dump. */
extern void transparency_check_attached(Oid relid, bool admits_restore);

/*
 * Raises 40001 if a plan reads a table whose transparency has ended since its snapshot, even if it
 * also began after that.  The snapshot cannot see the cold rows that have moved back, and a
 * partition that had them may have been dropped.
 */
extern void transparency_check_snapshot(const QueryDesc *query);

/* Returns the boundary of a locked mirror under a snapshot. */
extern Boundary transparency_boundary(const Mirror *mirror, Snapshot snapshot);

/* Might the query whose call of an SQL function this is want a row below the boundary? */
typedef bool (*OldRowTest) (FunctionCallInfo fcinfo, const Mirror *mirror);

/*
 * Implements an SQL function that returns the boundary under the active snapshot, or -infinity if
 * the test fails, which may be NULL.  Its first arguments are a table and a null of the result
 * type.
 */
extern Datum transparency_boundary_call(FunctionCallInfo fcinfo, OldRowTest may_be_old);

/* Returns the OID of the SQL function through which a plan calls transparency_boundary(). */
extern Oid	transparency_boundary_function(void);

/*
 * Raises 40001 if the source has lost a partition or changed its mirror since a snapshot, because
 * it would lack rows above that snapshot's boundary.  This is for the executor, since the snapshot
 * of the planner can predate a wait for the lock.
 */
extern void transparency_check_drops(const Mirror *mirror, Snapshot snapshot);

/* Raises 55000 unless the library was preloaded, and 0A000 for an unsuitable source. */
extern void transparency_check_new(const Mirror *mirror);

/* Raises 0A000 if a locked table is transparent and has a parent. */
extern void transparency_check_parents(Oid relid);

#endif							/* LAKE_TRANSPARENCY_H */
