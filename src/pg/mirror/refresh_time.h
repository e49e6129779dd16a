/*
 * Finding the refresh behind a version of a mirror, and telling its reader how old that is.
 */
#ifndef LAKE_REFRESH_TIME_H
#define LAKE_REFRESH_TIME_H

#include "pg/relation/relation.h"

/* See ReplicaTableHooks.report_time.  Allocates in the current memory context. */
extern void refresh_time_report(const LakeRelation *relation, const LakeSnapshot *snapshot,
								int64 time_us);

/* Have only refreshes written rows that a branch, a staged snapshot or this transaction has? */
extern bool refresh_wrote_all_rows(const LakeRelation *relation);

#endif							/* LAKE_REFRESH_TIME_H */
