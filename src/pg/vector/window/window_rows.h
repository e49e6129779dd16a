/*
 * The sorted rows of a window node, and their partitions, peer groups and frames.
 *
 * A position is the number of a row in the node's whole input.  Ends are exclusive.
 */
#ifndef LAKE_WINDOW_ROWS_H
#define LAKE_WINDOW_ROWS_H

#include "kernel/block_store.h"
#include "kernel/sort/column_buffer.h"
#include "pg/vector/plan/window_plan.h"
#include "pg/vector/sort/order_key.h"

/* What begins at a row.  A partition also begins a peer group. */
typedef enum Boundary
{
	BOUNDARY_NONE,
	BOUNDARY_PEERS,
	BOUNDARY_PARTITION
} Boundary;

/* The surroundings of a row.  An end that no function needs can be too early. */
typedef struct RowPlace
{
	int64		partition_start;
	int64		partition_end;
	int64		peers_start;
	int64		peers_end;
	int64		peers_number;	/* in the partition, from 1 */
	int64		frame_start;
	int64		frame_end;
} RowPlace;

/* The part that is fixed at executor startup */
typedef struct WindowSpec
{
	VectorNode *node;
	BatchSource *input;
	int			width;
	const WordType **types;		/* with one more, for the Boundary */
	OrderKey   *keys;			/* those of the partition, then of the order */
	int			key_count;
	int			partition_key_count;
	FrameEdge	start;
	FrameEdge	end;
	int64		start_offset;
	int64		end_offset;
	FunctionCallInfo in_range[2];	/* for each FRAME_EDGE_RANGE: start, end */

	/* What the functions need around the current row, apart from the frame */
	int64		rows_before;
	int64		rows_after;
	Boundary	next_boundary;
} WindowSpec;

typedef struct WindowRows
{
	const WindowSpec *spec;
	BlockStore *store;

	/* Reading the input */
	BatchReader reader;
	int64		total;			/* rows read */
	bool		is_complete;
	ColumnBuffer previous;		/* the last row read */
	int64		latest[BOUNDARY_PARTITION + 1]; /* the position of each kind */

	/* Searching for the next boundary of each kind */
	BlockCursor searchers[BOUNDARY_PARTITION + 1];
	BlockCursor range_cursors[2];	/* at the start and the end of the frame */

	/* The batch, which lies within the cursor's block */
	BlockCursor cursor;
	int64		first;
	uint32		count;
	RowPlace	places[VECTOR_ROWS];
} WindowRows;

/* Returns palloc'd state for reading the input from its start.  spec is borrowed. */
extern WindowRows *window_rows_create(const WindowSpec *spec);

/* Advances to the next batch, like BatchSource.next, and frees the rows that none will need. */
extern uint32 window_rows_next(WindowRows *rows, uint32 limit, bool may_stop);

/* A source of input columns, on which only "fetch" can be called */
typedef struct StoredRows
{
	BatchSource source;
	const WindowRows *rows;
	BlockCursor *cursor;

	/*
	 * The position of each row.  If this is NULL, the rows are those of the
	 * cursor's block from position "first" on.
	 */
	const int64 *positions;
	int64		first;
} StoredRows;

/* Returns such a source.  The arguments are borrowed. */
extern StoredRows window_rows_source(const WindowRows *rows, BlockCursor *cursor,
									 const int64 *positions, int64 first);

#endif							/* LAKE_WINDOW_ROWS_H */
