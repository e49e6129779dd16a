/*
 * A queue of the splits that a scan will read next, whose footers, delete files
 * and column chunks are prefetched from remote storage.
 *
 * The queue starts with a length of one and grows as splits are consumed, so a
 * scan that ends in its first row group requests nothing extra.  It parses
 * footers early, and can therefore throw the errors of task_reader_begin() for
 * a file that the scan has not reached yet.
 */
#ifndef LAKE_SPLIT_QUEUE_H
#define LAKE_SPLIT_QUEUE_H

#include "data/read/read_options.h"
#include "table/task.h"

/* The arguments of task_reader_begin_range(). */
typedef struct TaskRange
{
	const ScanTask *task;
	int64_t		from;
	int64_t		to;
} TaskRange;

/*
 * Creates a queue in arena, for a reader with the same options.  They are copied
 * as in task_reader_create(); options->deletes must be set.
 */
extern SplitQueue *split_queue_create(LakeArena *arena,
									  const TaskReaderOptions *options);

/*
 * Gives the queue its full length at once, until split_queue_clear() is called.  Unless
 * reads_all_rows is set, large chunks are prefetched only once others have been read.
 */
extern void split_queue_expect_all(SplitQueue *queue, bool reads_all_rows);

/* For the reader: is the scan likely to end in the first rows of the current row group? */
extern bool split_queue_starts_small(const SplitQueue *queue);

/*
 * Should another split be pushed?  The answer is yes if none is waiting, and
 * otherwise no if at least limit are.
 */
extern bool split_queue_has_room(const SplitQueue *queue, int64_t limit);

/*
 * Appends a split, whose task is borrowed.  will_read is false if the scan does
 * not expect to open the file.
 */
extern void split_queue_push(SplitQueue *queue, TaskRange range, bool will_read);

/* Also prefetches the delete files of another version of the task that was pushed last. */
extern void split_queue_add_deletes(SplitQueue *queue, const ScanTask *other);

/* Releases the previous split and get the next, or returns false if none is left. */
extern bool split_queue_pop(SplitQueue *queue, TaskRange *range);

/* Drops all splits and cancel their requests. */
extern void split_queue_clear(SplitQueue *queue);

/*
 * For the reader: report that it is about to filter and read a row group.  If it selects
 * rows by position, the queue cannot tell which of a file's row groups it will need.
 */
extern void split_queue_note_row_group(SplitQueue *queue, int row_group, bool is_selective);

/*
 * For the reader: report that it has decoded rows of a column of that row group.
 * column is an index into TaskColumns.items.
 */
extern void split_queue_note_rows(SplitQueue *queue, int column, uint32_t rows);

/*
 * Reads what a queue would request first of each data file of a small plan into the disk
 * cache, if they would be kept there.  Allocates in arena, and throws the errors of reading.
 */
extern void split_queue_warm_cache(LakeArena *arena, ObjectStore *store, const ScanPlan *plan);

#endif							/* LAKE_SPLIT_QUEUE_H */
