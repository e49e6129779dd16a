/*
 * Reads scan tasks as batches of rows. The reader projects a data file onto
 * the requested columns, applies deletes and the predicate, and decodes
 * columns on demand.
 *
 * A column is looked up in the file by field ID, using the name mapping if
 * the file has no IDs. A missing column takes its identity partition value,
 * its initial default or NULL, in that order. The metadata columns (_file,
 * _pos, _spec_id, _row_id, _last_updated_sequence_number) are requested by
 * their reserved IDs. A primitive member of a struct can be requested as a
 * column too; it is NULL where the struct is. Iceberg spec, "Column Projection".
 */
#ifndef LAKE_TASK_READER_H
#define LAKE_TASK_READER_H

#include "base/roaring/bitmap.h"
#include "data/column/variant_path.h"
#include "data/read/read_options.h"
#include "table/task.h"
#include "types/batch.h"
#include "types/row_buffer.h"
#include "types/vector.h"

typedef struct TaskReaderCounters
{
	uint64_t	files_skipped;	/* by a threshold; counted by the caller */
	uint64_t	row_groups_total;
	uint64_t	row_groups_read;	/* at least one column was loaded */
	uint64_t	row_groups_skipped;
	uint64_t	row_groups_skipped_by_bloom;	/* subset of the above */
	uint64_t	pages_skipped;	/* in the columns that were read */
	uint64_t	rows_deleted;	/* removed by deletes */
	uint64_t	rows_filtered;	/* removed by the predicate */
	uint64_t	rows_runtime_filtered;	/* by a join; counted by the caller */
	uint64_t	rows_scanned;	/* in all batches, selected or not */
	uint64_t	values_decoded; /* rows of the columns that batches loaded */
} TaskReaderCounters;

typedef struct TaskReader TaskReader;

/* Some rows of a task: an open file, a block within a file, or rows in memory. */
typedef struct TaskPart
{
	struct FileSchema *schema;
	const LakeBitmap *deleted;	/* row numbers within the part, or NULL */

	/* If there is no schema; see task_reader_begin_rows(). */
	RowBuffer  *rows;
	int64_t		first_position;
} TaskPart;

/* An implementation embeds this as the first member of its iterator. */
typedef struct TaskParts
{
	/* Fills the zeroed *part, allocating in arena; false at the end. */
	bool		(*next) (struct TaskParts *parts, LakeArena *arena, TaskPart *part);

	/* Set by task_reader_select(); "deleted" need be right only for these. */
	const LakeBitmap *wanted;
} TaskParts;

/*
 * A table format that merges several files by key gives their task a merger, which
 * reduces them to parts with deleted positions.  The reader reads the parts in turn,
 * all in the byte range that starts at 0.  The functions allocate in arena.
 */
typedef struct TaskMerger
{
	/* The columns in options include those that only the predicate tests. */
	TaskParts  *(*open) (const ScanTask *task, LakeArena *arena, const TaskReaderOptions *options);

	/* Returns the number of row positions, including the deleted ones. */
	int64_t		(*count_rows) (const struct TaskMerger *merger, LakeArena *arena,
							   ObjectStore *store);

	/*
	 * The first of the files.  The task's own path is only an identifier,
	 * which changes whenever the rows or their positions do.
	 */
	const char *path;
} TaskMerger;

/* Returns the path of a task's file, or of its first one, for display. */
static inline const char *
task_file_path(const ScanTask *task)
{
	return task->merger != NULL ? task->merger->path : task->path;
}

/*
 * Creates a reader in arena. The options struct is copied, but the objects it
 * points to must outlive the reader.
 */
extern TaskReader *task_reader_create(LakeArena *arena,
									  const TaskReaderOptions *options);

/*
 * Ends any previous task, opens the task's data file and loads its deletes. task
 * is borrowed. Throws MISSING if a file does not exist, UNSUPPORTED for ORC
 * files, and CORRUPT if a file is damaged or incompatible with the
 * columns. A loop over files must use task_reader_advance() instead.
 */
extern void task_reader_begin(TaskReader *reader, const ScanTask *task);

/*
 * Appends a task to those that will be read, so that their requests can overlap.
 * other is the version that task_difference_apply() will get, or NULL. The first
 * call after task_reader_advance() starts a new list, and the tasks are borrowed
 * until they are read or replaced in that way. options.queue must be NULL.
 */
extern void task_reader_declare(TaskReader *reader, const ScanTask *task, const ScanTask *other);

/*
 * Like task_reader_begin(), for a declared task. Skips any that precede it, and
 * prefetches the later ones, whose errors reading can therefore throw early.
 */
extern void task_reader_advance(TaskReader *reader, const ScanTask *task);

/* Returns the next declared task, or NULL. */
extern const ScanTask *task_reader_peek(const TaskReader *reader);

/*
 * Like task_reader_begin(), but read and count only the row groups whose
 * first page starts in the byte range [from, to). Disjoint ranges that cover
 * the file return each row once, so workers can split a file without reading
 * its footer. All rows of an Avro file belong to the range that starts at 0.
 * A large row group of a local file is divided into pieces, which are assumed
 * to start at equal distances.
 *
 * The last range should end at INT64_MAX, because the file size in the
 * manifest may be wrong. After any other range, the file stays open for
 * further ranges of this task.
 */
extern void task_reader_begin_range(TaskReader *reader, const ScanTask *task,
									int64_t from, int64_t to);

/* Closes the current task's file and frees its buffers, if it stayed open for further ranges. */
extern void task_reader_end(TaskReader *reader);

/*
 * Ends any previous task and starts reading rows [from, to) of a row buffer.
 * Columns are matched by field ID, and positions are row numbers. The buffer
 * is borrowed, and its first "to" rows must not change during the read.
 */
extern void task_reader_begin_rows(TaskReader *reader, RowBuffer *rows,
								   uint64_t from, uint64_t to);

/*
 * Restricts the rows begun by task_reader_begin_rows() to those that match a
 * normalized predicate, which is borrowed and may be NULL. It may test only
 * options.columns. The rows come from a reader, so options.hidden does not apply.
 */
extern void task_reader_filter_rows(TaskReader *reader,
									const Predicate *predicate);

/*
 * Restricts the current task to the given row positions. Call this before
 * reading the first batch. The bitmap is borrowed.
 */
extern void task_reader_select(TaskReader *reader,
							   const LakeBitmap *positions);

/*
 * Excludes the given row positions in addition to the current task's deletes.
 * Call this before reading the first batch. The bitmap is borrowed and
 * replaces any passed earlier.
 */
extern void task_reader_delete(TaskReader *reader,
							   const LakeBitmap *positions);

/*
 * Returns the positions that position deletes and deletion vectors remove from
 * the current file, or NULL if there are none. The bitmap is valid until the
 * task ends.
 */
extern const LakeBitmap *task_reader_positions(const TaskReader *reader);

/*
 * Throws CORRUPT if the task that was begun last declares a number of rows other
 * than its file's.  An Avro file is checked as it is read.
 */
extern void task_reader_check_count(const TaskReader *reader);

/*
 * Fetches the next batch in which at least one row survives the deletes and the
 * predicate. Returns false at the end of the task or range. The reader owns
 * the selection, which is valid until the next call.
 */
extern bool task_reader_next(TaskReader *reader, LakeBatch *batch);

/* Reads the remaining rows of the task, and returns their positions in arena. */
extern LakeBitmap *task_reader_drain(LakeArena *arena, TaskReader *reader);

/*
 * Returns a column (an index into options.columns) of the current batch,
 * decoding it on first use. The vector has the layout defined in batch.h and
 * is valid until the next batch or task. Unselected rows are undefined.
 * Throws OUT_OF_RANGE or DATETIME if a selected value does not fit the
 * field's type.
 */
extern const LakeVector *task_reader_column(TaskReader *reader, int column);

/*
 * Like task_reader_column(), but only the count rows in selection are defined
 * and checked for values that do not fit.
 */
extern const LakeVector *task_reader_column_rows(TaskReader *reader, int column,
												 const uint32_t *selection,
												 uint32_t count);

/*
 * Describes the current batch of a variant column in *part, which is valid until the next batch.
 * Only the count rows in selection are defined.  A field that has a VariantPath must be read this
 * way, and not with task_reader_column_rows().  Throws like path_reader_get().
 */
extern void task_reader_variant_part(TaskReader *reader, int column, const uint32_t *selection,
									 uint32_t count, VariantPart *part);

/* Might a column be NULL in the current batch?  This does not decode it. */
extern bool task_reader_may_be_null(TaskReader *reader, int column);

/* Like task_reader_column(), but returns NULL if a value of the batch may not fit. */
extern const LakeVector *task_reader_try_column(TaskReader *reader, int column);

/* Is a column null throughout the current task, because its file lacks the field? */
extern bool task_reader_lacks_column(const TaskReader *reader, int column);

/* Returns the counters accumulated over all tasks. The reader owns them. */
extern const TaskReaderCounters *task_reader_counters(const TaskReader *reader);

#endif							/* LAKE_TASK_READER_H */
