/*
 * Planning a cherry-pick of Delta versions that have been rolled back.
 */
#ifndef LAKE_DELTA_PICK_H
#define LAKE_DELTA_PICK_H

#include "data/conflict/pick_plan.h"
#include "delta/read/delta_table.h"

/* Implements TableFormat.plan_pick.  There are no branches, so it must not be a merge. */
extern void delta_plan_pick(LakeArena *arena, const LakeTable *table, ObjectStore *store,
							const PickRequest *request, PickPlan *plan);

/*
 * Borrows the label of a constraint that head has and an earlier version lacks, or returns NULL.
 * The files of that version are known to satisfy only its own constraints.
 */
extern const char *delta_newer_constraint(const DeltaTable *head, const DeltaTable *earlier);

#endif							/* LAKE_DELTA_PICK_H */
