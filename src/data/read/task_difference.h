/*
 * Finds the rows of a data file that are live under one set of deletes and
 * removed by another.
 */
#ifndef LAKE_TASK_DIFFERENCE_H
#define LAKE_TASK_DIFFERENCE_H

#include "data/read/read_options.h"
#include "data/read/task_reader.h"
#include "table/task.h"

/* Compares the deletes that two table versions apply to one data file. */
typedef struct TaskDifference TaskDifference;

/*
 * Creates the comparison state in arena. options is used as in
 * task_reader_create(), except that columns, predicate and deletes are
 * ignored.
 */
extern TaskDifference *task_difference_create(LakeArena *arena,
											  const TaskReaderOptions *options);

/*
 * Restricts reader to the rows that are live in task but deleted in other, a
 * task for the same data file. reader must have begun task and not read from
 * it yet. It borrows a bitmap that is valid until the next call. Throws the
 * errors of task_reader_begin().
 */
extern void task_difference_apply(TaskDifference *difference,
								  TaskReader *reader, const ScanTask *task,
								  const ScanTask *other);

#endif							/* LAKE_TASK_DIFFERENCE_H */
