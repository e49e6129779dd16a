/*
 * The executor node for the source's half of a scan of a mirror.
 */
#ifndef LAKE_QUEUE_SCAN_H
#define LAKE_QUEUE_SCAN_H

#define QUEUE_SCAN_NAME "Mirror Queue"

/* Indexes of the items in the custom_private of a queue scan */
typedef enum QueuePrivate
{
	QUEUE_PRIVATE_PARAM,		/* Integer; see ReplicaPlan.param */
	QUEUE_PRIVATE_ATTNUMS,		/* integer list of the attributes to return */
	QUEUE_PRIVATE_LIMIT			/* the result of queue_limit_find() */
} QueuePrivate;

/* Registers the node's methods, at library load. */
extern void queue_scan_init(void);

#endif							/* LAKE_QUEUE_SCAN_H */
