/*
 * Reading a Hudi file slice that has log files.
 */
#ifndef LAKE_HUDI_MERGE_H
#define LAKE_HUDI_MERGE_H

#include "hudi/hudi_keys.h"
#include "hudi/hudi_slice.h"

/*
 * Returns the merger for a slice's task, in arena.  *slice is copied.  The path of its
 * first file and the task's name mapping are borrowed.  Throws UNSUPPORTED, naming the
 * payload class or strategy, for a custom merge rule.
 */
extern const struct TaskMerger *hudi_merger_create(LakeArena *arena, const HudiSlice *slice,
												   const char *path, const NameMapping *mapping);

/*
 * Visits all committed records of the slice's logs, whether current or not.  Uses arena for
 * temporary memory, and throws the errors of task_reader_begin().
 */
extern void hudi_merger_read_logs(LakeArena *arena, ObjectStore *store,
								  const struct TaskMerger *merger, HudiRecordVisitor visit,
								  void *arg);

#endif							/* LAKE_HUDI_MERGE_H */
