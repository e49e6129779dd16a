/*
 * Prefetching for a loop that calls table_plan_changes() for many commits.
 *
 * Add the steps in order, then call step_window_advance() before planning each one as
 * usual.  Every function accepts a NULL window and then does nothing.
 */
#ifndef LAKE_STEP_WINDOW_H
#define LAKE_STEP_WINDOW_H

#include "table/format.h"
#include "table/history.h"

typedef struct StepWindow StepWindow;

/*
 * Creates a window in a child of arena, or returns NULL if the table is local or its format
 * cannot prefetch.  With reads_files, the footers and deletes of the changed files that may
 * match predicate (normalized, or NULL) are fetched too.  The arguments are borrowed.
 */
extern StepWindow *step_window_create(LakeArena *arena, const LakeTable *table, ObjectStore *store,
									  bool reads_files, const Predicate *predicate);

/* Appends a step. */
extern void step_window_add(StepWindow *window, LineageStep step);

/*
 * Moves on to the step that leads to a snapshot, if it is among the next ones.  Can throw the
 * errors of planning any of the later steps.
 */
extern void step_window_advance(StepWindow *window, int64_t after_id);

/* Cancels the remaining requests and frees the window. */
extern void step_window_destroy(StepWindow *window);

#endif							/* LAKE_STEP_WINDOW_H */
