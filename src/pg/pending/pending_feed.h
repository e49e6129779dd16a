/*
 * Writing the change data files for a table's log.
 */
#ifndef LAKE_PENDING_FEED_H
#define LAKE_PENDING_FEED_H

#include "pg/pending/pending_table.h"

/*
 * Sets changes->feed to new files, in the log's memory context, unless the table has no change
 * data feed or needs no files for these changes.  The log's writer must have been ended.
 */
extern void pending_write_feed(PendingTable *table, ChangeSet *changes);

#endif							/* LAKE_PENDING_FEED_H */
