/*
 * The blocks of transparent tables in which this transaction has found or inserted old rows.
 */
#ifndef LAKE_TOUCHED_BLOCKS_H
#define LAKE_TOUCHED_BLOCKS_H

#include "storage/block.h"

#include "pg/mirror/boundary.h"

/* Notes that a statement may be about to delete an old row in a block of a source's leaf. */
extern void touched_blocks_add(Oid source, Oid leaf, BlockNumber block);

/*
 * Passes the rows in those blocks that this transaction has deleted or updated before the snapshot
 * to a callback.  The slot has the columns of their leaf.
 */
extern void touched_blocks_visit(const Mirror *mirror, Snapshot snapshot, RowCallback callback,
								 void *arg);

#endif							/* LAKE_TOUCHED_BLOCKS_H */
