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
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "commands/tablecmds.h"
#include "executor/spi.h"
#include "partitioning/partbounds.h"
#include "partitioning/partdesc.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"
#include "utils/snapmgr.h"

#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/refresh.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"

/* A table that is about to leave */
typedef struct Departure
{
	const Mirror *mirror;
	Oid			relid;
	MirrorState state;
	Boundary	boundary;
	const char *constraint;		/* SQL condition for its rows, aliased as s */
	bool		is_range;		/* does no other partition have rows in the
								 * span? */
	TimeSpan	span;			/* contains its rows */
} Departure;

static Timestamp
range_bound(const Boundary *boundary, PartitionBoundInfo bounds, int index)
{
	if (bounds->kind[index][0] == PARTITION_RANGE_DATUM_VALUE)
		return boundary_from_datum(boundary, bounds->datums[index][0]);
	return bounds->kind[index][0] == PARTITION_RANGE_DATUM_MINVALUE ? DT_NOBEGIN : DT_NOEND;
}

List *
cold_partition_list(const Mirror *mirror, const Boundary *boundary)
{
	Relation	rel = table_open(mirror->source, NoLock);
	PartitionKey key = RelationGetPartitionKey(rel);
	List	   *result = NIL;

	if (key != NULL && key->strategy == PARTITION_STRATEGY_RANGE && key->partnatts == 1 &&
		key->partattrs[0] == get_attnum(mirror->source, boundary->column))
	{
		PartitionDesc desc = RelationGetPartitionDesc(rel, true);

		for (int i = 1; desc->nparts > 0 && i < desc->boundinfo->ndatums; i++)
		{
			RangePartition *partition;

			if (desc->boundinfo->indexes[i] < 0)
				continue;
			partition = palloc(sizeof *partition);
			partition->relid = desc->oids[desc->boundinfo->indexes[i]];
			partition->span.from = range_bound(boundary, desc->boundinfo, i - 1);
			partition->span.to = range_bound(boundary, desc->boundinfo, i);
			result = lappend(result, partition);
		}
	}
	table_close(rel, NoLock);
	return result;
}

/* Does the table have a row that satisfies a condition?  Its owner need not be the source's. */
static bool
has_row(Oid relid, const char *condition)
{
	return boundary_query(relation_owner(relid),
						  psprintf("SELECT FROM %s s WHERE %s LIMIT 1", mirror_quoted_name(relid), condition),
						  NULL, NULL) > 0;
}

static _Noreturn void
refuse(const Departure *self, const char *detail, const char *hint)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot keep the rows of \"%s\" in mirror \"%s\"",
				   get_rel_name(self->relid), get_rel_name(self->mirror->target)),
			errdetail_internal("%s", detail),
			errhint("%s", hint));
}

/* Sets the span, whose end is the lowest boundary that will do.  Old partitions are not read. */
static void
find_span(Departure *self)
{
	const char *column = quote_identifier(self->boundary.column);
	Timestamp	last;
	ListCell   *cell;

	self->span = (TimeSpan) {DT_NOBEGIN, DT_NOEND};
	if (self->relid == self->mirror->source)
		return;
	foreach(cell, cold_partition_list(self->mirror, &self->boundary))
	{
		const RangePartition *partition = lfirst(cell);

		self->is_range |= partition->relid == self->relid;
		if (partition->relid == self->relid)
			self->span = partition->span;
	}
	if (!self->is_range && has_row(self->relid, psprintf("%s IS NULL", column)))
		refuse(self, _("Rows whose tiering column is null cannot be cold."),
			   _("Update or delete those rows first."));
	if (self->span.to <= GetCurrentTimestamp() && has_row(self->relid, "true"))
		return;
	self->span.to = !boundary_query_value(relation_owner(self->relid), &self->boundary,
										  psprintf("SELECT max(%s) FROM %s", column,
												   mirror_quoted_name(self->relid)), &last) ?
		DT_NOBEGIN : boundary_above(&self->boundary, last);
}

/* Without a key, the other partitions' rows must not end up below the boundary in both tables. */
static void
check_other_rows(const Departure *self)
{
	const Boundary *boundary = &self->boundary;

	if (!self->mirror->has_key && self->relid != self->mirror->source &&
		has_row(self->mirror->source,
				psprintf("%s AND %s AND (%s) IS NOT TRUE",
						 boundary_sql(boundary, ">=", Max(self->is_range ? boundary->value : DT_NOBEGIN,
														  MIN_TIMESTAMP)),
						 boundary_sql(boundary, "<", self->is_range ? self->span.from : self->span.to),
						 self->constraint)))
		refuse(self, _("The source has no key, and other partitions have rows that are as old."),
			   _("Remove the oldest partition first, or let keep_local move those rows."));
}

static bool
has_queued_rows(const Departure *self)
{
	const Mirror *mirror = self->mirror;

	if (self->is_range)
		return mirror_queue_has_span(mirror, &self->boundary, self->span, GetActiveSnapshot());
	return boundary_query(mirror->owner,
						  psprintf("SELECT FROM (%s) s WHERE %s LIMIT 1",
								   mirror_queued_rows_sql(mirror, mirror_columns(mirror->target)),
								   self->constraint), NULL, NULL) > 0;
}

static void
write_missing_rows(Departure *self)
{
	const Mirror *mirror = self->mirror;
	RefreshResult result;

	if (self->state.stale == NIL && !has_queued_rows(self))
		return;

	/*
	 * The transaction's snapshot decides which version of the lake table is
	 * opened.
	 */
	if (IsolationUsesXactSnapshot() &&
		mirror_state_read(mirror->name, GetTransactionSnapshot()).refresh != self->state.refresh)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access due to concurrent refresh of mirror \"%s\"",
					   get_rel_name(mirror->target)));
	result = refresh_embedded(mirror, GetActiveSnapshot(), self->span);
	UpdateActiveSnapshotCommandId();
	if (result.rejected_rows > 0 && has_queued_rows(self))
		refuse(self, _("The lake table cannot hold some of their values."),
			   _("Update or delete those rows first."));
}

/* Returns the locked mirror, or NULL if the table has left it or tiering has ended meanwhile. */
static const Mirror *
lock_departure(const char *name, Oid relid)
{
	const Mirror *mirror = refresh_lock(name);
	Relation	target;

	if (mirror == NULL || mirror_tiering_column(mirror->target) == NULL)
		return NULL;

	/* A cursor on the mirror may not have begun to read the source. */
	target = table_open(mirror->target, NoLock);
	CheckTableNotInUse(target, "DROP");
	table_close(target, NoLock);
	LockRelationOid(mirror->source, AccessExclusiveLock);
	if (!list_member_oid(mirror_source_tables(mirror->source, NoLock), relid))
		return NULL;
	(void) mirror_source_tables(relid, AccessExclusiveLock);
	return mirror;
}

void
cold_partition_keep(const char *name, Oid relid)
{
	const Mirror *mirror = lock_departure(name, relid);
	Departure	self = {mirror, relid};
	SavedIdentity caller;

	if (mirror == NULL)
		return;
	caller = identity_switch(mirror->owner);
	(void) set_config_option("datestyle", "ISO", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, 0,
							 false);
	SPI_connect();
	PushCopiedSnapshot(GetLatestSnapshot());
	self.state = mirror_state_read(mirror->name, GetActiveSnapshot());
	self.boundary = boundary_of(mirror, &self.state);
	self.constraint = relid == mirror->source ? "" : pg_get_partconstrdef_string(relid, "s");
	if (self.constraint[0] == '\0')
		self.constraint = "true";
	find_span(&self);
	if (self.span.to != DT_NOBEGIN)
	{
		check_other_rows(&self);
		write_missing_rows(&self);
		self.state.tiering.boundary = Max(self.boundary.value, self.span.to);
	}
	self.state.tiering.drops++;
	if (self.state.is_tiered || self.span.to != DT_NOBEGIN)
		mirror_state_set_tiering(mirror->name, &self.state.tiering);
	PopActiveSnapshot();
	SPI_finish();
	identity_restore(&caller);
}

void
cold_partition_check_attach(const Mirror *mirror, Oid relid)
{
	MirrorState state = mirror_state_read(mirror->name, NULL);
	Boundary	boundary = boundary_of(mirror, &state);

	if (mirror->has_key || boundary.value == DT_NOBEGIN)
		return;
	PushActiveSnapshot(GetLatestSnapshot());
	if (has_row(relid, boundary_sql(&boundary, "<", boundary.value)))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot attach \"%s\" to the source of mirror \"%s\"",
					   get_rel_name(relid), get_rel_name(mirror->target)),
				errdetail("It has rows below the tiering boundary.  Without a key, they cannot be told from the cold rows."),
				errhint("Attach an empty table, and insert the rows that the mirror lacks."));
	PopActiveSnapshot();
}
