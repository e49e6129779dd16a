/*
 * The tasks that a reader has declared.  See task_reader_declare().
 */
#ifndef LAKE_TASK_LIST_H
#define LAKE_TASK_LIST_H

#include "data/read/split_queue.h"

typedef struct TaskList TaskList;

/* Creates an empty list in arena.  For options, see split_queue_create(). */
extern TaskList *task_list_create(LakeArena *arena, const TaskReaderOptions *options);

/* Appends a task.  If reading has begun, the earlier ones are dropped first. */
extern void task_list_add(TaskList *list, const ScanTask *task, const ScanTask *other);

/* Returns the task after the current one, or NULL. */
extern const ScanTask *task_list_peek(const TaskList *list);

/*
 * Moves on to a task, and prefetches those after it.  Returns the queue to report progress
 * to, or NULL for local files.  Throws INTERNAL if the task is not among those left.
 */
extern SplitQueue *task_list_advance(TaskList *list, const ScanTask *task);

/* Drops all tasks and cancels their requests. */
extern void task_list_clear(TaskList *list);

#endif							/* LAKE_TASK_LIST_H */
