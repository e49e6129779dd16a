/*
 * Aggregates over the frames of a window.
 */
#ifndef LAKE_FRAME_AGGREGATE_H
#define LAKE_FRAME_AGGREGATE_H

#include "pg/vector/expr/expr_node.h"
#include "pg/vector/window/window_rows.h"

typedef struct FrameAggregate FrameAggregate;

/* Returns a palloc'd aggregate for a list of WindowCallItems and its arguments. */
extern FrameAggregate *frame_aggregate_create(ExprScope *scope, const List *call, const List *args);

/* Begins to read other rows, and keeps its state in the current memory context. */
extern void frame_aggregate_start(FrameAggregate *aggregate, const WindowRows *rows);

/*
 * Returns the results for the rows' current batch, in the current memory context.  It must
 * be called for each batch.  Arguments are evaluated ahead of the frames.  If defers_errors
 * is set, they raise an error only when their row enters one.
 */
extern WordColumn frame_aggregate_compute(FrameAggregate *aggregate, bool defers_errors);

#endif							/* LAKE_FRAME_AGGREGATE_H */
