/*
 * Opening several remote tables with overlapping requests.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "io/http/http_lookahead.h"
#include "pg/relation/lookahead.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* Each round repeats the work of the earlier ones, so a long chain is not followed. */
#define MAX_ROUNDS 10

typedef struct Rehearsal
{
	List	   *tasks;			/* those that have not succeeded yet */
	void		(*function) (void *task);
} Rehearsal;

static void
rehearse_tasks(void *arg)
{
	Rehearsal  *rehearsal = arg;
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake rehearsal",
												  ALLOCSET_DEFAULT_SIZES);
	int			rounds = 0;
	ListCell   *cell;

	do
	{
		foreach(cell, rehearsal->tasks)
		{
			MemoryContext caller = MemoryContextSwitchTo(scratch);
			bool		succeeded = lake_try(rehearsal->function, lfirst(cell)) == NULL;

			MemoryContextSwitchTo(caller);
			MemoryContextReset(scratch);
			if (succeeded)
				rehearsal->tasks = foreach_delete_current(rehearsal->tasks, cell);
		}
	} while (http_lookahead_wait() && ++rounds < MAX_ROUNDS);
}

void
lookahead_run(List *tasks, void (*rehearse) (void *task), void (*perform) (void *task),
			  int max_wait_ms, IoCounters *counters)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake lookahead",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	Rehearsal	rehearsal = {list_copy(tasks), rehearse};

	PG_TRY();
	{
		ListCell   *cell;

		http_lookahead_begin(lake_arena_of(context), counters);
		if (rehearse != NULL && list_length(tasks) > 1)
			(void) lake_try_briefly(rehearse_tasks, &rehearsal, max_wait_ms);
		MemoryContextSwitchTo(caller);
		http_lookahead_perform();
		foreach(cell, tasks)
			perform(lfirst(cell));
	}
	PG_FINALLY();
	{
		http_lookahead_end();
	}
	PG_END_TRY();
	MemoryContextDelete(context);
}
