/*
 * Removing the old rows of a transparent table from its heap, after another engine's commit.
 */
#ifndef LAKE_OUTDATED_ROWS_H
#define LAKE_OUTDATED_ROWS_H

#include "pg/mirror/mirror.h"

/*
 * Removes the rows below the boundary that have not changed since the last refresh, which the lake
 * table must descend from.  Does nothing for another kind of mirror.  The caller must exclude
 * refreshes.  Waits for open recalls, and raises 55P03 if one of the rows is in use.
 */
extern void outdated_rows_evict(const Mirror *mirror);

#endif							/* LAKE_OUTDATED_ROWS_H */
