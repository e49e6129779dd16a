/*
 * The state of a task reader, which is private to the files that implement it.
 */
#ifndef LAKE_READER_STATE_H
#define LAKE_READER_STATE_H

#include "compute/predicate_eval.h"
#include "data/read/deletes.h"
#include "data/read/page_order.h"
#include "data/read/reader_column.h"
#include "data/read/row_group_filter.h"
#include "data/read/task_columns.h"
#include "data/read/task_list.h"
#include "data/read/task_reader.h"
#include "parquet/read/parquet_reader.h"

/* A row of a row group */
typedef struct RowAddress
{
	int			row_group;
	int64_t		row;
} RowAddress;

struct TaskReader
{
	LakeArena  *arena;
	TaskReaderOptions options;
	TaskReaderCounters counters;
	DeleteCache *cache;
	PredicateEvaluator *evaluator;	/* NULL: no predicate */
	RowGroupFilter *filter;		/* NULL: no predicate */
	RowGroupFilter *hidden_filter;	/* for HiddenKeys.range, or NULL */
	LakeVector *hidden_parts;	/* the columns of options.hidden */
	TaskColumns columns;
	TaskList   *declared;		/* created on first use */

	/* State for the current task. */
	LakeArena  *task_arena;
	const ScanTask *task;		/* NULL: none */
	bool		has_more;		/* more byte ranges of the file may follow */
	RowAddress	from;			/* the rows of the current byte range */
	RowAddress	to;
	FileSchema *schema;
	ParquetReader *parquet;		/* NULL: no stored column is needed */
	uint64_t	pages_before;	/* pages skipped in previous tasks */
	TaskDeletes deletes;
	const LakeBitmap *more_deletes; /* from task_reader_delete(), or NULL */
	const LakeBitmap *wanted;	/* from task_reader_select(), or NULL */
	LakeArena  *parts_arena;	/* NULL unless the task has a merger */
	TaskParts  *parts;
	/* State for reading a row buffer; rows is NULL when reading a file. */
	RowBuffer  *rows;
	uint64_t	rows_from;
	uint64_t	rows_next;		/* first row of the next batch */
	uint64_t	rows_to;
	PredicateEvaluator *rows_filter;	/* from task_reader_filter_rows() */

	/* State for the current row group. */
	int			next_row_group;
	int			end_row_group;
	const TopNBest *next_best;	/* with a threshold, the remaining row groups */
	int			row_group;
	int64_t		group_first;	/* position of its first row */
	LakeArena  *order_arena;	/* for page_order; NULL without a threshold */
	PageOrder  *page_order;		/* NULL if it is read in one pass */
	int			range_count;	/* row ranges left after the current one */
	const ParquetRows *ranges;
	int64_t		next_row;		/* relative to the row group */
	int64_t		range_end;
	bool		group_is_read;	/* already counted in row_groups_read */
	bool		may_hide;		/* can a row have a hidden key? */

	/* State for the current batch. */
	int64_t		batch_start;	/* relative to the row group */
	uint32_t	batch_rows;
	LakeBatch	batch;			/* as last returned */
	bool		has_mask;		/* is mask valid for this batch? */
	bool		is_sparse;		/* did the last batch keep hardly any rows? */

	/* Arrays of BATCH_MAX_ROWS, which are initialized only as far as needed */
	uint32_t   *identity;		/* 0, 1, 2 and so on, below identity_rows */
	uint32_t	identity_rows;
	uint32_t   *selection;
	uint8_t    *mask;			/* 1 = deleted */
};

/* Returns the column that a top-N scan compares with its threshold. */
static inline ReaderColumn *
reader_sort_key(TaskReader *reader)
{
	return &reader->columns.items[reader->options.top_n.column];
}

/* Might a row of the current task be deleted or excluded by the caller? */
static inline bool
reader_has_deleted_rows(const TaskReader *reader)
{
	return reader->deletes.positions != NULL || reader->deletes.key_count > 0 ||
		reader->more_deletes != NULL || reader->wanted != NULL;
}

/* Returns the position in the task of the current batch's first row. */
static inline int64_t
reader_batch_position(const TaskReader *reader)
{
	return (reader->schema == NULL ? 0 : reader->schema->first_position) +
		reader->group_first + reader->batch_start;
}

#endif							/* LAKE_READER_STATE_H */
