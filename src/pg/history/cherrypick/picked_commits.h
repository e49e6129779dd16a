/*
 * What the single commits of a cherry-pick or merge show, and their net changes do not.
 *
 * The commits are given as count runs, oldest first, whose versions must be retained.  Memory is
 * left in the current context.
 */
#ifndef LAKE_PICKED_COMMITS_H
#define LAKE_PICKED_COMMITS_H

#include "pg/history/merge/repeated_items.h"

/* Classifies the commits that other engines have made, which have no conditions. */
extern UnknownReads picked_commits_unknown_reads(const LakeRelation *relation,
												 const LineageStep *runs, size_t count);

/* Has one of the commits both removed and added keys?  The table of the change must have a key. */
extern bool picked_commits_may_change_keys(const RowChange *change, const LineageStep *runs,
										   size_t count);

#endif							/* LAKE_PICKED_COMMITS_H */
