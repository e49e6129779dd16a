/*
 * Finding the files that each of a series of Delta commits has changed.
 */
#ifndef LAKE_DELTA_CHANGES_H
#define LAKE_DELTA_CHANGES_H

#include "table/history.h"

/* Implements HistoryOps.plan_step. */
extern const ChangePlan *delta_plan_step(LakeArena *arena, ChangeSeries *series,
										 const LakeSnapshot *before, const LakeSnapshot *after);

#endif							/* LAKE_DELTA_CHANGES_H */
