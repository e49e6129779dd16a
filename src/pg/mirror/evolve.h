/*
 * Giving the lake table of a mirror the columns of its foreign table.
 */
#ifndef LAKE_EVOLVE_H
#define LAKE_EVOLVE_H

#include "pg/mirror/mirror.h"

/*
 * Changes the lake schema as part of the transaction, and records the binding of new fields.  The
 * caller must hold the locks of a refresh.  Returns true if a column that had values has got a new
 * field, so that all rows must be written again.  Raises 0A000 for a type that cannot be stored,
 * or if cold rows would lose values.
 */
extern bool mirror_evolve(const Mirror *mirror);

#endif							/* LAKE_EVOLVE_H */
