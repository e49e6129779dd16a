/*
 * Keeping the rows of a partition that leaves the source of a tiered mirror.
 */
#ifndef LAKE_COLD_PARTITION_H
#define LAKE_COLD_PARTITION_H

#include "pg/mirror/boundary.h"

typedef struct RangePartition
{
	Oid			relid;
	TimeSpan	span;			/* MINVALUE and MAXVALUE are infinite */
} RangePartition;

/* A range whose cold rows have lost their partition */
typedef struct Gap
{
	Oid			parent;			/* InvalidOid if there is none */
	TimeSpan	span;
} Gap;

typedef enum DepartureKind
{
	DEPARTURE_EVICT,			/* the worker drops or empties it */
	DEPARTURE_DROP,
	DEPARTURE_DETACH
} DepartureKind;

/* Returns the span of an analyzed range of the tiering column alone. */
extern TimeSpan cold_partition_span(const Boundary *boundary, const PartitionBoundSpec *bound);

/*
 * Returns the RangePartitions directly below a locked table in ascending order, or NIL unless
 * it is partitioned by ranges of the tiering column alone.  Omits the default partition.
 */
extern List *cold_partition_list(Oid parent, const Boundary *boundary);

/*
 * Prepares for DROP or DETACH of a partition, or DROP of the source, which the caller must go on to
 * do in this transaction.  It must have checked privileges.  Takes the locks of a refresh and an
 * exclusive one on the source, and does nothing unless a tiered mirror then contains the table.
 *
 * The rows of the source or of an old range become cold, with a refresh if the lake lacks any.
 * Raises 55000 if they cannot all be kept exactly once.  Other rows leave the mirror on DETACH,
 * and raise 55000 on DROP.
 *
 * Returns the gap that a transparent table will have.  Raises 55000 if no gap partition could take
 * the cold rows.
 */
extern Gap	cold_partition_leave(Oid target, Oid relid, DepartureKind kind);

/*
 * Exclusively locks a transparent table, its mirror, and the table or partition relid with those
 * below it.  A query can name any of them, and locks the others later, so any fixed order could
 * deadlock.  Call this before mirror_writer_lock(), and after checking privileges.
 */
extern void cold_partition_lock(const Mirror *mirror, Oid relid);

/* Do the bounds of a partition exclude all rows below the boundary? */
extern bool cold_partition_is_recent(const Mirror *mirror, Oid relid);

/* Might cold rows belong to the source, or to one of its partitions?  May need the lake. */
extern bool cold_partition_has_rows(const Mirror *mirror, Oid relid);

/*
 * Raises 23505 if a table that has been attached to the source has the key of a cold row.  Without
 * a key, raises 55000 if a cold row within its bounds has the time of one of its rows.
 */
extern void cold_partition_check_attach(const Mirror *mirror, Oid relid);

#endif							/* LAKE_COLD_PARTITION_H */
