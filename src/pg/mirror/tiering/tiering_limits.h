/*
 * The constraints and other objects that a tiered table cannot have.
 */
#ifndef LAKE_TIERING_LIMITS_H
#define LAKE_TIERING_LIMITS_H

#include "utils/snapshot.h"

#include "pg/mirror/mirror.h"

/*
 * Raises 0A000 if evicting from the locked source would break a constraint, a mirror or a
 * subscription.  The mirror need not be stored.
 */
extern void tiering_check_limits(const Mirror *mirror);

/* Raises 0A000 if a relation has gained such a constraint since the snapshot. */
extern void tiering_check_new_constraints(Oid relid, Snapshot before);

/* Raises 0A000 if a command is about to make a unique index of a transparent table valid. */
extern void tiering_check_reindex(const ReindexStmt *command);

#endif							/* LAKE_TIERING_LIMITS_H */
