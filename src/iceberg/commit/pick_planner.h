/*
 * Planning a cherry-pick or a merge in a tree of snapshots.
 */
#ifndef LAKE_PICK_PLANNER_H
#define LAKE_PICK_PLANNER_H

#include "data/conflict/pick_plan.h"

/* Implements TableFormat.plan_pick. */
extern void iceberg_plan_pick(LakeArena *arena, const LakeTable *table, ObjectStore *store,
							  const PickRequest *request, PickPlan *plan);

#endif							/* LAKE_PICK_PLANNER_H */
