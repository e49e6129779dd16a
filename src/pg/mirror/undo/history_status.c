/*
 * The columns of lake.mirrors that describe a history.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "funcapi.h"
#include "utils/hsearch.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/mirror/history_setup.h"
#include "pg/mirror/undo/log_table.h"
#include "pg/mirror/undo/source_history.h"
#include "pg/util/compat.h"

PG_FUNCTION_INFO_V1(lakefdw_history_of);

/* The time of a table's last obstacle or lost value */
typedef struct LastObstacle
{
	Oid			source;			/* hash key */
	TimestampTz time;
} LastObstacle;

/* What the calls of one query share, so that each log is read once */
typedef struct ViewState
{
	List	   *logs;			/* that have been read */
	HTAB	   *obstacles;
} ViewState;

static void
raise_obstacle(ViewState *state, Oid source, TimestampTz time)
{
	bool		is_known;
	LastObstacle *last = hash_search(state->obstacles, &source, HASH_ENTER, &is_known);

	last->time = is_known ? Max(last->time, time) : time;
}

/* Notes an entry in the heap for the ViewState arg. */
static void
note_entry(const LogEntry *entry, void *arg)
{
	if (entry_kind(entry) == ENTRY_OBSTACLE || entry_kind(entry) == ENTRY_LOSS)
		raise_obstacle(arg, entry->source, entry->time);
}

/* Returns the earliest time at which all rows of a table can be read. */
static TimestampTz
find_start(FmgrInfo *function, const KeptHistory *history)
{
	HASHCTL		control = {.keysize = sizeof(Oid), .entrysize = sizeof(LastObstacle)};
	MemoryContext caller = MemoryContextSwitchTo(control.hcxt = function->fn_mcxt);
	ViewState  *state = function->fn_extra;
	const LastObstacle *last;

	if (state == NULL)
	{
		function->fn_extra = state = palloc0(sizeof *state);
		state->obstacles = hash_create("obstacles", 16, &control,
									   HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	}
	if (!list_member_oid(state->logs, history->log))
	{
		state->logs = lappend_oid(state->logs, history->log);
		foreach_ptr(const HistoryProgress, row,
					history_progress_list(history->log, GetActiveSnapshot()))
			raise_obstacle(state, row->source, row->lost_at);
		heap_log_visit(history->log, GetActiveSnapshot(), DT_NOBEGIN,
					   &(LogVisitor) {.entry = note_entry, .arg = state});
	}
	MemoryContextSwitchTo(caller);
	last = hash_search(state->obstacles, &history->source, HASH_FIND, NULL);
	return Max(log_find_start(history).time, last != NULL ? last->time : DT_NOBEGIN);
}

/* Returns the period of a mirror's history, and its start unless it must begin again. */
Datum
lakefdw_history_of(PG_FUNCTION_ARGS)
{
	const Mirror *mirror = mirror_get(PG_GETARG_OID(0));
	bool		exists = mirror != NULL && mirror_has_target(mirror);
	const KeptHistory *history = exists ? source_history_if_running(mirror->source) : NULL;
	const Interval *period = history != NULL ? &history->period :
		exists ? history_wanted_period(mirror) : NULL;
	TimestampTz start = history != NULL ? find_start(fcinfo->flinfo, history) : 0;
	Datum		values[] = {PointerGetDatum(period), TimestampTzGetDatum(start)};
	bool		nulls[] = {period == NULL, history == NULL};
	TupleDesc	desc;

	if (get_call_result_type(fcinfo, NULL, &desc) != TYPEFUNC_COMPOSITE)
		elog(ERROR, "return type must be a row type");
	PG_RETURN_DATUM(HeapTupleGetDatum(heap_form_tuple(BlessTupleDesc(desc), values, nulls)));
}
