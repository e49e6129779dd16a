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

/* The initial allowance for responses that may not be needed */
#define GRACE_US 30000

typedef struct Rehearsal
{
	List	   *tasks;			/* those that have not succeeded yet */
	void		(*function) (void *task);
	IoCounters *counters;
	void	   *needed;			/* the first task, or NULL if all are needed */
} Rehearsal;

typedef struct LookaheadScope
{
	MemoryContext parent;
	MemoryContext context;		/* has the responses; NULL before a rehearsal */
	IoCounters	counters;		/* a request can outlive the caller's */
} LookaheadScope;

static LookaheadScope *scope;
static bool is_rehearsing;

static void
rehearse_tasks(Rehearsal *rehearsal)
{
	MemoryContext scratch = AllocSetContextCreate(CurrentMemoryContext, "lake rehearsal",
												  ALLOCSET_DEFAULT_SIZES);
	int			rounds = 0;
	int64_t		grace_us = GRACE_US;
	bool		is_waiting = false;
	ListCell   *cell;

	do
	{
		foreach(cell, rehearsal->tasks)
		{
			MemoryContext caller = MemoryContextSwitchTo(scratch);
			void	   *task = lfirst(cell);
			bool		succeeded = lake_try(rehearsal->function, task) == NULL;

			MemoryContextSwitchTo(caller);
			MemoryContextReset(scratch);
			if (succeeded)
				rehearsal->tasks = foreach_delete_current(rehearsal->tasks, cell);
			if (task != rehearsal->needed)
				continue;
			is_waiting = !succeeded && http_lookahead_require();
			if (!is_waiting && rounds == 0)
				break;
		}
		if (rehearsal->needed != NULL)
			http_lookahead_wait_required(&grace_us);
		else
			is_waiting = http_lookahead_wait();
	} while (is_waiting && ++rounds < MAX_ROUNDS);
	MemoryContextDelete(scratch);
}

bool
lookahead_is_rehearsing(void)
{
	return is_rehearsing;
}

static void
run_rehearsal(void *arg)
{
	Rehearsal  *rehearsal = arg;

	Assert(scope != NULL && !is_rehearsing);
	if (scope->context == NULL)
	{
		MemoryContext context = AllocSetContextCreate(scope->parent, "lake lookahead",
													  ALLOCSET_DEFAULT_SIZES);

		http_lookahead_begin(lake_arena_of(context), &scope->counters);
		scope->context = context;
	}
	scope->counters = (IoCounters) {0};
	is_rehearsing = true;
	http_lookahead_rehearse();
	PG_TRY();
	{
		rehearse_tasks(rehearsal);
	}
	PG_FINALLY();
	{
		is_rehearsing = false;
		http_lookahead_perform();
		io_counters_add(rehearsal->counters, &scope->counters);
	}
	PG_END_TRY();
}

static void
end_scope(LookaheadScope *outer)
{
	MemoryContext context = scope->context;

	scope = outer;
	if (context != NULL)
	{
		http_lookahead_end();
		MemoryContextDelete(context);
	}
}

void
lookahead_rehearse(List *tasks, void (*rehearse) (void *task), int max_wait_ms,
				   IoCounters *counters)
{
	if (rehearse != NULL && list_length(tasks) > 1 && !is_rehearsing)
		(void) lake_try_briefly(run_rehearsal, &(Rehearsal) {list_copy(tasks), rehearse, counters},
								max_wait_ms);
}

List *
lookahead_rehearse_first(List *tasks, void (*rehearse) (void *task), IoCounters *counters)
{
	Rehearsal	rehearsal = {list_copy(tasks), rehearse, counters, linitial(tasks)};

	/* A single task may have late requests from an earlier rehearsal. */
	if (list_length(tasks) > 1 || scope->context != NULL)
		run_rehearsal(&rehearsal);
	return list_delete_ptr(rehearsal.tasks, rehearsal.needed);
}

void
lookahead_scope(void (*perform) (void *arg), void *arg)
{
	LookaheadScope *outer = scope;
	LookaheadScope inner = {.parent = CurrentMemoryContext};

	scope = &inner;
	PG_TRY();
	{
		perform(arg);
	}
	PG_CATCH();
	{
		end_scope(outer);
		PG_RE_THROW();
	}
	PG_END_TRY();
	end_scope(outer);
}

/* One batch of lookahead_run() */
typedef struct LookaheadRun
{
	Rehearsal	rehearsal;
	void		(*perform) (void *task);
	int			max_wait_ms;
} LookaheadRun;

static void
run_tasks(void *arg)
{
	const LookaheadRun *run = arg;
	ListCell   *cell;

	lookahead_rehearse(run->rehearsal.tasks, run->rehearsal.function, run->max_wait_ms,
					   run->rehearsal.counters);
	if (run->perform == NULL)
		return;
	foreach(cell, run->rehearsal.tasks)
		run->perform(lfirst(cell));
}

void
lookahead_run(List *tasks, void (*rehearse) (void *task), void (*perform) (void *task),
			  int max_wait_ms, IoCounters *counters)
{
	LookaheadRun run = {{NIL, rehearse, counters}, perform, max_wait_ms};
	ListCell   *cell;

	foreach(cell, tasks)
	{
		run.rehearsal.tasks = lappend(run.rehearsal.tasks, lfirst(cell));
		if (list_length(run.rehearsal.tasks) < LOOKAHEAD_TABLES && lnext(tasks, cell) != NULL)
			continue;
		lookahead_scope(run_tasks, &run);
		run.rehearsal.tasks = NIL;
	}
}
