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

/*
 * Returns the RangePartitions directly below the locked source in ascending order, or NIL unless
 * it is partitioned by ranges of the tiering column alone.  Omits the default partition.
 */
extern List *cold_partition_list(const Mirror *mirror, const Boundary *boundary);

/*
 * Makes the rows of a partition, or of the source itself, cold.  The caller must go on to drop or
 * detach it in this transaction, and must have checked privileges.  Takes the locks of a refresh
 * and an exclusive one on the source.  Refreshes the mirror if the lake lacks any of the rows.
 * Raises 55000 if they cannot all be kept exactly once.  Does nothing unless, once it has the
 * locks, a mirror is tiered and contains the table.
 */
extern void cold_partition_keep(Oid target, Oid relid);

/* Raises 55000 if a table that has been attached to the source may duplicate cold rows. */
extern void cold_partition_check_attach(const Mirror *mirror, Oid relid);

#endif							/* LAKE_COLD_PARTITION_H */
