/*
 * Choosing the files that a compaction rewrites, and grouping them.
 */
#ifndef LAKE_REWRITE_PLAN_H
#define LAKE_REWRITE_PLAN_H

#include "data/rewrite/rewrite_options.h"
#include "table/task.h"

/*
 * Data files that are rewritten together, or whose position deletes are.  They
 * belong to one partition, except that data files of an earlier partition spec
 * are grouped by that spec alone.
 */
typedef struct FileGroup
{
	LakeBytes	partition;		/* a key that is stable across table versions */
	int			task_count;
	const ScanTask *const *tasks;	/* oldest first */
	int64_t		file_count;		/* data or delete files to be rewritten */
	int64_t		bytes;			/* their total size */
} FileGroup;

typedef struct RewritePlan
{
	const ScanPlan *scan;
	int			group_count;
	const FileGroup *groups;
	int64_t		file_count;		/* totals of the groups */
	int64_t		bytes;
	int64_t		dangling_count; /* delete files that apply to no task of scan */
} RewritePlan;

/*
 * Plans a rewrite of the tasks of scan, without I/O.  The caller has applied
 * options->filter.  The result is in arena and points into scan.
 */
extern const RewritePlan *rewrite_plan(LakeArena *arena, const ScanPlan *scan,
									   const WriteOptions *write,
									   const RewriteOptions *options);

/*
 * Returns a filter, in arena, that keeps just enough tasks for rewrite_plan() to tell
 * whether there is anything to rewrite.  It borrows write and options.
 */
extern TaskFilter *rewrite_probe_create(LakeArena *arena, const WriteOptions *write,
										const RewriteOptions *options);

#endif							/* LAKE_REWRITE_PLAN_H */
