/*
 * Decides which rows of a task reader's current batch are returned.
 */
#ifndef LAKE_READER_SELECT_H
#define LAKE_READER_SELECT_H

#include "data/read/reader_column.h"
#include "data/read/task_reader.h"

/*
 * Applies deletes, predicate and threshold, and returns the number of rows left.  *selection is
 * set to their indexes in the batch, which the reader owns and overwrites for the next batch.
 */
extern uint32_t reader_select_rows(TaskReader *reader, const uint32_t **selection);

/*
 * Loads a column of the current batch on first use, without range checks.  The vector is valid
 * until the next batch.
 */
extern const LakeVector *reader_select_load_column(TaskReader *reader, ReaderColumn *column);

/*
 * The same by field id, as the callback of a predicate evaluator; arg is the TaskReader.  Throws
 * if a value does not fit its type, unless the row is already known to be deleted.
 */
extern const LakeVector *reader_select_load_field(void *arg, int32_t field_id);

#endif							/* LAKE_READER_SELECT_H */
