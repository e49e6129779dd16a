/*
 * Abandoning the evaluation of a batch, and repeating it with fewer rows.
 */
#include "postgres.h"

#include "access/xact.h"

#include "pg/util/try.h"
#include "pg/vector/expr/batch_attempt.h"

#define MAX_ATTEMPT_BYTES ((Size) 8 << 20)

BatchAttempt
batch_attempt_begin(bool is_single_row, bool may_stop)
{
	return (BatchAttempt) {is_single_row ? SIZE_MAX : MAX_ATTEMPT_BYTES, may_stop &&
						   !is_single_row};
}

void
batch_attempt_charge(BatchAttempt *attempt, Size bytes)
{
	if (bytes > attempt->bytes_left)
		attempt->is_abandoned = true;
	else
		attempt->bytes_left -= bytes;
}

void
batch_attempt_charge_copy(BatchAttempt *attempt, const WordType *type, const WordColumn *column,
						  uint32 count)
{
	Size		bytes = 0;

	if (attempt->is_abandoned)
		return;
	/* Permanent words are not pointers, except to small constants. */
	if (type->size == NULL || column->generation == GENERATION_PERMANENT)
		return;
	for (uint32 i = 0; i < count; i++)
		bytes += word_is_null(column, i) ? 0 : type->size(type, column->values[i]);
	batch_attempt_charge(attempt, bytes);
}

void
batch_attempt_call(BatchAttempt *attempt, void (*function) (void *arg), void *arg)
{
	if (attempt->is_abandoned)
		return;

	/*
	 * Not all servers allow subtransactions in parallel mode.  COMMIT runs
	 * the queries of holdable cursors and deferred triggers.
	 */
	if (attempt->defers_errors && attempt->holds_only_memory)
		attempt->is_abandoned = !lake_try_data(function, arg);
	else if (attempt->defers_errors)
		attempt->is_abandoned = IsInParallelMode() || lake_try_in_commit(function, arg) != NULL;
	else
		function(arg);
}

/* ---- reading slices ---- */

uint32
batch_reader_begin(BatchReader *reader, BatchSource *source, bool may_stop)
{
	if (reader->done == reader->total)
	{
		reader->total = source->next(source, reader->memory->limit, may_stop);
		reader->done = 0;
	}
	reader->rows = word_all_rows() + reader->done;
	reader->count = Min(reader->total - reader->done, reader->memory->limit);
	reader->attempt = batch_attempt_begin(reader->count == 1, may_stop);
	return reader->count;
}

bool
batch_reader_end(BatchReader *reader)
{
	if (reader->attempt.is_abandoned)
	{
		batch_memory_shorten(reader->memory, reader->count);
		return false;
	}
	reader->done += reader->count;
	return true;
}

WordColumn *
batch_reader_columns(BatchReader *reader, BatchSource *source, bool may_stop, int column_count,
					 const WordType *const *types)
{
	BatchAttempt *attempt = &reader->attempt;
	WordColumn *columns;

	do
	{
		MemoryContext caller = batch_memory_begin(reader->memory);
		uint32		count = batch_reader_begin(reader, source, may_stop);

		columns = count == 0 ? NULL : palloc(sizeof *columns * column_count);
		for (int i = 0; i < column_count && count > 0 && !attempt->is_abandoned; i++)
		{
			columns[i] = source->fetch(source, i, reader->rows, count, attempt);
			if (types != NULL)
				batch_attempt_charge_copy(attempt, types[i], &columns[i], count);
		}
		MemoryContextSwitchTo(caller);
	} while (!batch_reader_end(reader));
	return columns;
}
