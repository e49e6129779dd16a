/*
 * Writing the files that replace one file group.
 */
#ifndef LAKE_REWRITE_GROUP_H
#define LAKE_REWRITE_GROUP_H

#include "base/bytes.h"
#include "base/roaring/bitmap.h"
#include "data/read/task_reader.h"
#include "data/rewrite/rewrite_plan.h"
#include "data/write/delete_writer.h"
#include "data/write/open_files.h"

/* The environment in which the groups of one table version are rewritten */
typedef struct Rewriter
{
	LakeArena  *arena;			/* holds the results */
	const RewriteOptions *options;
	TaskReaderOptions reader;	/* without columns; "deletes" must be set */
	DataWriterOptions writer;
	int64_t		sequence_number;	/* of the snapshot being read */

	/* If set, called with the input processed since the last call; may throw. */
	void		(*progress) (int64_t files, int64_t bytes, int64_t rows);

	TaskReader *shared_reader;	/* from rewrite_reader_create(), or NULL */
} Rewriter;

/* A data file as it was when its group was rewritten */
typedef struct GroupInput
{
	const ScanTask *task;
	const LakeBitmap *deleted;	/* by position deletes; NULL if none */
	const LakeBitmap *skipped;	/* also by equality deletes; NULL if none */
	uint64_t	first_row;		/* rows copied from the preceding inputs */
	uint64_t	row_count;		/* rows copied from this one */
} GroupInput;

/* A rewritten group.  It is immutable, because copies of a commit share it. */
typedef struct RewrittenGroup
{
	int			input_count;
	const GroupInput *inputs;
	int64_t		input_bytes;
	int			output_count;
	const WrittenFile *const *outputs;
	uint64_t	row_count;		/* total of the inputs */
	bool		keeps_order;	/* are the outputs the concatenated inputs? */
	int64_t		sequence_number;	/* of the outputs; -1 for the commit's */
	int			replans;		/* how often it has been rewritten before */
} RewrittenGroup;

/*
 * Creates a reader in arena that prefetches across count groups of data files, which must
 * then be rewritten in that order.  Throws the errors of data_writer_create().
 */
extern TaskReader *rewrite_reader_create(const Rewriter *rewriter, LakeArena *arena,
										 const FileGroup *groups, int count);

/*
 * Writes a group's live rows, or its position deletes, to uncommitted files.
 * The result borrows the tasks.  Throws the errors of reading and writing, after
 * which the caller must discard the new files and release the arena.
 */
extern RewrittenGroup *rewrite_group(const Rewriter *rewriter, const FileGroup *group);

/*
 * Returns the rows that position deletes and deletion vectors remove from a
 * task, as a new bitmap in arena.  Does not open the data file.
 */
extern LakeBitmap *rewrite_load_positions(const Rewriter *rewriter, LakeArena *arena,
										  const ScanTask *task);

/*
 * Writes an array of FileDeletes in the form that the table uses, and appends
 * WrittenFile pointers to files.  sequence_number is -1 for that of the commit.
 */
extern void rewrite_write_deletes(const Rewriter *rewriter, const LakeBuffer *deletes,
								  int64_t sequence_number, LakeBuffer *files);

#endif							/* LAKE_REWRITE_GROUP_H */
