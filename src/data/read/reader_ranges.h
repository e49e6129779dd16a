/*
 * Decides which rows of a data file a task reader reads next.
 */
#ifndef LAKE_READER_RANGES_H
#define LAKE_READER_RANGES_H

#include "data/read/task_reader.h"

/*
 * Selects the consecutive row groups and pieces that start in the byte range [from, to) of the
 * reader's Parquet file.  May allocate in the task's arena.
 */
extern void reader_ranges_begin(TaskReader *reader, int64_t from, int64_t to);

/*
 * Makes the next rows that may match the current batch, with no column loaded.  Returns false at
 * the end of the byte range, or of an Avro file.  Throws if the file is corrupt or unreadable.
 */
extern bool reader_ranges_next(TaskReader *reader);

/* Throws LAKE_ERROR_CORRUPT if the task states another number of rows than its file has. */
extern void reader_ranges_check_count(const ScanTask *task, int64_t rows);

#endif							/* LAKE_READER_RANGES_H */
