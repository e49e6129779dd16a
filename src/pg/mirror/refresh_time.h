/*
 * Telling the reader of an earlier version of a mirror how old it is.
 */
#ifndef LAKE_REFRESH_TIME_H
#define LAKE_REFRESH_TIME_H

#include "pg/relation/relation.h"

/* See ReplicaTableHooks.report_time.  Allocates in the current memory context. */
extern void refresh_time_report(const LakeRelation *relation, const LakeSnapshot *snapshot,
								int64 time_us);

#endif							/* LAKE_REFRESH_TIME_H */
