/*
 * Selecting the commits that lake.revert_snapshot() undoes.
 */
#ifndef LAKE_COMMIT_RANGE_H
#define LAKE_COMMIT_RANGE_H

#include "fmgr.h"

#include "pg/relation/relation.h"

/*
 * Sets the ids of the oldest and the newest commit that the arguments select.  Returns false if
 * they are times between which no commit has changed rows.  Raises 22004 or 22023 for missing or
 * contradictory arguments, 42704 for an unknown version, and 55000 if the table has been replaced.
 */
extern bool commit_range_from_arguments(FunctionCallInfo fcinfo, const LakeRelation *relation,
										int64 *first_id, int64 *last_id);

#endif							/* LAKE_COMMIT_RANGE_H */
