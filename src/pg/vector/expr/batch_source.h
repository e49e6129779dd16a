/*
 * The interface through which vector nodes read batches of rows.
 *
 * A source produces its columns only on request, and only for the rows that
 * the caller still needs.  A column that is first used above several joins is
 * thus decoded only for the rows that survive them.
 */
#ifndef LAKE_BATCH_SOURCE_H
#define LAKE_BATCH_SOURCE_H

#include "access/attnum.h"

#include "kernel/word.h"

typedef struct BatchSource BatchSource;

/* See batch_attempt.h. */
typedef struct BatchAttempt BatchAttempt;

/* See pg/vector/node/runtime_filter.h. */
typedef struct RuntimeFilter RuntimeFilter;

/* The elements of several arrays, which can be more than VECTOR_ROWS */
typedef struct ElementList
{
	uint32		count;
	const uint32 *rows;			/* for each, the position of its array */
	WordColumn	elements;
} ElementList;

struct BatchSource
{
	/*
	 * Advances to a batch of at most limit rows, and returns their number, or
	 * 0 at the end.  limit is from 1 to VECTOR_ROWS.  Sources keep nothing in
	 * the current memory context.
	 *
	 * If may_stop is set, the caller might not read to the end.  An error
	 * must then wait until the rows before it have been returned.
	 */
	uint32		(*next) (BatchSource *source, uint32 limit, bool may_stop);

	/*
	 * Returns a zero-based column of count > 0 rows of the batch, which can
	 * be in any order and can repeat.  The result is valid until the next
	 * batch, or until the current memory context, in which it is allocated,
	 * is reset.  It is arbitrary if the attempt has been abandoned.
	 */
	WordColumn	(*fetch) (BatchSource *source, int column, const uint32 *rows, uint32 count,
						  BatchAttempt *attempt);

	/*
	 * Discards the source's own state and that of the sources below it.  The
	 * caller must apply ExecReScan() to the plan.  May be NULL.
	 */
	void		(*rewind) (BatchSource *source);

	/*
	 * Permits the source to omit rows whose column the filter rejects.
	 * Returns false if it will never do so.  Called at executor startup.  May
	 * be NULL.
	 */
	bool		(*add_filter) (BatchSource *source, int column, RuntimeFilter *filter);

	/*
	 * Like fetch, but takes apart a column of arrays without building them,
	 * and raises errors at once.  Unless member is 0, returns only that
	 * attribute of composite elements.  Returns false if it cannot.  May be
	 * NULL.
	 */
	bool		(*fetch_elements) (BatchSource *source, int column, AttrNumber member,
								   const uint32 *rows, uint32 count, ElementList *result);

	/*
	 * Like fetch, but returns a column of text or jsonb as its cast to a
	 * numeric or boolean type would, without building its values.  Returns
	 * false if it cannot, which includes any value that the cast rejects. May
	 * be NULL.
	 */
	bool		(*fetch_cast) (BatchSource *source, int column, Oid type, const uint32 *rows,
							   uint32 count, WordColumn *result);
};

/* A negative column stands for a computed one. */
static inline bool
batch_source_fetch_elements(BatchSource *source, int column, AttrNumber member,
							const uint32 *rows, uint32 count, ElementList *result)
{
	return column >= 0 && source->fetch_elements != NULL &&
		source->fetch_elements(source, column, member, rows, count, result);
}

/* Likewise. */
static inline bool
batch_source_fetch_cast(BatchSource *source, int column, Oid type, const uint32 *rows, uint32 count,
						WordColumn *result)
{
	return column >= 0 && source->fetch_cast != NULL &&
		source->fetch_cast(source, column, type, rows, count, result);
}

static inline void
batch_source_rewind(BatchSource *source)
{
	if (source->rewind != NULL)
		source->rewind(source);
}

static inline bool
batch_source_add_filter(BatchSource *source, int column, RuntimeFilter *filter)
{
	return source->add_filter != NULL && source->add_filter(source, column, filter);
}

/*
 * The memory in which a consumer processes one batch.  Batches start small, so
 * that a LIMIT reads little ahead, and stay small if their values are large.
 */
typedef struct BatchMemory
{
	MemoryContext parent;
	MemoryContext context;		/* created on first use */
	uint32		limit;			/* rows to request for this batch */
	int			delay;			/* batches until the limit may grow */
	Size		peak;			/* bytes of the largest finished batch */
} BatchMemory;

/* Initializes memory as a child of the current memory context. */
extern void batch_memory_init(BatchMemory *memory);

/*
 * Frees the previous batch, chooses the next limit and checks for interrupts.
 * Switches to the batch's memory context and returns the old one.
 */
extern MemoryContext batch_memory_begin(BatchMemory *memory);

/* Lowers the limit after an attempt on count rows has been abandoned. */
extern void batch_memory_shorten(BatchMemory *memory, uint32 count);

/*
 * Frees all memory at the end of the input, so that the members of an Append do
 * not add up. It can be used again afterwards.
 */
extern void batch_memory_release(BatchMemory *memory);

/*
 * A source of columns that are already in memory.  "load" sets the columns of
 * the next rows and returns their number, preferably at most limit, or 0.
 */
typedef struct ColumnSource ColumnSource;
typedef uint32 (*ColumnLoader) (ColumnSource *source, uint32 limit, bool may_stop);
struct ColumnSource
{
	BatchSource source;
	ColumnLoader load;
	const WordColumn *columns;
	uint32		count;			/* rows loaded */
	uint32		first;			/* of the current batch */
	uint32		end;
};

/* Initializes a ColumnSource whose rewind callback drops the loaded rows. */
extern void column_source_init(ColumnSource *source, ColumnLoader load);

/* Drops the loaded rows. */
extern void column_source_clear(BatchSource *source);

#endif							/* LAKE_BATCH_SOURCE_H */
