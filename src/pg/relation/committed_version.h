/*
 * Looking up the committed version of a table that a snapshot sees.
 */
#ifndef LAKE_COMMITTED_VERSION_H
#define LAKE_COMMITTED_VERSION_H

#include "pg/relation/pin.h"
#include "pg/relation/relation.h"
#include "table/handle.h"

/*
 * Asks the catalog, ignoring pins.  A NULL snapshot stands for the active one,
 * but also sees this transaction's later commands and, in READ COMMITTED, newer
 * tables.  The result is in the current memory context.  Raises 42P01 if there
 * is no such table.
 */
extern TableHandle committed_version_load(const LakeRelation *relation, Snapshot snapshot);

/*
 * Like committed_version_load(), but repeated calls with one snapshot return
 * the same version even for an external catalog.  With NULL nothing is pinned.
 */
extern CommittedVersion committed_version_find(const LakeRelation *relation, Snapshot snapshot);

/* Like committed_version_find() with NULL, but uses the active snapshot's pins. */
extern CommittedVersion committed_version_find_active(const LakeRelation *relation);

#endif							/* LAKE_COMMITTED_VERSION_H */
