/*
 * Conflicts with deletes that others have added: delete files of the head whose
 * sequence number is above the base's.
 */
#ifndef LAKE_VALIDATE_DELETES_H
#define LAKE_VALIDATE_DELETES_H

#include "iceberg/commit/commit_state.h"
#include "iceberg/commit/conflict_filter.h"

/* new deletes, of rows that the changes concern; as conflict_find */
extern const Conflict *conflict_find_deletes(const ConflictCheck *check);

#endif							/* LAKE_VALIDATE_DELETES_H */
