/*
 * Writing the base and log files of a Hudi commit.
 */
#ifndef LAKE_HUDI_GROUPS_H
#define LAKE_HUDI_GROUPS_H

#include "hudi/write/hudi_instant.h"
#include "hudi/write/hudi_route.h"

/*
 * Writes all changes of sorted routes as uncommitted files of updates->instant, and sets the
 * files of updates, in arena.  Throws the errors of task_reader_next() and hudi_instant_new_base().
 */
extern void hudi_groups_write(LakeArena *arena, HudiRoutes *routes, HudiUpdates *updates);

#endif							/* LAKE_HUDI_GROUPS_H */
