/*
 * Which queries may be rewritten.
 */
#ifndef LAKE_REWRITE_SCOPE_H
#define LAKE_REWRITE_SCOPE_H

#include "nodes/parsenodes.h"

/*
 * Does a query or expression read a lake table, at any depth?  References to CTEs that
 * are defined outside it do not count.  This reads the catalogs, so test it last.
 */
extern bool rewrite_reads_lake(Node *node);

#endif							/* LAKE_REWRITE_SCOPE_H */
