/*
 * The executor node for the source's half of a scan of a mirror.
 */
#ifndef LAKE_QUEUE_SCAN_H
#define LAKE_QUEUE_SCAN_H

/* Registers the node's methods, at library load. */
extern void queue_scan_init(void);

#endif							/* LAKE_QUEUE_SCAN_H */
