/*
 * Evaluating several rows at once only where that cannot be noticed.
 *
 * A row executor holds the values of one row, and raises an error only when it reaches
 * the row that causes it.  A batch could run out of memory on large values, or fail on a
 * row that a LIMIT would never have fetched.  A consumer therefore fetches columns and
 * evaluates expressions within an attempt, which it owns and passes down.
 *
 * Invariants:
 *
 * 1. An attempt on several rows is abandoned if their values are too large, or if one of
 * them fails and might never be needed.
 *
 * 2. The consumer makes no change that it cannot undo until the attempt has succeeded.
 * Otherwise it discards all results, and tries again with fewer rows.
 *
 * 3. An attempt that was begun for a single row is never abandoned, so the retries end.
 */
#ifndef LAKE_BATCH_ATTEMPT_H
#define LAKE_BATCH_ATTEMPT_H

#include "pg/vector/expr/batch_source.h"

struct BatchAttempt
{
	Size		bytes_left;		/* for values that words point to */
	bool		defers_errors;	/* should an error abandon the attempt? */
	bool		holds_only_memory;	/* can data exceptions simply be caught? */

	/*
	 * Once this is set, columns have arbitrary words, which may point to
	 * freed memory.  Nothing that is expensive or can fail may be computed
	 * from them.
	 */
	bool		is_abandoned;
};

/*
 * Returns a new attempt, which must end before its consumer advances a source.
 * may_stop is as for BatchSource.next.
 */
extern BatchAttempt batch_attempt_begin(bool is_single_row, bool may_stop);

/* Accounts for a value, and abandons the attempt if there is no room for it. */
extern void batch_attempt_charge(BatchAttempt *attempt, Size bytes);

/*
 * Accounts for copying count rows of a column.  Rows can share one large value,
 * so a column that has been cheap to compute can be expensive to store.
 */
extern void batch_attempt_charge_copy(BatchAttempt *attempt, const WordType *type,
									  const WordColumn *column, uint32 count);

/*
 * Calls function(arg), which may fail or run a query, unless the attempt has been
 * abandoned.  If errors are deferred, it runs in a subtransaction, so it must leave
 * no resources held, and its state may be invalid afterwards.
 */
extern void batch_attempt_call(BatchAttempt *attempt, void (*function) (void *arg), void *arg);

/*
 * Reads a source in slices on which attempts succeed:
 *
 *		do
 *		{
 *			batch_memory_begin(reader->memory);
 *			count = batch_reader_begin(reader, source, may_stop);
 *			... fetch reader->rows in reader->attempt, without side effects ...
 *		} while (!batch_reader_end(reader));
 */
typedef struct BatchReader
{
	BatchMemory *memory;		/* set by the caller; has the slice's limit */
	const uint32 *rows;			/* the source's row for each row of the slice */
	uint32		count;			/* of the slice */
	uint32		done;			/* rows of the source's batch before the slice */
	uint32		total;
	BatchAttempt attempt;		/* on the slice */
} BatchReader;

/* Begins an attempt on the next slice, and returns its length, or 0 at the end. */
extern uint32 batch_reader_begin(BatchReader *reader, BatchSource *source, bool may_stop);

/* Returns false if the attempt was abandoned.  Its rows will then be read again. */
extern bool batch_reader_end(BatchReader *reader);

/*
 * Reads the first column_count columns of the next slice into the reader's memory,
 * and sets reader->count.  Returns NULL at the end.  If the caller will copy the
 * values, it must pass their types, and otherwise NULL.
 */
extern WordColumn *batch_reader_columns(BatchReader *reader, BatchSource *source, bool may_stop,
										int column_count, const WordType *const *types);

/* Forgets the rest of the source's batch, for a rescan. */
static inline void
batch_reader_rewind(BatchReader *reader)
{
	reader->done = reader->total = 0;
}

#endif							/* LAKE_BATCH_ATTEMPT_H */
