/*
 * Detecting conflicts with concurrently added deletes.
 */
#ifndef LAKE_VALIDATE_DELETES_H
#define LAKE_VALIDATE_DELETES_H

#include "iceberg/commit/commit_state.h"
#include "iceberg/commit/conflict_filter.h"

/*
 * Checks the changes against the delete files added since check->base.
 * Returns NULL, or the first conflict, in check->arena. May read delete files
 * and data files.
 */
extern const Conflict *conflict_find_deletes(const ConflictCheck *check);

#endif							/* LAKE_VALIDATE_DELETES_H */
