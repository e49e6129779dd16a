/*
 * Comparing a rewritten group with the present state of its input files.
 */
#ifndef LAKE_REWRITE_VALIDATE_H
#define LAKE_REWRITE_VALIDATE_H

#include "data/rewrite/rewrite_group.h"

/*
 * Returns true if the group's outputs can still replace its inputs.  current has
 * the present task of each input, or NULL if that file has been removed.
 *
 * Rows that have been deleted since the rewrite are deleted from the outputs,
 * if possible.  The delete files written for that are appended to added, as
 * WrittenFile pointers.  Nothing is written if the result is false.
 */
extern bool rewrite_validate(const Rewriter *rewriter, const RewrittenGroup *group,
							 const ScanTask *const *current, LakeBuffer *added);

/*
 * Returns a flag, in arena, for each delete file of task, which tells whether
 * other has the same one.  The tasks may come from different plans.
 */
extern const bool *rewrite_match_deletes(LakeArena *arena, const ScanTask *task,
										 const ScanTask *other);

#endif							/* LAKE_REWRITE_VALIDATE_H */
