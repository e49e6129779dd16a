/*
 * Keeping the rows of a partition that leaves the source of a tiered mirror.
 *
 * A row that is queued or stale when its partition leaves would be looked up in the source, and
 * be taken for deleted.  One above the boundary would be deleted by the next copy.
 *
 * 1. The rows are examined under an exclusive lock, with the latest snapshot.
 *
 * 2. Those that the lake lacks are written in the same transaction, and the boundary rises above
 * all of them.  Otherwise the command fails.
 *
 * 3. TieringState.drops tells older snapshots that the source may lack rows (scan_mirror.c).
 *
 * 4. Only an old range of the tiering column becomes cold.  Other partitions are detached in order
 * to be split or repaired.  Their rows come back, and could raise the boundary above current rows.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/partition.h"
#include "catalog/pg_inherits.h"
#include "commands/tablecmds.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "pg/mirror/cold_rows.h"
#include "pg/mirror/command_logger.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/stale_rows.h"
#include "pg/mirror/summarize.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/mirror/tiering/late_rows.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/relation_locks.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

/* A table that is about to leave */
typedef struct Departure
{
	const Mirror *mirror;
	Oid			relid;
	MirrorState state;
	Boundary	boundary;
	bool		is_range;		/* does no other partition have rows in the
								 * span? */
	TimeSpan	span;			/* contains its rows */
	bool		is_changed;		/* has another writer changed the lake? */
} Departure;

/* Converts one column of a range partition's bound.  MINVALUE and MAXVALUE become infinite. */
static Timestamp
range_bound(const Boundary *boundary, const PartitionRangeDatum *bound)
{
	if (bound->kind == PARTITION_RANGE_DATUM_VALUE)
		return boundary_from_datum(boundary, castNode(Const, bound->value)->constvalue);
	return bound->kind == PARTITION_RANGE_DATUM_MINVALUE ? DT_NOBEGIN : DT_NOEND;
}

/* list_sort comparator: orders RangePartitions by their start. */
static int
compare_spans(const ListCell *a, const ListCell *b)
{
	return timestamp_cmp_internal(((const RangePartition *) lfirst(a))->span.from,
								  ((const RangePartition *) lfirst(b))->span.from);
}

TimeSpan
cold_partition_span(const Boundary *boundary, const PartitionBoundSpec *bound)
{
	TimeSpan	span = {
		range_bound(boundary, linitial(bound->lowerdatums)),
		range_bound(boundary, linitial(bound->upperdatums))
	};

	return span;
}

List *
cold_partition_list(Oid parent, const Boundary *boundary)
{
	const char *column = mirror_partition_column(parent);
	List	   *result = NIL;

	if (column == NULL || strcmp(column, boundary->column) != 0)
		return NIL;
	foreach_oid(child, find_inheritance_children(parent, NoLock))
	{
		const PartitionBoundSpec *bound = mirror_partition_bound(child);
		RangePartition partition = {child};

		if (list_length(bound->lowerdatums) != 1)
			continue;
		partition.span = cold_partition_span(boundary, bound);
		result = lappend_copy(result, partition);
	}
	list_sort(result, compare_spans);
	return result;
}

/* Does a query without columns return a row? */
static bool
returns_row(const Mirror *mirror, QueryScope *scope, const char *sql)
{
	return mirror_run_query(mirror, internal_select(scope, psprintf("%s LIMIT 1", sql), NIL),
							NULL, NULL) > 0;
}

/* Does the source or one of its partitions have a row that satisfies a condition? */
static bool
has_row(const Mirror *mirror, Oid relid, const char *condition)
{
	QueryScope	scope = {0};

	return returns_row(mirror, &scope,
					   psprintf("%s WHERE %s", mirror_rows_sql(&scope, relid, NIL), condition));
}

/* Raises 55000 for a table whose rows cannot become cold. */
[[noreturn]] static void
refuse(const Departure *self, const char *detail, const char *hint)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot keep the rows of \"%s\" in mirror \"%s\"",
				   get_rel_name(self->relid), get_rel_name(self->mirror->target)),
			errdetail_internal("%s", detail),
			errhint("%s", hint));
}

/*
 * Sets self->span from the bounds of the table and its ancestors.  The span has a start only if
 * self->is_range is set, for a direct partition of the source by the tiering column alone.
 */
static void
find_span(Departure *self)
{
	Oid			source = self->mirror->source;

	self->span = (TimeSpan) {DT_NOBEGIN, DT_NOEND};
	for (Oid relid = self->relid; relid != source; relid = get_partition_parent(relid, true))
	{
		Oid			parent = get_partition_parent(relid, true);
		const char *column = mirror_partition_column(parent);
		const PartitionBoundSpec *bound = mirror_partition_bound(relid);
		Timestamp	end;

		if (column == NULL || strcmp(column, self->boundary.column) != 0 ||
			bound->upperdatums == NIL)
			continue;
		end = range_bound(&self->boundary, linitial(bound->upperdatums));
		if (list_length(bound->upperdatums) > 1)
			end = boundary_above(&self->boundary, end);
		else if (relid == self->relid && parent == source)
		{
			self->is_range = true;
			self->span.from = range_bound(&self->boundary, linitial(bound->lowerdatums));
		}
		self->span.to = Min(self->span.to, end);
	}
}

/* Is the table's whole span older than keep_local, or in the past if there is no such limit? */
static bool
is_old_range(const Departure *self)
{
	static const Interval zero;
	const Interval *age = self->mirror->keep_local;

	if (self->mirror->is_transparent && self->span.to <= self->boundary.value)
		return true;
	return self->span.to <=
		boundary_cutoff(self->mirror, &self->boundary, GetCurrentTransactionStartTimestamp(),
						age != NULL ? age : &zero);
}

/*
 * Does a mirror without a key have rows in other partitions that would end up below the new
 * boundary?  They would then be in both tables, which invariant 3 of boundary.c forbids.
 */
static bool
has_other_old_rows(const Departure *self)
{
	const Boundary *boundary = &self->boundary;
	Timestamp	from = self->is_range ? boundary->value : DT_NOBEGIN;
	Timestamp	to = self->is_range ? self->span.from : self->span.to;
	StringInfo	leaving = makeStringInfo();
	ListCell   *cell;

	if (self->mirror->has_key)
		return false;
	foreach(cell, mirror_source_tables(self->relid, NoLock))
		appendStringInfo(leaving, "%s%u", leaving->len > 0 ? "," : "", lfirst_oid(cell));
	return has_row(self->mirror, self->mirror->source,
				   psprintf("%s AND %s AND tableoid <> ALL ('{%s}')",
							boundary_sql(boundary, ">=", from), boundary_sql(boundary, "<", to),
							leaving->data));
}

/*
 * Might the queue have an entry for a row of the table?  Without a key, has_other_old_rows() has
 * shown that the entries in the span are the table's.
 */
static bool
has_queued_rows(const Departure *self)
{
	Mirror		part = *self->mirror;
	QueryScope	scope = {0};

	if (self->is_range || (!part.has_key && self->span.to != DT_NOEND))
		return mirror_queue_has_span(self->mirror, &self->boundary, self->span,
									 GetActiveSnapshot());
	part.source = self->relid;
	return returns_row(self->mirror, &scope, mirror_queued_rows_sql(&scope, &part, NIL));
}

/*
 * lake_try callback: sets is_changed in the Departure arg if the lake table no longer has just the
 * rows of the last refresh.  Otherwise raises an error if it has lost a field.
 */
static void
examine_lake(void *arg)
{
	Departure  *self = arg;
	MirrorVersion version = refresh_find_version(self->mirror, &self->state);

	self->is_changed = version.match != VERSION_MATCHES;
	if (!self->is_changed)
		refresh_check_fields(self->mirror);
}

/*
 * Has another writer changed the lake table, and so possibly deleted hot rows?  Errors are ignored
 * if the source itself leaves, because it can be dropped even if its lake is gone.
 */
static bool
lake_has_changed(Departure *self)
{
	if (self->relid == self->mirror->source)
		(void) lake_try(examine_lake, self);
	else
		examine_lake(self);
	return self->is_changed;
}

/*
 * Refreshes the mirror if the lake may lack any of the table's rows (invariant 2).  Raises 55000 if
 * they cannot all be written.
 */
static void
write_missing_rows(Departure *self)
{
	const Mirror *mirror = self->mirror;
	RefreshResult result;

	/* The queue ends with the source, so its deletions cannot wait either. */
	bool		ends_queue = self->relid == mirror->source &&
		mirror_queue_count(mirror, GetActiveSnapshot(), 1) > 0;

	/* Invariant 1 */
	Assert(mirror_holds_exclusive_lock(mirror->source));
	Assert(mirror_holds_exclusive_lock(self->relid));
	boundary_check_claimed(mirror);
	if (self->state.stale == NIL && !ends_queue && !has_queued_rows(self) &&
		!lake_has_changed(self))
		return;
	if (!mirror_may_write(mirror))
		refuse(self,
			   _("The lake may lack some of them, and a copy of the database cannot write to it."),
			   _("To discard them in a test copy, TRUNCATE the partition or call lake.drop_mirror() first."));

	/*
	 * The transaction's snapshot decides which version of the lake table is
	 * opened.
	 */
	refresh_check_snapshot(mirror, &self->state);
	result = refresh_embedded(mirror, GetActiveSnapshot(), self->span);
	UpdateActiveSnapshotCommandId();
	if (result.rejected_rows > 0 && has_queued_rows(self))
		refuse(self, _("The lake table cannot hold some of their values."),
			   _("Update or delete those rows first."));
}

void
cold_partition_lock(const Mirror *mirror, Oid relid)
{
	lock_relations_together(list_concat_unique_oid(list_make2_oid(mirror->source, mirror->target),
												   with_descendants(list_make1_oid(relid))));
}

/*
 * Takes the locks of a refresh, and exclusive ones on the source and the departing table.  Returns
 * the mirror, or NULL if the table has left it or tiering has ended meanwhile.
 */
static const Mirror *
lock_departure(Oid target, Oid relid)
{
	const Mirror *mirror = mirror_writer_lock(target);
	Relation	rel;

	if (mirror == NULL || mirror->tiering_column == NULL)
		return NULL;

	/*
	 * The owner of a schema can drop tables, but the errors of a refresh
	 * could quote their values.
	 */
	if (!privilege_is_owner(target, GetUserId()))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("must be owner of tiered mirror \"%s\" to remove \"%s\"",
					   get_rel_name(target), get_rel_name(relid)),
				errdetail("Its rows may first have to be written to the mirror."));

	/* A cursor on the mirror may not have begun to read the source. */
	rel = table_open(target, NoLock);
	CheckTableNotInUse(rel, "DROP");
	table_close(rel, NoLock);

	/*
	 * Lock the source first.  Locking the partitions first would deadlock
	 * with an ATTACH, which has the source and needs the default partition.
	 */
	if (OidIsValid(mirror->source))
		LockRelationOid(mirror->source, AccessExclusiveLock);
	if ((mirror = refresh_lock(target)) == NULL)
		return NULL;
	if (!list_member_oid(mirror_source_tables(mirror->source, NoLock), relid))
		return NULL;
	(void) mirror_source_tables(relid, AccessExclusiveLock);
	return mirror;
}

/*
 * Returns true if the rows of a partition can become cold.  Otherwise DETACH takes them out of the
 * mirror, as TRUNCATE would, and DROP fails.
 */
static bool
decide_departure(Departure *self, DepartureKind kind)
{
	const Mirror *mirror = self->mirror;
	const char *reason = mirror->keep_local != NULL ?
		_("Only a range of the tiering column that is older than keep_local can become cold.") :
		_("Only a range of the tiering column that lies in the past can become cold.");

	if (is_old_range(self))
	{
		if (has_other_old_rows(self))
			refuse(self,
				   _("The source has no key, and other partitions have rows that are as old."),
				   _("Remove the oldest partition first, or let keep_local move those rows."));
		return true;
	}
	if (kind != DEPARTURE_DETACH)
		refuse(self, reason,
			   _("To discard its rows, TRUNCATE the partition first.  To keep them in a separate table, use DETACH PARTITION."));
	ereport(NOTICE,
			errmsg("rows of \"%s\" are removed from mirror \"%s\"",
				   get_rel_name(self->relid), get_rel_name(mirror->target)),
			errdetail_internal("%s", reason));
	foreach_oid(relid, mirror_source_tables(self->relid, NoLock))
		history_rows_leave(mirror, relid);
	mirror_queue_old_rows(mirror, self->relid);
	foreach_oid(relid, mirror_source_tables(self->relid, NoLock))
		stale_mark_partition(mirror, relid, false);
	return false;
}

/*
 * Returns the gap that the table leaves if it has old rows of a transparent table.  Raises 55000
 * unless a gap partition can replace it then, because pg_dump reads only the leaves.
 */
static Gap
find_gap(const Departure *self, DepartureKind kind)
{
	const Mirror *mirror = self->mirror;
	Gap			gap = {InvalidOid};

	if (!mirror->is_transparent || self->relid == mirror->source || kind == DEPARTURE_EVICT)
		return gap;
	if (!(is_old_range(self) && has_row(mirror, self->relid, "true")) &&
		!cold_partition_has_rows(mirror, self->relid))
		return gap;
	gap.parent = get_partition_parent(self->relid, true);
	foreach_ptr(const RangePartition, partition, cold_partition_list(gap.parent, &self->boundary))
	{
		gap.span = partition->span;
		if (partition->relid == self->relid && is_old_range(self))
			return gap;
	}
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot remove partition \"%s\" because it has old rows",
				   get_rel_name(self->relid)),
			errdetail("Only an old range of the tiering column can leave its rows in the lake."),
			errhint("Copy the rows that you need with a query, and TRUNCATE the partition first."));
}

Gap
cold_partition_leave(Oid target, Oid relid, DepartureKind kind)
{
	const Mirror *mirror = lock_departure(target, relid);
	Departure	self = {mirror, relid};
	bool		becomes_cold;
	Gap			gap = {InvalidOid};

	if (mirror == NULL)
		return gap;
	PushCopiedSnapshot(GetLatestSnapshot());
	self.state = mirror_state_read(mirror->target, GetActiveSnapshot());
	self.boundary = boundary_of(mirror, &self.state);
	find_span(&self);
	gap = find_gap(&self, kind);
	becomes_cold = relid == mirror->source ||
		(has_row(mirror, relid, "true") && decide_departure(&self, kind));
	if (becomes_cold)
	{
		/* Only the source's own departure makes all rows cold (invariant 4). */
		Assert((self.span.to == DT_NOEND) == (relid == mirror->source));
		write_missing_rows(&self);
		if (relid != mirror->source)
			summarize_span(mirror, &self.boundary, (TimeSpan) {self.boundary.value, self.span.to});
		self.state = mirror_state_read(mirror->target, NULL);
		self.state.tiering.refresh = self.state.refresh;
		self.state.tiering.boundary = Max(self.boundary.value, self.span.to);
	}
	self.state.tiering.drops++;
	if (self.state.is_tiered || becomes_cold)
		mirror_state_set_tiering(mirror->target, &self.state.tiering);
	PopActiveSnapshot();
	return gap;
}

bool
cold_partition_is_recent(const Mirror *mirror, Oid relid)
{
	Departure	self = {
		.mirror = mirror, .relid = relid, .boundary = mirror_latest_boundary(mirror)
	};

	find_span(&self);
	return self.span.from >= self.boundary.value;
}

bool
cold_partition_has_rows(const Mirror *mirror, Oid relid)
{
	QueryScope	scope = {0};
	const char *condition;

	if (cold_partition_is_recent(mirror, relid))
		return false;
	condition = mirror_partition_sql(&scope, relid);
	if (condition == NULL)
		condition = stale_partition_sql(&scope, mirror, relid);
	return cold_rows_count(mirror, &scope, psprintf("%s LIMIT 1", condition)) > 0;
}

/* Without a key, could an attached table have rows that became cold when it was detached? */
static bool
may_repeat_cold_rows(const Mirror *mirror, const Boundary *boundary, Oid relid)
{
	QueryScope	scope = {0};
	const char *condition = psprintf("%1$s AND %2$s IN (SELECT %2$s FROM %3$s p) LIMIT 1",
									 stale_partition_sql(&scope, mirror, relid),
									 quote_identifier(boundary->column),
									 mirror_table_sql(&scope, relid));

	return cold_rows_count(mirror, &scope, condition) > 0;
}

void
cold_partition_check_attach(const Mirror *mirror, Oid relid)
{
	Boundary	boundary = mirror_latest_boundary(mirror);

	late_rows_check_attached(mirror, relid);
	if (mirror->has_key || boundary.value == DT_NOBEGIN)
		return;
	PushActiveSnapshot(GetLatestSnapshot());
	if (has_row(mirror, relid, boundary_sql(&boundary, "<", boundary.value)) &&
		may_repeat_cold_rows(mirror, &boundary, relid))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot attach \"%s\" to the source of mirror \"%s\"",
					   get_rel_name(relid), get_rel_name(mirror->target)),
				errdetail("Cold rows within its bounds have the same times as its own.  Without a key, they cannot be told apart."),
				errhint("Delete those rows from the mirror first, or attach an empty table and insert the rows that the mirror lacks."));
	PopActiveSnapshot();
}
