/*
 * The LakeExport node, which returns its input as packed Parquet row groups, for COPY TO.
 */
#ifndef LAKE_EXPORT_NODE_H
#define LAKE_EXPORT_NODE_H

/* Registers the node. */
extern void export_node_init(void);

#endif							/* LAKE_EXPORT_NODE_H */
