/*
 * Warning when a rollback discards the position of a streaming writer.
 */
#ifndef LAKE_STREAM_POSITION_H
#define LAKE_STREAM_POSITION_H

#include "pg/relation/relation.h"

/*
 * Warns if moving main from one snapshot to another takes a streaming writer's commit out of its
 * ancestry.  -1 stands for the empty table.
 */
extern void stream_position_warn(const LakeRelation *relation, int64 from_id, int64 to_id);

#endif							/* LAKE_STREAM_POSITION_H */
