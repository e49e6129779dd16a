/*
 * Reading several small sets of a data file's rows in one pass.
 */
#ifndef LAKE_EXCERPT_H
#define LAKE_EXCERPT_H

#include "base/roaring/bitmap.h"
#include "table/task.h"

/* Some rows of one data file.  Each column is loaded when a reader first needs it. */
typedef struct FileExcerpt FileExcerpt;

/*
 * Creates an empty excerpt in arena.  If its values would make arena larger than limit bytes,
 * readers use the file instead.  The types of all columns that are read must outlive it.
 */
extern FileExcerpt *excerpt_create(LakeArena *arena, size_t limit);

/* Adds a copy of a set of row positions.  All sets must be added before one is read. */
extern void excerpt_add(FileExcerpt *excerpt, const LakeBitmap *rows);

/*
 * Returns a task, in arena, that replaces "task" for a reader that selects one of the added sets,
 * or a part of it, with task_reader_select().  task must have no deletes and no merger.  It and
 * rows are borrowed.
 */
extern const ScanTask *excerpt_task(LakeArena *arena, FileExcerpt *excerpt, const ScanTask *task,
									const LakeBitmap *rows);

#endif							/* LAKE_EXCERPT_H */
