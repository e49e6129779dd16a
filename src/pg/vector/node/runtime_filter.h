/*
 * Run-time filters, by which a hash join tells the scans on its probe side which
 * keys can match.
 *
 * A join builds its table before it reads the probe side, so the filter is
 * complete whenever a scan looks at it.  A rescan may change it.
 */
#ifndef LAKE_RUNTIME_FILTER_H
#define LAKE_RUNTIME_FILTER_H

#include "nodes/primnodes.h"

#include "kernel/key_filter.h"
#include "kernel/key_table.h"
#include "pg/vector/expr/expr_node.h"
#include "pg/vector/expr/vector_type.h"

struct RuntimeFilter
{
	const VectorType *type;		/* of the build key */
	const WordType *word_type;	/* the same, as an array of one element */
	int			key;			/* the column of the join's table */
	bool		reads_arrays;	/* does that have arrays of keys? */
	uint64		element_count;	/* of those, added so far */
	uint32		max_listed;		/* the most keys in "values" */
	uint64		version;		/* incremented for each build */
	MemoryContext context;		/* for the following */
	Word		min;			/* of integer keys; above max if there is none */
	Word		max;
	KeyTable   *values;			/* the distinct keys; NULL if there are many */
	KeyFilter  *bits;			/* NULL if it would not be selective */
};

/*
 * Returns a palloc'd filter for a key of a join.  Returns NULL if comparing the
 * type calls its operator, which must not see rows that a policy hides.
 */
extern RuntimeFilter *runtime_filter_create(const VectorType *type, int key);

/*
 * Lets the filter list as many keys as costs little beside a scan of this many rows.  The keys
 * of an UPDATE or DELETE are often in a few files, but not in a narrow range.
 */
extern void runtime_filter_list_more(RuntimeFilter *filter, double rows);

/*
 * Lets the filter list as many keys as are worth probing for in the Bloom filters of files.  Those
 * err for one key in a thousand, so a longer list would exclude few files.
 */
extern void runtime_filter_list_for_lookup(RuntimeFilter *filter);

/* Empties the filter for a new build. */
extern void runtime_filter_reset(RuntimeFilter *filter);

/* Adds count rows of the columns of the join's table. */
extern void runtime_filter_add(RuntimeFilter *filter, const WordColumn *columns, uint32 count);

/*
 * Creates an empty bitmap or Bloom filter for key_count keys, which the caller must
 * then add.  has_range tells that all of them have been added once before.
 */
extern void runtime_filter_allocate(RuntimeFilter *filter, uint64 key_count, bool has_range);

/*
 * Creates the bitmap or Bloom filter from records, which has all the rows added
 * so far.  If more will follow, total_rows estimates all of them, and otherwise it is 0.
 */
extern void runtime_filter_summarize(RuntimeFilter *filter, const RecordArray *records,
									 double total_rows);

/* Returns palloc'd quals on a column that all matching rows satisfy. */
extern List *runtime_filter_quals(const RuntimeFilter *filter, Expr *column);

/* Returns a palloc'd qual on a source's column that rejects every row that a scan might omit. */
extern VectorExpr *runtime_filter_as_qual(RuntimeFilter *filter, int column);

/* Returns a number that changes whenever one of a list of filters does. */
extern uint64 runtime_filter_versions(const List *filters);

#endif							/* LAKE_RUNTIME_FILTER_H */
