/*
 * Building the hash tables of a vector hash join.
 */
#ifndef LAKE_JOIN_BUILD_H
#define LAKE_JOIN_BUILD_H

#include "pg/vector/node/join_state.h"

/*
 * Reads the build side, unless its table can be reused, and sets join->table and
 * join->probe_source.  Returns false if the join has no rows.
 */
extern bool join_build_first(VectorJoin *join);

/* Like join_build_first(), for the next table of a join that has spilled. */
extern bool join_build_next(VectorJoin *join);

#endif							/* LAKE_JOIN_BUILD_H */
