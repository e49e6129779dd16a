/*
 * Finding the commits that have changed no row matching a predicate, without planning each.
 */
#ifndef LAKE_QUIET_STEPS_H
#define LAKE_QUIET_STEPS_H

#include "table/history.h"

typedef struct QuietSteps QuietSteps;

/* Can the predicate be applied to the files of a snapshot, and of others with its schema? */
typedef bool (*SnapshotTest) (const void *arg, const LakeSnapshot *snapshot);

/*
 * Prepares for the steps of a range, using the series' table and predicate, and its arena for
 * memory.  Returns NULL if no step could be found to be quiet.
 */
extern QuietSteps *quiet_steps_create(const ChangeSeries *series, LineageStep range,
									  SnapshotTest is_usable, const void *arg);

/*
 * Is a step known to have an empty plan?  Accepts NULL, and any step.  Throws the errors of
 * table_plan_step().
 */
extern bool quiet_steps_contain(QuietSteps *quiet, LineageStep step);

#endif							/* LAKE_QUIET_STEPS_H */
