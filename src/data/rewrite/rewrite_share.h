/*
 * Passing the file groups of a compaction, and their results, between processes of one server.
 */
#ifndef LAKE_REWRITE_SHARE_H
#define LAKE_REWRITE_SHARE_H

#include "data/rewrite/rewrite_group.h"

/*
 * Returns a plan, in arena, in which no group is much larger than the share of one of count
 * processes.  Groups are divided only where that leaves files of about the target size.
 */
extern const RewritePlan *rewrite_plan_divide(LakeArena *arena, const RewritePlan *plan,
											  const RewriteOptions *options, int count);

/* Appends the paths of count groups to out. */
extern void rewrite_groups_pack(LakeBuffer *out, const FileGroup *groups, int count);

/* Reverses that, in arena.  The groups point to the tasks of a plan of the same snapshot. */
extern FileGroup *rewrite_groups_unpack(LakeArena *arena, ByteCursor *in, const ScanPlan *live,
										int count);

/* Appends a rewritten group of data files to out. */
extern void rewrite_result_pack(LakeBuffer *out, const RewrittenGroup *result);

/*
 * Reverses that for our copy of the group, and adds the new files to the
 * store's uncommitted ones.
 */
extern RewrittenGroup *rewrite_result_adopt(const Rewriter *rewriter, ByteCursor *in,
											const FileGroup *group);

#endif							/* LAKE_REWRITE_SHARE_H */
