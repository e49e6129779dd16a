/*
 * Applying updates to the snapshots, refs and snapshot log of table metadata.
 */
#ifndef LAKE_METADATA_SNAPSHOTS_H
#define LAKE_METADATA_SNAPSHOTS_H

#include "base/json_splice.h"
#include "iceberg/update/table_update.h"

/*
 * Applies those of the updates that concern snapshots and refs to metadata, as
 * one change, and ignores the others.  Throws INTERNAL if the sequence number or
 * first row id of a new snapshot does not continue the table's.
 */
extern void metadata_update_snapshots(SplicedObject *metadata,
									  const TableUpdate *updates, size_t count);

#endif							/* LAKE_METADATA_SNAPSHOTS_H */
