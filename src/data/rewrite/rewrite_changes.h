/*
 * Running a compaction, and describing it as a ChangeSet that adapts to
 * concurrent commits.
 */
#ifndef LAKE_REWRITE_CHANGES_H
#define LAKE_REWRITE_CHANGES_H

#include "data/rewrite/rewrite_group.h"
#include "table/format.h"

typedef struct RewriteJob
{
	RewriteOptions options;
	const WriteOptions *write;
	size_t		write_memory;	/* bytes for open files */
	size_t		sort_memory;	/* bytes for sorting */
	/* See Rewriter.progress; not called while the changes are committed. */
	void		(*progress) (int64_t files, int64_t bytes, int64_t rows);

	/*
	 * Optional: stores what rewrite_group() returns for each of count groups,
	 * so that several processes can take part.  Only rewrite_run() calls it,
	 * and then rewrites the groups whose results are still NULL.
	 */
	void		(*rewrite_groups) (const struct RewriteJob *job, const Rewriter *rewriter,
								   const FileGroup *groups, int count, RewrittenGroup **results);
} RewriteJob;

typedef struct RewriteResult
{
	int64_t		rewritten_data_files;
	int64_t		rewritten_data_bytes;
	int64_t		added_data_files;
	int64_t		removed_delete_files;	/* including dangling ones */
	int64_t		removed_delete_bytes;
	int64_t		added_delete_files;
	int64_t		added_delete_bytes;
} RewriteResult;

/*
 * Returns the environment for a job, whose results go to arena.  It needs
 * scratch as long as it is used.
 */
extern Rewriter rewriter_create(LakeArena *arena, LakeArena *scratch, const RewriteJob *job,
								const RewriteBase *base);

/*
 * Rewrites the groups of a plan that was made for base, and fills *result.
 * Returns the changes in arena; they remove no file if there is nothing to do.
 * They borrow the job and the table.  After an error, the caller must
 * discard the new files and release the arena.
 */
extern const ChangeSet *rewrite_run(LakeArena *arena, const RewriteJob *job,
									const RewritePlan *plan, const RewriteBase *base,
									RewriteResult *result);

#endif							/* LAKE_REWRITE_CHANGES_H */
