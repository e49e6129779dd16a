/*
 * The partitions that stand in for old ones, whose cold rows have outlived them.
 */
#ifndef LAKE_GAP_PARTITION_H
#define LAKE_GAP_PARTITION_H

#include "pg/mirror/mirror.h"

typedef enum GapKind
{
	GAP_WITH_ROWS,				/* where the lake has cold rows */
	GAP_ANY,					/* wherever it could, without reading it */
	GAP_ORDINARY				/* like the first, but as ordinary partitions */
} GapKind;

/*
 * Creates partitions for the ranges below the boundary that have none, as the current user.  Only
 * tables that are partitioned by ranges of the tiering column alone get any.
 */
extern void gap_partitions_create(const Mirror *mirror, GapKind kind);

/* Likewise, but as the owner, and only if the mirror with this foreign table is transparent. */
extern void gap_partitions_fill(Oid target, GapKind kind);

/* Likewise, for the parts of some Gaps that have no partition.  Does not read the lake. */
extern void gap_partitions_replace(const List *gaps);

/* Is a table a gap partition? */
extern bool gap_partition_is_marked(Oid relid);

/*
 * Drops the gap partitions that a CREATE TABLE or ATTACH PARTITION of their owner would overlap.
 * Returns the Gaps to pass to gap_partitions_replace() after the command.
 */
extern List *gap_partitions_yield(const Node *statement, const char *text);

/* Raises 0A000 if a new partition gets cold rows, but is partitioned, and so may lack a leaf. */
extern void gap_check_new_partition(Oid relid);

/* Is this a DETACH of a gap partition by its owner, which must do nothing?  Gives a notice. */
extern bool gap_partition_ignores(const Node *statement);

#endif							/* LAKE_GAP_PARTITION_H */
