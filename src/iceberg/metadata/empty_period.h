/*
 * The period between the creation of a table and its first snapshot on main.
 */
#ifndef LAKE_EMPTY_PERIOD_H
#define LAKE_EMPTY_PERIOD_H

#include "base/json.h"
#include "table/format.h"

/*
 * If base has never had a snapshot, records in the JSON of a new one since when it has existed.
 * Uses arena for temporary memory.
 */
extern void empty_period_record(LakeArena *arena, const LakeTable *base, LakeJson *snapshot);

/*
 * Is it certain that the table existed at time_ms, and that main had no snapshot yet?  The time
 * must be one for which the snapshot log has no entry.  Uses arena for temporary memory, and can
 * throw the errors of segment_open().
 */
extern bool empty_period_contains(LakeArena *arena, const LakeTable *table, ObjectStore *store,
								  int64_t time_ms);

#endif							/* LAKE_EMPTY_PERIOD_H */
