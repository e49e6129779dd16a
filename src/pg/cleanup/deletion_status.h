/*
 * What is queued for a table, and what keeps it from being deleted.
 */
#ifndef LAKE_DELETION_STATUS_H
#define LAKE_DELETION_STATUS_H

#include "datatype/timestamp.h"

#include "pg/relation/relation.h"

typedef struct DeletionStatus
{
	int64		files;
	int64		bytes;			/* of the files whose size is known */
	TimestampTz oldest;			/* valid if there are files */
	const char *blocked_by;		/* a message, or NULL */
} DeletionStatus;

/*
 * Sums up the table's rows in the deletion queue, and makes the checks that would
 * precede their deletion.  Changes nothing.  Allocates in the current memory context.
 */
extern DeletionStatus deletion_status(const LakeRelation *relation);

#endif							/* LAKE_DELETION_STATUS_H */
