/*
 * What EXPLAIN says of a lake scan: snapshot, pushed quals, files and bytes.
 */
#ifndef LAKE_EXPLAIN_H
#define LAKE_EXPLAIN_H

#include "commands/explain.h"
#include "nodes/execnodes.h"

#include "pg/util/compat.h"

extern void lakeExplainForeignScan(ForeignScanState *node,
								   ExplainState *es);

#endif							/* LAKE_EXPLAIN_H */
