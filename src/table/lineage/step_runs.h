/*
 * Planning the changes of many consecutive commits at once.
 */
#ifndef LAKE_STEP_RUNS_H
#define LAKE_STEP_RUNS_H

#include "table/history.h"

typedef struct StepRuns StepRuns;

/* Can the predicate be applied to the files of a snapshot, and of others with its schema? */
typedef bool (*SnapshotTest) (const void *arg, const LakeSnapshot *snapshot);

/*
 * Prepares for the steps of a range, using the series' table and predicate, and its arena for
 * memory.  Returns NULL if planning them together would not pay.
 */
extern StepRuns *step_runs_create(const ChangeSeries *series, LineageStep range,
								  SnapshotTest is_usable, const void *arg);

/*
 * Returns the files of table_plan_step(), perhaps in another order, or NULL if the step must be
 * planned by itself.  The result is in arena, and valid until a later step is passed to
 * step_runs_advance().  Accepts NULL for runs, and any step.  Throws the errors of
 * table_plan_step().
 */
extern const ChangePlan *step_runs_plan(LakeArena *arena, StepRuns *runs, LineageStep step);

/* Frees what is kept only for the steps before this one.  Accepts the same arguments. */
extern void step_runs_advance(StepRuns *runs, LineageStep step);

#endif							/* LAKE_STEP_RUNS_H */
