/*
 * The LakeWrite node, which inserts the rows of its input into a lake table.
 */
#ifndef LAKE_WRITE_NODE_H
#define LAKE_WRITE_NODE_H

#include "pg/datum/datum_writer.h"
#include "pg/vector/expr/vector_type.h"

/* Like datum_writer_put() for the first count values of a column. */
extern void write_node_append(const DatumWriter *writer, const VectorType *type, WordColumn column,
							  uint32 count, VectorBuilder *out);

/* Registers the node. */
extern void write_node_init(void);

#endif							/* LAKE_WRITE_NODE_H */
