/*
 * Requiring of a client's commit the privileges that its effects need in SQL.
 *
 * These functions raise 42501 if the current user lacks one.
 */
#ifndef LAKE_REST_PRIVILEGES_H
#define LAKE_REST_PRIVILEGES_H

#include "iceberg/update/table_update.h"
#include "pg/relation/relation.h"

/* Checks what every commit needs. */
extern void rest_authorize_writer(Oid relid);

/* May the current user add rows without firing the triggers of a locked table?  Raises nothing. */
extern bool rest_may_skip_triggers(Oid relid);

/* Checks an update before it is applied, and records the directories that it names. */
extern void rest_authorize_update(const LakeRelation *relation, const TableUpdate *update);

/* Checks where a new snapshot has gone.  relation is the result of the commit. */
extern void rest_authorize_destination(const LakeRelation *relation, int64 id);

/*
 * Checks the net change of a ref from old, which may be NULL.  relation is the version before the
 * commit, and ancestor is the newest of its snapshots in the ref's new history, or -1.
 */
extern void rest_authorize_ref(const LakeRelation *relation, const SnapshotRef *old,
							   const SnapshotRef *ref, int64 ancestor);

#endif							/* LAKE_REST_PRIVILEGES_H */
