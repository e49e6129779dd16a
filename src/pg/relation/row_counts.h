/*
 * Deciding when to trust the row counts in a table's metadata.
 */
#ifndef LAKE_ROW_COUNTS_H
#define LAKE_ROW_COUNTS_H

#include "nodes/pg_list.h"

#include "pg/relation/relation.h"
#include "table/task.h"

/*
 * Must a task's row count be compared with its file?  file_count is the number
 * of files that the statement would open for no other reason, or 0 if it opens
 * this one in any case.
 */
extern bool row_count_needs_check(const ScanTask *task, int64 file_count);

/*
 * Takes a list of ScanTasks whose row counts a statement uses without reading
 * their files, and compares those that need it with their footers.  Throws
 * CORRUPT if one differs, and MISSING if a file does not exist.
 */
extern void row_counts_check(const LakeRelation *relation, List *tasks);

#endif							/* LAKE_ROW_COUNTS_H */
