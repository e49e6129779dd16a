/*
 * Choosing the transactions that a revert or a rollback undoes in ordinary tables.
 *
 * 1. A transaction is undone in all tables that it has changed, or the call fails.  Half of a
 * transaction is a state that the application has never seen.
 *
 * 2. A transaction is undone once.  Each revert logs the ids of its transactions, and reverts of
 * one table wait for each other before they read those.
 *
 * 3. A revert and its targets are undone together only as part of a range, and only with all the
 * reverts that link them.  The result would otherwise depend on the order.
 *
 * 4. A range must not have a revert that has changed lake tables too, or undo such a transaction
 * a second time.  Lake tables have rules of their own for those.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_class.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "pg/datum/value_from_datum.h"
#include "pg/mirror/log/heap_log.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/undo/undo_set.h"
#include "pg/transaction/changed_tables.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "types/value.h"

/* The most that a transaction's time can differ from that of its commits to lake tables */
#define MAX_LAKE_OFFSET USECS_PER_SEC

/* The state while summaries are read */
typedef struct Selector
{
	LocalUndo  *undo;
	const LocalRange *range;	/* NULL for a selection by id */
	const char *role;			/* of the range, or NULL */
	SelectedCommits *selected;	/* of the range */
	UndoScope	scope;
	BytesMap	roles;			/* the others that the range has */
	BytesMap	details;		/* decoded TransactionDetails, by their bytes */
	BytesMap	covers;			/* the results of find_cover(), by OID */
	const TransactionDetails *checked;	/* the last that check_whole() passed */
	MemoryContext context;
} Selector;

/* The start of one table's history */
typedef struct HistoryCover
{
	Oid			source;
	TimestampTz start;
} HistoryCover;

/* ---- tables ---- */

static LocalTable *
find_table(const LocalUndo *undo, Oid relid)
{
	foreach_ptr(LocalTable, table, undo->tables)
	{
		if (table->history->relid == relid)
			return table;
	}
	return NULL;
}

/* Is a table a partition of one in the list, whose history then has its changes too? */
static bool
is_covered_by_parent(const List *sources, Oid relid)
{
	foreach_ptr(const Mirror, mirror, mirrors_containing(relid))
	{
		if (mirror->source != relid && list_member_oid(sources, mirror->source))
			return true;
	}
	return false;
}

/*
 * Excludes other reverts of a table, and the eviction of the rows that this one finds in the heap.
 * A rollback excludes the writers too, since it would keep their changes.
 */
static void
lock_table(const LocalUndo *undo, Oid relid)
{
	const Mirror *mirror = mirror_of_source(relid);

	source_history_check_privilege(relid);

	/* An earlier snapshot would miss the changes of those writers. */
	if (undo->is_rollback && IsolationUsesXactSnapshot())
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot roll back ordinary table \"%s\" at this isolation level",
					   get_rel_name(relid)),
				errhint("Use BEGIN ISOLATION LEVEL READ COMMITTED."));
	if (mirror != NULL && mirror->tiering_column != NULL)
		(void) mirror_writer_lock(mirror->target);
	else if (mirror != NULL)
		LockRelationOid(mirror->target, AccessShareLock);
	LockDatabaseObject(RelationRelationId, relid, 0, ExclusiveLock);
	if (undo->is_rollback)
		(void) mirror_source_tables(relid, ShareRowExclusiveLock);
	LockRelationOid(relid, RowExclusiveLock);
}

/* Locks and opens the tables of a call.  Returns their KeptHistories. */
static List *
open_tables(LocalUndo *undo, List *sources)
{
	HASHCTL		control = {.keysize = sizeof(int64), .entrysize = sizeof(KnownTransaction)};
	List	   *histories = NIL;

	control.hcxt = CurrentMemoryContext;
	sources = list_copy(sources);
	list_sort(sources, list_oid_cmp);
	foreach_oid(relid, sources)
	{
		LocalTable *table = palloc0(sizeof *table);

		if (is_covered_by_parent(sources, relid))
			continue;
		if (!undo->is_listing)
			lock_table(undo, relid);
		table->history = source_history_open(relid);
		table->transactions = hash_create("undone transactions", 16, &control,
										  HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
		table->filter.after = DT_NOEND;
		table->filter.until = DT_NOBEGIN;
		table->first_key = log_buffer();
		table->last_key = log_buffer();
		table->outcome = (TableOutcome) {relid, -1, -1, .source_id = -1};
		undo->tables = lappend(undo->tables, table);
		histories = lappend(histories, unconstify(KeptHistory *, table->history->kept));
	}
	return histories;
}

/* ---- summaries ---- */

static KnownTransaction *
enter_transaction(LocalTable *table, int64 xid)
{
	bool		is_known;
	KnownTransaction *known = hash_search(table->transactions, &xid, HASH_ENTER, &is_known);

	if (!is_known)
		*known = (KnownTransaction) {xid};
	return known;
}

/* Most transactions of an application have the same details, so they share them. */
static const TransactionDetails *
decode_details(Selector *self, LakeBytes bytes)
{
	TransactionDetails *details = bytes_map_find(&self->details, bytes);

	if (details == NULL)
	{
		details = palloc(sizeof *details);
		*details = transaction_details_read(bytes);
		bytes_map_add(&self->details, bytes_copy(lake_current_arena(), bytes), details);
	}
	return details;
}

/*
 * Does a range select a transaction?  Raises 22023 if it selects only its commits to lake tables,
 * or all but those, as it can because their times are in milliseconds.
 */
static bool
is_in_range(Selector *self, const LogSummary *summary)
{
	const CommitSelection *range = &self->range->selection;
	int64		lake_ms = decode_details(self, summary->details)->lake_time_ms;
	bool		has_time = summary->time > range->since && summary->time <= range->until &&
		(self->range->xid == 0 || summary->xid == self->range->xid);
	bool		has_role = self->role == NULL ||
		value_compare_bytes(summary->role, text_as_bytes(self->role)) == 0;

	if (has_role && lake_ms != 0 && self->range->lake_tables != NIL &&
		has_time != (lake_ms > timestamp_to_unix_ms(range->since) &&
					 lake_ms <= timestamp_to_unix_ms(range->until)))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("time lies within the commit of transaction %lld", (long long) summary->xid),
				errhint("Move it by a millisecond, or use lake.revert_transactions()."));
	if (has_time && !has_role && bytes_map_find(&self->roles, summary->role) == NULL)
	{
		char	   *role = log_text(summary->role);

		bytes_map_add(&self->roles, text_as_bytes(role), role);
		self->selected->roles = list_append_unique(self->selected->roles,
												   makeString(pstrdup(name_to_lake(role))));
	}
	self->selected->has_match |= has_time && has_role;
	return has_time && has_role;
}

/* Selects the transaction of a summary for the Selector arg, unless its range excludes that. */
static void
select_summary(const LogSummary *summary, void *arg)
{
	Selector   *self = arg;
	MemoryContext caller = MemoryContextSwitchTo(self->context);
	LocalTable *table = find_table(self->undo, summary->source);

	if (self->range == NULL || is_in_range(self, summary))
	{
		KnownTransaction *known = enter_transaction(table, summary->xid);

		known->time = summary->time;
		known->details = decode_details(self, summary->details);
		table->selected_count += !known->is_selected;
		known->is_selected = true;
		table->filter.after = Min(table->filter.after, summary->time - 1);
		table->filter.until = Max(table->filter.until, summary->time);
		table->has_any_key |= summary->has_version;
		if (summary->first_key.len > 0)
		{
			log_extend_bound(&table->first_key, summary->first_key, -1);
			log_extend_bound(&table->last_key, summary->last_key, 1);
		}
	}
	MemoryContextSwitchTo(caller);
}

/* ---- earlier reverts ---- */

/* Returns the KnownTransactions that a revert has undone. */
static List *
read_targets(LocalTable *table, const LogEntry *event)
{
	ByteCursor	ids = entry_cursor(event);
	List	   *targets = NIL;

	for (int64 xid = 0; cursor_left(&ids) > 0;)
		targets = lappend(targets, enter_transaction(table, xid += cursor_varint(&ids)));
	return targets;
}

/* Enforces rule 4 for a transaction that is, or has been undone by, a revert. */
static void
check_lake_part(const Selector *self, const KnownTransaction *known)
{
	if (self->range != NULL && known->details != NULL && known->details->lake_time_ms != 0)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot undo transaction %lld as part of a period", (long long) known->xid),
				errdetail("It has changed ordinary and lake tables, and is a revert or has been reverted before."),
				errhint("Choose a period without it, or use lake.revert_transactions()."));
}

/* Enforces rule 3 for a revert.  All later reverts must have been seen. */
static void
check_targets(const Selector *self, const KnownTransaction *revert, const List *targets)
{
	int64		named = revert->details != NULL ? revert->xid : revert->named_revert;

	foreach_ptr(KnownTransaction, target, named != 0 ? targets : NIL)
	{
		target->named_revert = named;
		if (target->details != NULL &&
			(self->range == NULL || target->is_selected != revert->is_selected))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("cannot undo transactions %lld and %lld together",
						   (long long) target->xid, (long long) named),
					errdetail("The later one has reverted the earlier one, or a revert of it."),
					errhint("Revert one transaction at a time."));
	}
}

/*
 * Applies a revert that is still in effect.  If it is selected itself, it is undone like any other
 * transaction, since it need not have been the exact inverse of its targets.
 */
static void
note_revert(const LocalUndo *undo, LocalTable *table, KnownTransaction *revert, const List *targets)
{
	revert->is_revert = true;
	foreach_ptr(KnownTransaction, target, targets)
	{
		target->is_reverted = true;
		if (undo->is_rollback || undo->is_listing || revert->is_selected)
			continue;
		table->selected_count -= target->is_selected;
		target->is_selected = false;
	}
}

/* Reads a table's events after a time, and passes over what has been reverted (rule 2). */
static void
finish_table(const Selector *self, LocalTable *table, TimestampTz after)
{
	const LocalUndo *undo = self->undo;
	bool		is_checked = !undo->is_rollback && !undo->is_listing;
	List	   *earlier_targets = NIL;

	source_history_begin(table->history, after);
	foreach_ptr(const LogEntry, event, table->history->reverts)
	{
		KnownTransaction *revert = enter_transaction(table, event->xid);
		List	   *targets = read_targets(table, event);

		if (is_checked)
		{
			check_lake_part(self, revert);
			check_targets(self, revert, targets);
			earlier_targets = list_concat(earlier_targets, targets);
		}
		if (!revert->is_reverted)
			note_revert(undo, table, revert, targets);
	}
	foreach_ptr(const KnownTransaction, target, earlier_targets)
	{
		if (target->is_selected)
			check_lake_part(self, target);
	}
	if (undo->is_rollback)
		table->filter = (EntryFilter) {after, DT_NOEND};
	else if (!table->has_any_key)
	{
		table->filter.first_key = buffer_bytes(&table->first_key);
		table->filter.last_key = buffer_bytes(&table->last_key);
	}
}

/* Returns the palloc'd KnownTransactions that are selected in a table. */
static List *
selected_transactions(const LocalTable *table)
{
	List	   *selected = NIL;
	HASH_SEQ_STATUS all;
	KnownTransaction *known;

	hash_seq_init(&all, table->transactions);
	while ((known = hash_seq_search(&all)) != NULL)
	{
		if (known->is_selected)
			selected = lappend(selected, known);
	}
	return selected;
}

/* list_sort comparator for KnownTransactions */
static int
compare_transactions(const ListCell *a, const ListCell *b)
{
	return log_compare_xids(lfirst(a), lfirst(b));
}

void
undo_set_record(const LocalTable *table)
{
	List	   *selected = selected_transactions(table);
	LakeBuffer	event = log_buffer();
	int64		previous = 0;

	list_sort(selected, compare_transactions);
	buffer_append_byte(&event, ENTRY_REVERT);
	foreach_ptr(const KnownTransaction, known, selected)
	{
		buffer_append_varint(&event, known->xid - previous);
		previous = known->xid;
	}
	transaction_log_event(table->history->kept, buffer_bytes(&event));
}

/* ---- whole transactions ---- */

/* Moves the start of the HistoryCover arg past an obstacle that is still in the heap. */
static void
note_obstacle(const LogEntry *entry, void *arg)
{
	HistoryCover *cover = arg;

	if (entry->source == cover->source && entry_kind(entry) == ENTRY_OBSTACLE)
		cover->start = Max(cover->start, entry->time);
}

/*
 * Returns the time after which a table's own history has all its changes, or DT_NOEND if the user
 * may read none.  A transaction names the table whose history it was in, not that one's partitions.
 */
static TimestampTz
find_cover(Selector *self, Oid relid)
{
	LakeBytes	key = {(const uint8 *) &relid, sizeof relid};
	HistoryCover *cover = bytes_map_find(&self->covers, key);
	const KeptHistory *history;

	if (cover != NULL)
		return cover->start;
	cover = palloc(sizeof *cover);
	*cover = (HistoryCover) {relid, DT_NOEND};
	bytes_map_add(&self->covers, bytes_copy(lake_current_arena(), key), cover);
	history = source_history_if_running(relid);
	if (history != NULL && source_history_may_read(relid))
	{
		cover->start = log_find_start(history).time;
		heap_log_visit(history->log, GetActiveSnapshot(), cover->start,
					   &(LogVisitor) {.entry = note_obstacle, .arg = cover});
	}
	return cover->start;
}

/*
 * Does a call undo what a transaction has done to an ordinary table?  If a selection by id has
 * found nothing in a history that has that time, the transaction has left the rows as they were.
 */
static bool
covers_table(Selector *self, Oid relid, TimestampTz time)
{
	if (self->range == NULL)
		return find_cover(self, relid) < time;
	foreach_ptr(const Mirror, mirror, mirrors_containing(relid))
	{
		if (find_table(self->undo, mirror->source) != NULL)
			return find_cover(self, relid) < time;
	}
	return false;
}

/* Raises 55000 for a transaction that has changed a table, or may have if that is InvalidOid. */
[[noreturn]] static void
throw_partial(Selector *self, const KnownTransaction *known, Oid relid)
{
	bool		has_history = OidIsValid(relid) &&
		(is_lake_foreign_table(relid) || find_cover(self, relid) < known->time);
	const char *detail = _("Its other tables are unknown, because track_counts was off.");

	if (has_history)
		detail = psprintf(_("It has also changed table \"%s\", which this call does not cover."),
						  get_rel_name(relid));
	else if (OidIsValid(relid))
		detail = psprintf(_("It has also changed table \"%s\", "
							"for which you have no history of that time."),
						  get_rel_name(relid));
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot undo only a part of transaction %lld", (long long) known->xid),
			errdetail_internal("%s", detail),
			has_history ?
			errhint("Use lake.revert_transactions(), which covers all tables.") :
			errhint("To undo it in the other tables all the same, use lake.revert_transactions() with force => true."));
}

/* Notes the lake tables of a selected transaction, and enforces rule 1. */
static void
check_whole(Selector *self, const KnownTransaction *known)
{
	const TransactionDetails *details = known->details;

	if (self->range != NULL && details == self->checked)
		return;
	if (!details->knows_tables && self->scope == SCOPE_WHOLE)
		throw_partial(self, known, InvalidOid);
	foreach_oid(relid, details->tables)
	{
		LinkedCommit commit = {relid, known->xid, details->lake_time_ms};

		/* A lake table can have been recovered under another OID. */
		if (self->range == NULL && details->lake_time_ms != 0 && !relation_exists(relid))
		{
			commit.relid = InvalidOid;
			self->undo->lake_commits = lappend_copy(self->undo->lake_commits, commit);
		}
		if (!changed_table_needs_undo(relid))
			continue;
		if (is_lake_foreign_table(relid) && self->range == NULL)
			self->undo->lake_commits = lappend_copy(self->undo->lake_commits, commit);
		else if (self->range != NULL && list_member_oid(self->range->lake_tables, relid))
			continue;
		else if (self->scope == SCOPE_WHOLE && !covers_table(self, relid, known->time))
			throw_partial(self, known, relid);
	}
	self->checked = details;
}

/* ---- selecting ---- */

/* Opens the tables, and selects transactions under a snapshot that follows the locks. */
static void
select_transactions(Selector *self, List *sources, const SummaryFilter *filter)
{
	List	   *histories = open_tables(self->undo, sources);

	self->context = CurrentMemoryContext;
	bytes_map_init(&self->roles, lake_current_arena());
	bytes_map_init(&self->details, lake_current_arena());
	bytes_map_init(&self->covers, lake_current_arena());
	if (!self->undo->is_listing)
		CommandCounterIncrement();
	PushActiveSnapshot(self->undo->is_listing ? GetActiveSnapshot() : GetTransactionSnapshot());
	log_visit_summaries(histories, filter, &(LogVisitor) {.summary = select_summary, .arg = self});
	foreach_ptr(LocalTable, table, self->undo->tables)
	{
		if (self->range != NULL || table->selected_count > 0)
			finish_table(self, table,
						 self->range != NULL ? self->range->selection.since : table->filter.after);
	}

	/* A parent does not cover the time before a table became its partition. */
	foreach_oid(relid, self->range != NULL ? sources : NIL)
	{
		if (find_table(self->undo, relid) == NULL)
			source_history_begin(source_history_open(relid), self->range->selection.since);
	}
	foreach_ptr(const LocalTable, table, self->undo->tables)
	{
		foreach_ptr(const KnownTransaction, known, selected_transactions(table))
			check_whole(self, known);
	}
	PopActiveSnapshot();
}

LocalUndo *
undo_set_of_range(const LocalRange *range, SelectedCommits *selected)
{
	LocalRange	own = *range;
	Selector	self = {palloc0(sizeof(LocalUndo)), &own, .selected = selected};
	SummaryFilter filter = {Max(range->selection.since, MIN_TIMESTAMP) - MAX_LAKE_OFFSET, DT_NOEND};

	own.selection.since = Max(range->selection.since, MIN_TIMESTAMP);
	if (range->is_rollback)
		own.selection.until = DT_NOEND;
	else
		self.undo->arguments = selection_as_arguments(&range->selection, "revert");
	if (own.selection.until < END_TIMESTAMP)
		filter.until = own.selection.until + MAX_LAKE_OFFSET;
	if (range->selection.role != NULL)
		self.role = name_from_lake(range->selection.role);
	self.undo->is_rollback = range->is_rollback;
	select_transactions(&self, range->sources, &filter);
	return self.undo;
}

/* Adds the table of a summary to the list of OIDs that arg points to, in the list's context. */
static void
note_source(const LogSummary *summary, void *arg)
{
	*(List **) arg = list_append_unique_oid(*(List **) arg, summary->source);
}

LocalUndo *
undo_set_of_ids(const int64 *xids, int count, UndoScope scope)
{
	Selector	self = {palloc0(sizeof(LocalUndo)), .scope = scope};
	SummaryFilter filter = {DT_NOBEGIN, DT_NOEND, .xid_count = count, .xids = xids};
	List	   *sources = list_make1_oid(InvalidOid);
	List	   *readable = NIL;

	self.undo->is_listing = scope == SCOPE_LISTING;
	if (count == 0)
		return self.undo;
	self.undo->arguments = count == 1 ?
		psprintf("revert => " INT64_FORMAT, xids[0]) : "revert => id";
	foreach_ptr(KeptHistory, history, kept_history_list(InvalidOid))
	{
		if (source_history_may_read(history->source) && source_history_if_running(history->source))
			readable = lappend(readable, history);
	}
	log_visit_summaries(readable, &filter, &(LogVisitor) {.summary = note_source, .arg = &sources});
	select_transactions(&self, list_delete_first(sources), &filter);
	return self.undo;
}

bool
undo_set_has_changes(const LocalUndo *undo)
{
	foreach_ptr(const LocalTable, table, undo->tables)
	{
		if (table->selected_count > 0)
			return true;
	}
	return false;
}
