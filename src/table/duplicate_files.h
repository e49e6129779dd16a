/*
 * Detection of data files that have more than one live manifest entry, which
 * happens when a writer repeats an append.
 *
 * Scans return such a file's rows once per entry, as other engines do.  The
 * rows cannot be updated or deleted, because a row is identified by its file
 * and position, which do not distinguish the copies.
 */
#ifndef LAKE_DUPLICATE_FILES_H
#define LAKE_DUPLICATE_FILES_H

#include "table/task.h"

/*
 * Returns one flag per task of the plan, allocated in arena, that is set if
 * another task reads the same file.
 */
extern const bool *duplicate_files_find(LakeArena *arena, const ScanPlan *plan);

/* Throws UNSUPPORTED for an attempt to change rows of such a file. */
[[noreturn]] extern void duplicate_file_throw(const char *path);

#endif							/* LAKE_DUPLICATE_FILES_H */
