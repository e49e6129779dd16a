/*
 * Removing old rows from the source of a tiered mirror, and from its lake table.
 *
 * A row that left the source before the lake had its last version would be lost.
 *
 * 1. One snapshot shows that a row is neither queued nor stale.  That very version of the row is
 * then deleted.  If another transaction has changed or locked it, it stays.
 *
 * 2. Rows are deleted without the executor, so no trigger, rule or policy takes part.
 *
 * 3. Without a key, a batch removes all rows below the new boundary or none (boundary.c).
 *
 * 4. DROP ignores snapshots, so it waits until none would read the partition's rows.
 *
 * 5. Locks precede the snapshot, which would not show that a partition attached later is stale.
 *
 * 6. The rows of a transparent table only move.  An earlier transaction has raised the boundary
 * above them, and no running statement needs them (tier_lock.c).  Their deletion is not published,
 * and a snapshot that still sees one gets 40001 instead of taking it for deleted.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/ddl/table/ddl_definition.h"
#include "pg/mirror/cold/repack.h"
#include "pg/mirror/cold/tier_lock.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/log/transaction_log.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/summarize.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/mirror/tiering/empty_partition.h"
#include "pg/mirror/tiering/eviction.h"
#include "pg/mirror/tiering/subscription.h"
#include "pg/mirror/tiering/tiering_limits.h"
#include "pg/testing/injection_point.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/identity.h"
#include "pg/util/relation_locks.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"
#include "table/history.h"

/* The rows of one transaction.  Without a key, choosing them can take a scan of the source. */
#define BATCH_ROWS			10000
#define KEYLESS_BATCH_ROWS	100000

/* A smaller partition of a transparent table is evicted by rows, without an exclusive lock. */
#define MIN_PAGES_TO_EMPTY	128

/* The application's queries wait behind our request for an exclusive lock. */
#define LOCK_TIMEOUT		"100ms"

/* The worker pauses after a search for this multiple of its time, within these limits. */
#define PAUSE_FACTOR		100
#define MIN_PAUSE			(10 * USECS_PER_SEC)
#define MAX_PAUSE			USECS_PER_HOUR

/* The state of one eviction_step() */
typedef struct Eviction
{
	const Mirror *mirror;
	MirrorState state;
	Boundary	boundary;
	QueryScope	scope;
	bool		has_progress;	/* has a row or partition left the source? */
	Timestamp	expiry;			/* keep_lake deletes the rows below this */

	/* The rows that are about to be deleted */
	int			count;
	Oid			tables[BATCH_ROWS];
	ItemPointerData tids[BATCH_ROWS];
	Timestamp	values[BATCH_ROWS];
} Eviction;

/* Returns the value below which rows are older than an interval, or DT_NOBEGIN. */
static Timestamp
cutoff_of(const Eviction *self, const Interval *age)
{
	return boundary_cutoff(self->mirror, &self->boundary,
						   GetCurrentTransactionStartTimestamp(), age);
}

/* Takes a snapshot, which the caller must pop, and reads the state under it. */
static void
read_state(Eviction *self)
{
	/* The snapshot must be newer than our locks (invariant 5). */
	Assert(!IsolationUsesXactSnapshot());
	PushCopiedSnapshot(GetTransactionSnapshot());
	self->state = mirror_state_read(self->mirror->target, GetActiveSnapshot());
	self->boundary = boundary_of(self->mirror, &self->state);
}

/*
 * Returns a query for the source's rows below a limit that are not queued.  Unless they are stale,
 * the lake has their last version.  columns is the select list, on the alias s.
 */
static char *
copied_rows_sql(Eviction *self, const char *columns, Timestamp limit)
{
	const Mirror *mirror = self->mirror;
	const char *column = quote_identifier(self->boundary.column);
	const char *all = mirror_column_list_sql(mirror_columns(mirror->queue));
	const char *below = boundary_sql(&self->boundary, "<", limit);
	List	   *names = list_concat(list_make2(makeString("tableoid"), makeString("ctid")),
									mirror_columns(mirror->queue));
	StringInfo	row = makeStringInfo();
	const char *source_rows = mirror_rows_sql(&self->scope, mirror->source, names);
	const char *queue = mirror_table_sql(&self->scope, mirror->queue);
	const char *is_same_row;
	ListCell   *cell;

	for_each_from(cell, names, 2)
		appendStringInfo(row, "%ss.%s",
						 row->len > 0 ? ", " : "", quote_identifier(strVal(lfirst(cell))));

	/*
	 * Without a key, the caller has refreshed the mirror.  Only rows that the
	 * lake cannot hold are still queued, and that depends only on their
	 * values.  IS TRUE keeps the join from hashing the text of every row.
	 */
	if (mirror->has_key)
		is_same_row = mirror_same_key_sql(&self->scope, mirror);
	else
		is_same_row = psprintf("(ROW(%s)::text = ROW(q.*)::text) IS TRUE", row->data);
	return psprintf("SELECT %s FROM (%s WHERE %s) s WHERE NOT EXISTS (SELECT FROM"
					" (SELECT %s FROM %s q WHERE %s) q WHERE s.%s = q.%s AND %s)",
					columns, source_rows, below, all, queue, below, column, column, is_same_row);
}

/* Limits waits for locks.  The caller must end the returned GUC nest level. */
static int
begin_brief_waits(void)
{
	int			nest_level = NewGUCNestLevel();

	setting_override("lock_timeout", LOCK_TIMEOUT);
	return nest_level;
}

/*
 * Locks a table and its partitions, so that none can be attached at any level, or truncated.  This
 * does not block writers.
 *
 * The refresh has a weaker lock already.  If it queued for this one, a migration that upgrades its
 * own lock meanwhile would fail in a deadlock at once.
 */
static void
lock_partition_tree(Oid relid)
{
	if (get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE)
		LockRelationOid(relid, AccessShareLock);
	else if (!lock_relation_within(relid, ShareUpdateExclusiveLock, LockTimeout))
		ereport(ERROR,
				errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				errmsg("could not obtain lock on relation \"%s\"", get_rel_name(relid)));
	foreach_oid(child, find_inheritance_children(relid, NoLock))
		lock_partition_tree(child);
}

/*
 * Does the lake table still have the rows of the last refresh?  If not, requests a refresh, because
 * the worker does not notice by itself that another writer has changed an idle mirror.
 */
static bool
lake_is_intact(const Eviction *self)
{
	if (refresh_is_in_lake(self->mirror, &self->state))
		return true;
	mirror_state_mark_stale(self->mirror->target, MIRROR_NO_ROWS, false);
	return false;
}

/* ---- rows ---- */

/*
 * Opens a table in order to delete rows, and blocks its writers if its primary key is deferrable.
 * Such a key admits an uncommitted duplicate, which would pass its check once the original is gone,
 * and then replace it in the lake.
 */
static Relation
open_leaf(const Eviction *self, Oid relid)
{
	int			nest_level = begin_brief_waits();
	Relation	rel = table_open(relid, RowExclusiveLock);
	Oid			constraint;

	if (self->mirror->has_key && get_primary_key_attnos(relid, false, &constraint) == NULL &&
		get_primary_key_attnos(relid, true, &constraint) != NULL)
		LockRelationOid(relid, ShareLock);
	AtEOXact_GUC(true, nest_level);
	if (self->mirror->is_transparent)
		repack_check_eviction(rel);
	return rel;
}

/*
 * Deletes the collected rows from the source, and raises the boundary in self->state above each.  A
 * row that another transaction has changed or locked is skipped (invariant 1).  Without a key, such
 * a row raises 55P03, which rolls the batch back (invariant 3).
 */
static void
delete_collected_rows(Eviction *self)
{
	Relation	rel = NULL;

	/* Invariant 1 */
	Assert(self->state.stale == NIL);
	injection_point("mirror-evict");
	if (self->mirror->is_transparent)
	{
		int			nest_level = begin_brief_waits();

		tier_lock_eviction(self->mirror->target);
		AtEOXact_GUC(true, nest_level);
	}
	for (int i = 0; i < self->count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		if (rel == NULL)
			rel = open_leaf(self, self->tables[i]);
		if (self->mirror->is_transparent ? try_move_row_out(rel, &self->tids[i]) :
			compat_try_delete(rel, &self->tids[i], GetActiveSnapshot(), false))
		{
			self->has_progress = true;
			self->state.tiering.boundary = Max(self->state.tiering.boundary,
											   boundary_above(&self->boundary, self->values[i]));
		}
		else if (!self->mirror->has_key)
			ereport(ERROR,
					errcode(ERRCODE_LOCK_NOT_AVAILABLE),
					errmsg("could not obtain lock on row in relation \"%s\"",
						   RelationGetRelationName(rel)));
		if (i + 1 == self->count || self->tables[i + 1] != self->tables[i])
		{
			table_close(rel, NoLock);
			rel = NULL;
		}
	}
	self->count = 0;
}

/*
 * RowCallback: saves the tableoid, ctid and time of a row in the Eviction arg.  Rows are collected
 * before they are deleted, so that they are not locked during a long scan.
 */
static void
collect_row(TupleTableSlot *row, void *arg)
{
	Eviction   *self = arg;

	if (self->count == BATCH_ROWS)
	{
		/* With a key, evict_rows() has yet to check the lake table. */
		Assert(!self->mirror->has_key);
		delete_collected_rows(self);
	}
	slot_getallattrs(row);
	self->tables[self->count] = DatumGetObjectId(row->tts_values[0]);
	self->tids[self->count] = *(ItemPointer) DatumGetPointer(row->tts_values[1]);
	self->values[self->count++] = boundary_from_datum(&self->boundary, row->tts_values[2]);
}

/*
 * Chooses a batch of the oldest rows below a limit for a mirror without a key, and refreshes the
 * mirror if the lake may lack any.  Returns the end of the batch, or DT_NOBEGIN if it is empty.
 */
static Timestamp
prepare_keyless_batch(Eviction *self, Timestamp limit)
{
	const Mirror *mirror = self->mirror;
	const char *column = quote_identifier(self->boundary.column);
	TimeSpan	batch = {DT_NOBEGIN, DT_NOBEGIN};
	Timestamp	last;

	if (!boundary_query_value(mirror, &self->boundary, &self->scope,
							  psprintf("SELECT max(%1$s) FROM (SELECT %1$s FROM %2$s s"
									   " WHERE %3$s ORDER BY 1 LIMIT %4$d) s",
									   column, mirror_table_sql(&self->scope, mirror->source),
									   boundary_sql(&self->boundary, "<", limit),
									   KEYLESS_BATCH_ROWS), &last))
		return DT_NOBEGIN;
	batch.to = boundary_above(&self->boundary, last);
	if (self->state.stale != NIL || !refresh_is_in_lake(mirror, &self->state) ||
		mirror_queue_has_span(mirror, &self->boundary, batch, GetActiveSnapshot()))
	{
		(void) refresh_embedded(mirror, GetActiveSnapshot(), batch);
		UpdateActiveSnapshotCommandId();
		self->state = mirror_state_read(mirror->target, GetActiveSnapshot());
	}
	return batch.to;
}

/*
 * Deletes a batch of the source's rows below a limit, and stores the new boundary.  Deletes nothing
 * while any rows are stale.
 */
static void
evict_rows(Eviction *self, Timestamp limit)
{
	const Mirror *mirror = self->mirror;
	const char *sql;
	Query	   *query;

	if (!mirror->has_key)
		limit = prepare_keyless_batch(self, limit);
	if (limit == DT_NOBEGIN || self->state.stale != NIL)
		return;
	sql = copied_rows_sql(self, psprintf("s.tableoid, s.ctid, s.%s",
										 quote_identifier(self->boundary.column)), limit);
	if (mirror->has_key)
		sql = psprintf("%s LIMIT %d", sql, BATCH_ROWS);
	query = internal_select(&self->scope, sql, list_make3_oid(OIDOID, TIDOID, self->boundary.type));
	if (mirror_run_query(mirror, query, collect_row, self) == 0)
		return;
	if (mirror->has_key && !lake_is_intact(self))
		return;
	delete_collected_rows(self);
	self->state.tiering.refresh = self->state.refresh;

	/* The boundary never falls here (invariant 1 of boundary.c). */
	Assert(self->state.tiering.boundary >= mirror_latest_boundary(mirror).value);
	if (self->has_progress)
		mirror_state_set_tiering(mirror->target, &self->state.tiering);
}

/*
 * Raises the boundary of a transparent table to a limit, if it has rows in between (invariant 6).
 * Every reader can find the boundary, so it must not be the time of a row, which may be hidden.
 */
static void
raise_boundary(Eviction *self, Timestamp limit)
{
	const Mirror *mirror = self->mirror;
	TimeSpan	span = {self->boundary.value, limit};
	const char *sql;

	if (span.from >= span.to || self->state.stale != NIL)
		return;
	sql = psprintf("%s WHERE %s AND %s LIMIT 1", mirror_rows_sql(&self->scope, mirror->source, NIL),
				   boundary_sql(&self->boundary, ">=", span.from),
				   boundary_sql(&self->boundary, "<", span.to));
	if (mirror_run_query(mirror, internal_select(&self->scope, sql, NIL), NULL, NULL) == 0 ||
		!lake_is_intact(self))
		return;
	summarize_span(mirror, &self->boundary, span);
	self->state.tiering.boundary = limit;
	mirror_state_set_tiering(mirror->target, &self->state.tiering);
	self->has_progress = true;
}

/* ---- partitions ---- */

/*
 * Might a query on the mirror, under any snapshot, still take rows from a partition?  It would if
 * it saw stale rows, or a queued one in the partition's span (invariant 4).
 */
static bool
is_still_read(const Eviction *self, const RangePartition *partition)
{
	return mirror_state_was_stale(self->mirror->target) ||
		mirror_queue_has_span(self->mirror, &self->boundary, partition->span, NULL);
}

/*
 * Makes a partition's rows cold and drops it, or empties it in a transparent table.  Does nothing
 * if a snapshot may still read it, or the lake table has changed.
 */
static void
drop_partition(Eviction *self, const RangePartition *partition)
{
	ObjectAddress address = {RelationRelationId, partition->relid};
	int			nest_level;

	if (is_still_read(self, partition) || !lake_is_intact(self))
		return;
	injection_point("mirror-drop");
	nest_level = begin_brief_waits();
	LockRelationOid(self->mirror->source, AccessExclusiveLock);
	(void) mirror_source_tables(partition->relid, AccessExclusiveLock);
	if (!is_still_read(self, partition))
	{
		(void) cold_partition_leave(self->mirror->target, partition->relid, DEPARTURE_EVICT);
		if (self->mirror->is_transparent)
			partition_empty(partition->relid);
		else
			performDeletion(&address, DROP_RESTRICT, 0);
		self->has_progress = true;
	}
	AtEOXact_GUC(true, nest_level);
}

/*
 * Returns the limit for evicting single rows: the start of the first partition that will be dropped
 * whole, or the cutoff if that is lower.
 *
 * An unbounded partition that is not yet due is not waited for, since it may hold most of the
 * table.  One that is due is waited for only with awaits_drops, which is false while stale rows
 * prevent the drop.
 */
static Timestamp
row_limit(const List *partitions, Timestamp cutoff, bool awaits_drops)
{
	ListCell   *cell;

	foreach(cell, partitions)
	{
		TimeSpan	span = ((const RangePartition *) lfirst(cell))->span;
		bool		is_due = span.to <= cutoff;
		bool		is_bounded = span.from != DT_NOBEGIN && span.to != DT_NOEND;

		if (is_due ? awaits_drops : is_bounded)
			return Min(span.from, cutoff);
	}
	return cutoff;
}

/*
 * Returns a limit of eviction, raised for the rows that must leave whatever keep_local says.
 *
 * Other engines see a late row without a key only once it has been evicted; see boundary.c.  On a
 * subscriber it must stay nevertheless, or it would miss the publisher's changes.
 *
 * An old row of a transparent table must not escape keep_lake by being recalled.  That also applies
 * on a subscriber, since the row is about to be deleted and needs no further changes.
 */
static Timestamp
with_late_rows(const Mirror *mirror, Timestamp limit)
{
	bool		expires_recalled_rows = mirror->is_transparent && mirror->keep_lake != NULL;
	TimestampTz now = GetCurrentTransactionStartTimestamp();
	Boundary	boundary;

	if ((mirror->has_key && !expires_recalled_rows) || !mirror_has_cold_rows(mirror))
		return limit;
	if (!mirror->has_key && subscription_feed(mirror->source).state != FEED_NONE)
		return limit;
	boundary = mirror_latest_boundary(mirror);
	if (boundary.value == DT_NOEND)
		return limit;
	if (mirror->has_key)
		boundary.value = Min(boundary.value,
							 boundary_cutoff(mirror, &boundary, now, mirror->keep_lake));
	return Max(limit, boundary.value);
}

/*
 * Might any row of the source be due for eviction?  Without keep_local, only late rows are.
 * Without a key they are queued, so the source need not be searched.
 */
static bool
may_have_due_rows(const Eviction *self)
{
	TimeSpan	late = {DT_NOBEGIN, with_late_rows(self->mirror, DT_NOBEGIN)};

	if (cutoff_of(self, self->mirror->keep_local) != DT_NOBEGIN)
		return true;
	return late.to != DT_NOBEGIN &&
		(self->mirror->has_key ||
		 mirror_queue_has_span(self->mirror, &self->boundary, late, SnapshotSelf));
}

/* Returns the RangePartitions that will leave the source whole, now or later. */
static List *
whole_partitions(const Eviction *self, Timestamp cutoff)
{
	List	   *whole = NIL;

	if (cutoff == DT_NOBEGIN)
		return NIL;
	foreach_ptr(RangePartition, partition,
				cold_partition_list(self->mirror->source, &self->boundary))
	{
		if (!self->mirror->is_transparent || partition->span.to > cutoff ||
			partition_page_count(partition->relid) >= MIN_PAGES_TO_EMPTY)
			whole = lappend(whole, partition);
	}
	return whole;
}

/*
 * lake_try_all callback: removes one partition or one batch of rows from the source.  arg is the
 * Eviction.
 */
static void
evict(void *arg)
{
	Eviction   *self = arg;
	const Mirror *mirror = self->mirror;
	Timestamp	cutoff = cutoff_of(self, mirror->keep_local);
	List	   *partitions;
	Timestamp	limit;
	int			nest_level = begin_brief_waits();

	lock_partition_tree(mirror->source);
	AtEOXact_GUC(true, nest_level);
	mirror_check_source(mirror->source);
	tiering_check_limits(mirror);
	read_state(self);
	injection_point("mirror-search");
	partitions = whole_partitions(self, cutoff);
	limit = with_late_rows(mirror, row_limit(partitions, cutoff, self->state.stale == NIL));
	evict_rows(self, mirror->is_transparent ? Min(limit, self->boundary.value) : limit);
	if (mirror->is_transparent && !self->has_progress)
		raise_boundary(self, row_limit(partitions, cutoff, false));

	/*
	 * If no row has left, drop the first partition that is due and can go.
	 * Without a key, only the oldest can, since no row of the lake below the
	 * boundary may remain in the source (invariant 3 of boundary.c).
	 */
	foreach_ptr(const RangePartition, partition, partitions)
	{
		bool		is_due = partition->span.to <= cutoff;
		bool		is_oldest = foreach_current_index(partition) == 0;

		if (self->has_progress || !is_due || (!mirror->has_key && !is_oldest))
			break;
		drop_partition(self, partition);
	}
	PopActiveSnapshot();
}

/* ---- the lake ---- */

/*
 * Deletes the lake's rows below self->expiry; arg is the Eviction.  A mirror keeps only hours of
 * history, so a tag retains the previous version.  Its name tells which rows to recover.
 */
static void
delete_expired_rows(void *arg)
{
	Eviction   *self = arg;
	Oid			target = self->mirror->target;
	const LakeRelation *relation = history_open(target, InvalidOid);
	const LakeSnapshot *before = relation->snapshot;
	Query	   *query = internal_delete(&self->scope, target,
										boundary_sql(&self->boundary, "<", self->expiry));

	if (before == NULL || internal_run(query, NULL, NULL) == 0)
		return;
	cold_rows_retain_version(target, before,
							 psprintf("keep_lake_" INT64_FORMAT "_%s", (int64) before->id,
									  boundary_text(&self->boundary, self->expiry)));
	transaction_log_obstacle(self->mirror->source, OBSTACLE_KEEP_LAKE);
}

/*
 * Is it time for the worker to apply keep_lake again?  If so, records that it does.  Rows age
 * continuously, so it lets some accumulate, for a fraction of the time since the cutoff.
 */
static bool
begin_automatic_expiry(Eviction *self, Timestamp cutoff)
{
	TimestampTz now = GetCurrentTransactionStartTimestamp();
	int64		pause = Min((now - cutoff) / PAUSE_FACTOR, MAX_PAUSE);

	if (now - self->state.tiering.expired_at < pause)
		return false;
	self->state.tiering.expired_at = now;
	mirror_state_set_tiering(self->mirror->target, &self->state.tiering);
	return true;
}

/* lake_try_all callback: excludes recalls from the Mirror arg, unless one takes long to commit. */
static void
exclude_recalls(void *arg)
{
	int			nest_level = begin_brief_waits();

	tier_lock_cold_change(((const Mirror *) arg)->target);
	AtEOXact_GUC(true, nest_level);
}

/*
 * Takes a snapshot that sees all recalls, in place of the active one.  Returns false if it cannot.
 */
static bool
wait_for_recalls(Eviction *self)
{
	ErrorData  *error = lake_try_all(exclude_recalls, unconstify(Mirror *, self->mirror));

	if (error != NULL && error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
		ReThrowError(error);
	PopActiveSnapshot();
	read_state(self);
	return error == NULL;
}

/* Deletes the cold rows that are past keep_lake, up to the first that is still in the source. */
static void
expire_cold_rows(Eviction *self, bool is_automatic)
{
	const Mirror *mirror = self->mirror;
	Timestamp	cutoff = cutoff_of(self, mirror->keep_lake);
	Timestamp	limit;			/* DT_NOBEGIN if nothing is to be deleted */

	read_state(self);
	limit = Min(cutoff, self->boundary.value);
	if (is_automatic && limit != DT_NOBEGIN && !begin_automatic_expiry(self, cutoff))
		limit = DT_NOBEGIN;
	if (limit != DT_NOBEGIN && mirror->is_transparent && !wait_for_recalls(self))
		limit = DT_NOBEGIN;

	/* Lower the limit to the oldest row that is in both tables, if any. */
	if (limit != DT_NOBEGIN && mirror->has_key)
	{
		const char *oldest = psprintf("min(s.%s)", quote_identifier(self->boundary.column));

		(void) boundary_query_value(mirror, &self->boundary, &self->scope,
									copied_rows_sql(self, oldest, limit), &limit);
	}
	self->expiry = limit;
	if (limit != DT_NOBEGIN)
		cold_rows_change(mirror, delete_expired_rows, self);
	PopActiveSnapshot();
}

/* Counts the source's rows below a value. */
static int64
count_hot_rows(const Mirror *mirror, const Boundary *boundary, Timestamp limit)
{
	QueryScope	scope = {0};
	const char *sql = psprintf("%s WHERE %s", mirror_rows_sql(&scope, mirror->source, NIL),
							   boundary_sql(boundary, "<", limit));

	return limit == DT_NOBEGIN ?
		0 : mirror_run_query(mirror, internal_select(&scope, sql, NIL), NULL, NULL);
}

EvictionForecast
eviction_forecast(const Mirror *mirror)
{
	/* The queue may not have the column yet, which boundary_of() requires. */
	Boundary	boundary = {
		.column = mirror->tiering_column,
		.type = mirror_column_type(mirror->source, mirror->tiering_column)
	};
	TimestampTz now = GetCurrentTransactionStartTimestamp();
	Timestamp	local = row_limit(cold_partition_list(mirror->source, &boundary),
								  boundary_cutoff(mirror, &boundary, now, mirror->keep_local),
								  false);
	Timestamp	lake = boundary_cutoff(mirror, &boundary, now, mirror->keep_lake);
	EvictionForecast rows;

	local = with_late_rows(mirror, local);
	PushActiveSnapshot(GetLatestSnapshot());
	rows.moved = count_hot_rows(mirror, &boundary, local);
	rows.deleted = count_hot_rows(mirror, &boundary, Min(local, lake));
	PopActiveSnapshot();
	if (lake != DT_NOBEGIN && mirror_has_cold_rows(mirror))
		rows.deleted += cold_rows_count(mirror, &(QueryScope) {0},
										boundary_sql(&boundary, "<", lake));
	return rows;
}

/*
 * Postpones the worker's next search after a slow one that began at "start" and evicted nothing.
 * Without an index on the tiering column, every search reads the whole source.
 */
static void
pause_after(const Mirror *mirror, TimestampTz start)
{
	TieringState tiering = mirror_state_read(mirror->target, NULL).tiering;
	int64		pause = Min((GetCurrentTimestamp() - start) * PAUSE_FACTOR, MAX_PAUSE);

	tiering.resume_at = start + pause;
	if (pause > MIN_PAUSE)
		mirror_state_set_tiering(mirror->target, &tiering);
}

/* Builds the missing summaries of a transparent table, and returns whether there were any. */
static bool
summarize(const Mirror *mirror)
{
	Boundary	boundary = mirror_latest_boundary(mirror);
	bool		has_progress;

	PushCopiedSnapshot(GetTransactionSnapshot());
	has_progress = summarize_missing_keys(mirror, &boundary);
	PopActiveSnapshot();
	return has_progress;
}

bool
eviction_step(Oid target, bool is_automatic)
{
	MirrorState state = mirror_state_read(target, NULL);
	const Mirror *mirror;
	Eviction   *self;
	SavedIdentity caller;
	ErrorData  *error = NULL;
	TimestampTz start;
	bool		has_progress;

	if (!state.is_tiered || !state.is_copied)
		return false;
	mirror = refresh_lock(target);
	if (mirror == NULL || mirror->phase != MIRROR_TIERED)
		return false;
	if (summarize(mirror))
		return true;
	if (is_automatic && state.tiering.resume_at > GetCurrentTimestamp())
		return false;
	start = GetCurrentTimestamp();
	caller = mirror_writer_become(mirror);
	self = palloc0(sizeof *self);
	self->mirror = mirror;
	self->boundary = boundary_of(mirror, &state);

	/* A lock conflict rolls the batch back, and leaves it to a later step. */
	if (may_have_due_rows(self))
		error = lake_try_all(evict, self);
	if (error != NULL && error->sqlerrcode != ERRCODE_LOCK_NOT_AVAILABLE)
		ReThrowError(error);
	has_progress = error == NULL && self->has_progress;
	if (!has_progress)
		expire_cold_rows(self, is_automatic);
	if (!has_progress && is_automatic && error == NULL)
		pause_after(mirror, start);
	identity_restore(&caller);
	return has_progress;
}
