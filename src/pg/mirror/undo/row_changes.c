/*
 * lake.changes() for an ordinary table.
 *
 * A transaction takes the place of a commit, and its id that of a snapshot's.  As in a lake table,
 * only the net effect of a transaction on a row is shown.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "funcapi.h"
#include "runtime/array.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"

#include "pg/mirror/undo/row_changes.h"
#include "pg/mirror/undo/row_walk.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/epoch.h"
#include "pg/util/runtime_pg.h"

/* The positions of two arguments of lake.changes() */
#define ARG_IDENTIFIERS	3
#define ARG_NET			4

typedef struct CommitOrder
{
	TimestampTz time;
	int64		xid;
} CommitOrder;

typedef struct ChangeList
{
	RowWalker	walker;
	SourceHistory *history;
	ReturnSetInfo *result;
	TimestampTz until;
	bool		is_net;
	bool		shows_updates;
	MemoryContext scratch;
	LAKE_ARRAY(CommitOrder) commits;	/* of the range, oldest first */

	/* If is_net, the key's row at the end of the range, once that is reached */
	bool		has_last;
	const LakeBytes *last;
} ChangeList;

/* Stores the time of a summary where arg points. */
static void
note_time(const LogSummary *summary, void *arg)
{
	*(TimestampTz *) arg = summary->time;
}

TimestampTz
row_changes_time_of(const SourceHistory *history, int64 xid)
{
	SummaryFilter filter = {DT_NOBEGIN, DT_NOEND, .xid_count = 1, .xids = &xid};
	TimestampTz time = DT_NOBEGIN;

	log_visit_summaries(list_make1(unconstify(KeptHistory *, history->kept)), &filter,
						&(LogVisitor) {.summary = note_time, .arg = &time});
	if (time == DT_NOBEGIN)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_OBJECT),
				errmsg("history of table \"%s\" has no transaction %lld", history->name,
					   (long long) xid),
				errhint("Use lake.transactions() to list them."));
	return time;
}

/* Returns the time of one end of the range, or a default. */
static TimestampTz
end_of_range(FunctionCallInfo fcinfo, const SourceHistory *history, const char *prefix,
			 TimestampTz default_time)
{
	LakeSelector selector;

	if (!version_from_arguments(fcinfo, prefix, &selector))
		return default_time;
	if (selector.kind == LAKE_SELECT_SNAPSHOT)
		return row_changes_time_of(history, selector.snapshot_id);
	if (selector.kind != LAKE_SELECT_TIME)
		replica_reject_source(history->relid);
	return Max(selector.time_us, MIN_TIMESTAMP + USECS_1970_TO_2000) - USECS_1970_TO_2000;
}

/* Returns false for an empty list of identifier columns.  Raises 0A000 for any but the key. */
static bool
shows_updates(FunctionCallInfo fcinfo, const SourceHistory *history)
{
	List	   *key = NIL;
	List	   *named = NIL;
	Datum	   *names;
	int			count;

	if (PG_ARGISNULL(ARG_IDENTIFIERS))
		return true;
	deconstruct_array(PG_GETARG_ARRAYTYPE_P(ARG_IDENTIFIERS), TEXTOID, -1, false, TYPALIGN_INT,
					  &names, NULL, &count);
	for (int i = 0; i < count; i++)
		named = lappend(named, makeString(TextDatumGetCString(names[i])));
	for (int i = 0; i < history->kept->key_count; i++)
		key = lappend(key, makeString(NameStr(source_history_key_column(history, i)->attname)));
	if (count > 0 && (list_difference(key, named) != NIL || list_difference(named, key) != NIL))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("identifier columns of ordinary table \"%s\" must be those of its key",
					   history->name));
	return count > 0;
}

static int
compare_commits(const void *a, const void *b)
{
	int			order = log_compare_xids(&((const CommitOrder *) a)->time,
										 &((const CommitOrder *) b)->time);

	return order != 0 ? order :
		log_compare_xids(&((const CommitOrder *) a)->xid, &((const CommitOrder *) b)->xid);
}

/* Adds a transaction to the commits of the ChangeList arg. */
static void
add_commit(const LogSummary *summary, void *arg)
{
	lake_array_append(&((ChangeList *) arg)->commits, (CommitOrder) {summary->time, summary->xid});
}

/* Adds a row to the result.  commit is NULL for a net change. */
static void
return_row(ChangeList *self, const char *type, const CommitOrder *commit, const LakeBytes *cells)
{
	Datum		values[] = {
		CStringGetTextDatum(type),
		Int32GetDatum(commit == NULL ? 0 : commit - self->commits.items),
		Int64GetDatum(commit == NULL ? 0 : commit->xid),
		source_history_value(self->history, cells).value
	};
	bool		nulls[lengthof(values)] = {false, false, commit == NULL};

	tuplestore_putvalues(self->result->setResult, self->result->setDesc, values, nulls);
}

static void
return_change(ChangeList *self, const CommitOrder *commit, const LakeBytes *before,
			  const LakeBytes *after)
{
	bool		has_both = before != NULL && after != NULL;
	bool		is_update = has_both && self->shows_updates;
	MemoryContext caller;

	if (has_both && source_history_equal(self->history, before, after))
		return;
	caller = MemoryContextSwitchTo(self->scratch);
	if (before != NULL)
		return_row(self, is_update ? "update_before" : "delete", commit, before);
	if (after != NULL)
		return_row(self, is_update ? "update_after" : "insert", commit, after);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(self->scratch);
}

/* Implements RowWalker.step. */
static void
list_step(RowWalker *walker, const RowStep *step)
{
	ChangeList *self = (ChangeList *) walker;
	const CommitOrder *commit;

	if (step->time > self->until || self->has_last)
		return;
	if (self->is_net)
	{
		self->last = source_history_copy(self->history, step->after);
		self->has_last = true;
		return;
	}
	commit = bsearch(&(CommitOrder) {step->time, step->xid}, self->commits.items,
					 self->commits.count, sizeof *commit, compare_commits);
	if (commit == NULL)
		log_throw_corrupt();
	return_change(self, commit, step->before, step->after);
}

/* Implements RowWalker.end. */
static void
end_key(RowWalker *walker, const LakeBytes *cells)
{
	ChangeList *self = (ChangeList *) walker;

	if (self->has_last)
		return_change(self, NULL, cells, self->last);
	self->has_last = false;
}

void
row_changes_list(FunctionCallInfo fcinfo, Oid source)
{
	SourceHistory *history = source_history_open(source);
	ChangeList	self = {{.step = list_step, .end = end_key}, history};
	TimestampTz from = end_of_range(fcinfo, history, "from", DT_NOBEGIN);
	EntryFilter filter = {0};

	/* The changes of the current transaction have no time or order yet. */
	self.until = Min(end_of_range(fcinfo, history, "to", DT_NOEND), END_TIMESTAMP);
	if (self.until < from)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("range of changes ends before it begins"));
	self.is_net = !PG_ARGISNULL(ARG_NET) && PG_GETARG_BOOL(ARG_NET);
	self.shows_updates = shows_updates(fcinfo, history);
	self.scratch = AllocSetContextCreate(CurrentMemoryContext, "changed row",
										 ALLOCSET_DEFAULT_SIZES);
	InitMaterializedSRF(fcinfo, 0);
	self.result = (ReturnSetInfo *) fcinfo->resultinfo;
	source_history_begin(history, from);
	if (self.until < history->after)
		source_history_begin(history, self.until);
	filter.after = history->after;
	filter.until = self.until;
	lake_array_init(&self.commits, lake_current_arena());
	if (!self.is_net)
		log_visit_summaries(list_make1(unconstify(KeptHistory *, history->kept)),
							&(SummaryFilter) {filter.after, filter.until},
							&(LogVisitor) {.summary = add_commit, .arg = &self});
	qsort(self.commits.items, self.commits.count, sizeof(CommitOrder), compare_commits);
	row_walk(history, filter,
			 self.until < END_TIMESTAMP ? row_keys_collect(history, &filter, NULL, NULL) : NULL,
			 &self.walker);
}
