/*
 * The layout of lake.deletion_queue.
 */
#ifndef LAKE_DELETION_QUEUE_INT_H
#define LAKE_DELETION_QUEUE_INT_H

#include "postgres.h"

enum
{
	QUEUE_SERVER,
	QUEUE_TABLE_UUID,
	QUEUE_PATH,
	QUEUE_KIND,
	QUEUE_QUEUED_BY,
	QUEUE_QUEUED_AT,
	/* absent before extension version 0.5.0, and NULL in older rows */
	QUEUE_TABLE_LOCATION,
	QUEUE_METADATA_DIRECTORY,
	QUEUE_COLUMNS
};

/*
 * Can a text value of the queue be converted to UTF-8?  That may not hold for a
 * row that was inserted by hand or restored with the wrong encoding.
 */
extern bool deletion_queue_is_convertible(Datum value);

#endif							/* LAKE_DELETION_QUEUE_INT_H */
