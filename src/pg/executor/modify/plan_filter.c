/*
 * Discarding rows between an executor node and its parent.
 *
 * The FDW API has no callback between ModifyTable's subplan and BEFORE ROW
 * triggers, so the subplan's ExecProcNode function is wrapped instead.  A
 * PlanState has no room for private data, hence the list.
 */
#include "postgres.h"

#include "executor/executor.h"
#include "executor/instrument.h"
#include "lib/ilist.h"

#include "pg/executor/modify/plan_filter.h"

typedef struct PlanFilter
{
	dlist_node	link;
	const PlanState *node;
	ExecProcNodeMtd next_row;	/* the node's original function */
	void		(*start) (void *arg);	/* NULL once it has been called */
	PlanFilterFunction skip;	/* NULL if replacement is set */
	TupleTableSlot *(*replacement) (void *arg);
	void	   *arg;
	MemoryContextCallback callback;
} PlanFilter;

/* All installed filters, newest first */
static dlist_head filters = DLIST_STATIC_INIT(filters);

/* Returns the node's filter, or NULL if it has none. */
static PlanFilter *
find_filter(const PlanState *node)
{
	dlist_iter	iter;

	dlist_foreach(iter, &filters)
	{
		PlanFilter *filter = dlist_container(PlanFilter, link, iter.cur);

		if (filter->node == node)
			return filter;
	}
	return NULL;
}

/* Replacement for the node's ExecProcNode function. */
static TupleTableSlot *
next_filtered_row(PlanState *node)
{
	PlanFilter *filter = find_filter(node);

	if (filter->replacement != NULL)
		return filter->replacement(filter->arg);
	if (filter->start != NULL)
		filter->start(filter->arg);
	filter->start = NULL;
	for (;;)
	{
		TupleTableSlot *slot = filter->next_row(node);

		if (TupIsNull(slot) || filter->skip == NULL || !filter->skip(slot, filter->arg))
			return slot;
		/* EXPLAIN expects MERGE to change no more rows than it has received. */
		if (node->instrument != NULL)
			InstrUpdateTupleCount(node->instrument, 1);
	}
}

/* Memory context callback that unlinks a filter when its query ends. */
static void
remove_filter(void *arg)
{
	dlist_delete(&((PlanFilter *) arg)->link);
}

void
plan_filter_install(PlanState *node, void (*start) (void *arg), PlanFilterFunction skip, void *arg)
{
	MemoryContext context = node->state->es_query_cxt;
	PlanFilter *filter;

	if (find_filter(node) != NULL)
		return;
	filter = MemoryContextAllocZero(context, sizeof *filter);
	filter->node = node;
	filter->next_row = node->ExecProcNodeReal;
	filter->start = start;
	filter->skip = skip;
	filter->arg = arg;
	filter->callback.func = remove_filter;
	filter->callback.arg = filter;
	MemoryContextRegisterResetCallback(context, &filter->callback);
	dlist_push_head(&filters, &filter->link);
	ExecSetExecProcNode(node, next_filtered_row);
}

ExecProcNodeMtd
plan_filter_replace(PlanState *node, TupleTableSlot *(*replacement) (void *arg), void *arg)
{
	PlanFilter *filter;

	plan_filter_install(node, NULL, NULL, arg);
	filter = find_filter(node);
	filter->replacement = replacement;
	node->resultopsset = true;
	node->resultopsfixed = false;
	return filter->next_row;
}
