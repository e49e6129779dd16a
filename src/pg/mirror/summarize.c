/*
 * Keeping the summary of a transparent table's keys complete.
 *
 * A key that the summary lacked would be taken for free, and its cold row would not be found.  So a
 * summary covers every row below the boundary that is not queued, whether it is cold yet or not:
 *
 * 1. The transaction that raises the boundary adds the source's rows that it passes.
 *
 * 2. A refresh adds the rows that it writes below the boundary.
 *
 * 3. DDL that changes the values of cold rows removes the summaries.  DML on the mirror cannot
 * change a key.  Another engine's commit makes them untrusted (cold_version.c).
 *
 * 4. Whatever adds or updates rows removes the summaries of the keys that no longer exist.  Those
 * would have gaps if their keys were created again.
 *
 * The fingerprints of deleted rows stay until the summary is built again.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/mirror/cold/cold_keys.h"
#include "pg/mirror/cold/cold_version.h"
#include "pg/mirror/cold/key_summary.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/summarize.h"
#include "pg/util/compat.h"

/* Collects the fingerprints of some keys */
typedef struct Collector
{
	const Mirror *mirror;
	List	   *keys;			/* ColdKeys */
	List	   *sorts;			/* a Tuplesortstate for each */
	KeyRange   *ranges;			/* and its positions, if it has any */
	List	   *columns;		/* the names that a query must return */
	List	   *attnums;		/* their numbers in the source */
	TupleTableSlot *row;		/* has the source's columns */
	MemoryContext row_context;
} Collector;

static bool
has_summaries(const Mirror *mirror)
{
	return mirror_is_transparent(mirror) && mirror->phase == MIRROR_TIERED;
}

/* Chooses the columns that the keys need, and always the tiering column. */
static void
choose_columns(Collector *self)
{
	Oid			source = self->mirror->source;
	AttrNumber	time = get_attnum(source, self->mirror->tiering_column);
	Bitmapset  *used = bms_make_singleton(time - FirstLowInvalidHeapAttributeNumber);

	foreach_ptr(const ColdKey, key, self->keys)
	{
		pull_varattnos((Node *) key->predicate, 1, &used);
		foreach_ptr(const KeyPart, part, key->parts)
			pull_varattnos((Node *) part->value, 1, &used);
	}
	for (int i = -1; (i = bms_next_member(used, i)) >= 0;)
	{
		AttrNumber	attnum = i + FirstLowInvalidHeapAttributeNumber;

		self->attnums = lappend_int(self->attnums, attnum);
		self->columns = lappend(self->columns, makeString(get_attname(source, attnum, false)));
	}
}

/* Begins to collect for the keys that have a summary if "existing" is set, or else the others. */
static Collector
begin_collector(const Mirror *mirror, bool existing)
{
	SavedIdentity caller = mirror_become_owner(mirror);
	List	   *keys = cold_keys_of_all_tables(mirror->source);
	Collector	self = {.mirror = mirror};
	Relation	source = table_open(mirror->source, NoLock);
	int			memory_kb = Max(maintenance_work_mem / Max(list_length(keys), 1), 64);

	identity_restore(&caller);
	key_summary_keep(mirror->target, keys);
	self.ranges = palloc(list_length(keys) * sizeof *self.ranges);
	foreach_ptr(ColdKey, key, keys)
	{
		if (key_summary_exists(mirror->target, key->signature) != existing)
			continue;
		self.ranges[list_length(self.keys)] = KEY_RANGE_EMPTY;
		self.keys = lappend(self.keys, key);
		self.sorts = lappend(self.sorts,
							 tuplesort_begin_datum(INT8OID, Int8LessOperator, InvalidOid, false,
												   memory_kb, NULL, TUPLESORT_NONE));
	}
	choose_columns(&self);
	self.row = MakeSingleTupleTableSlot(CreateTupleDescCopy(RelationGetDescr(source)),
										&TTSOpsVirtual);
	self.row_context = AllocSetContextCreate(CurrentMemoryContext, "summarized row",
											 ALLOCSET_DEFAULT_SIZES);
	table_close(source, NoLock);
	return self;
}

/* Adds the values of the key with this index. */
static void
collect_key(Collector *self, int index, const KeyValues *values)
{
	const ColdKey *key = list_nth(self->keys, index);
	KeyRange   *range = &self->ranges[index];
	KeyRange	own = cold_key_range(key, values->values, values->nulls);

	tuplesort_putdatum(list_nth(self->sorts, index),
					   Int64GetDatum(cold_key_fingerprint(key, values)), false);
	range->low = Min(range->low, own.low);
	range->high = Max(range->high, own.high);
}

/* RowCallback: adds the fingerprints of a row to the Collector arg. */
static void
collect_row(TupleTableSlot *result, void *arg)
{
	Collector  *self = arg;
	TupleTableSlot *row = ExecClearTuple(self->row);
	MemoryContext caller = MemoryContextSwitchTo(self->row_context);

	slot_getallattrs(result);
	memset(row->tts_isnull, true, row->tts_tupleDescriptor->natts);
	foreach_int(attnum, self->attnums)
	{
		row->tts_values[attnum - 1] = result->tts_values[foreach_current_index(attnum)];
		row->tts_isnull[attnum - 1] = result->tts_isnull[foreach_current_index(attnum)];
	}
	ExecStoreVirtualTuple(row);
	foreach_ptr(const ColdKey, key, self->keys)
	{
		KeyValues	values;

		if (cold_key_read(key, row, &values))
			collect_key(self, foreach_current_index(key), &values);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(self->row_context);
}

/* Returns a query for the rows of another, which has self->columns, that are within a span. */
static Query *
select_span(const Collector *self, QueryScope *scope, const char *rows, const Boundary *boundary,
			TimeSpan span)
{
	const char *sql = psprintf("SELECT * FROM (%s) s WHERE %s AND %s", rows,
							   boundary_sql(boundary, ">=", span.from),
							   boundary_sql(boundary, "<", span.to));

	return internal_select(scope, sql, mirror_column_types(self->mirror->source, self->columns));
}

/* Collects the rows of the source that are within a span. */
static void
collect_table(Collector *self, const Boundary *boundary, TimeSpan span)
{
	QueryScope	scope = {0};
	const char *rows = mirror_rows_sql(&scope, self->mirror->source, self->columns);

	(void) mirror_run_query(self->mirror, select_span(self, &scope, rows, boundary, span),
							collect_row, self);
}

/* Stores the fingerprints that have been collected. */
static void
end_collector(Collector *self)
{
	foreach_ptr(Tuplesortstate, sort, self->sorts)
	{
		const ColdKey *key = list_nth(self->keys, foreach_current_index(sort));
		const KeyRange *range = &self->ranges[foreach_current_index(sort)];

		tuplesort_performsort(sort);
		key_summary_add(self->mirror->target, key->signature, sort,
						cold_key_has_positions(key) ? range : NULL);
		tuplesort_end(sort);
	}
	ExecDropSingleTupleTableSlot(self->row);
	MemoryContextDelete(self->row_context);
}

void
summarize_span(const Mirror *mirror, const Boundary *boundary, TimeSpan span)
{
	Collector	self;

	if (!has_summaries(mirror) || span.from >= span.to)
		return;
	self = begin_collector(mirror, true);
	if (self.keys != NIL)
		collect_table(&self, boundary, span);
	end_collector(&self);
}

void
summarize_queued_rows(const Mirror *mirror, const Boundary *boundary)
{
	TimeSpan	old = {DT_NOBEGIN, boundary->value};
	QueryScope	scope = {0};
	Collector	self;
	const char *rows;

	if (!has_summaries(mirror) ||
		!mirror_queue_has_span(mirror, boundary, old, GetActiveSnapshot()))
		return;
	self = begin_collector(mirror, true);
	rows = mirror_queued_rows_sql(&scope, mirror, self.columns);
	(void) mirror_run_query(mirror, select_span(&self, &scope, rows, boundary, old), collect_row,
							&self);
	end_collector(&self);
}

bool
summarize_missing_keys(const Mirror *mirror, const Boundary *boundary)
{
	TimeSpan	old = {DT_NOBEGIN, boundary->value};
	Collector	self;

	if (!has_summaries(mirror))
		return false;
	if (!cold_version_is_known(mirror->target, GetActiveSnapshot()))
	{
		key_summary_keep(mirror->target, NIL);

		/* Without old rows, the source's own constraints have covered all. */
		if (!cold_version_record(mirror->target, old.to == DT_NOBEGIN))
			return false;
	}
	self = begin_collector(mirror, false);
	if (self.keys != NIL && old.to != DT_NOBEGIN)
	{
		QueryScope	scope = {0};
		const char *rows = mirror_rows_sql(&scope, mirror->target, self.columns);

		(void) cold_rows_query_lake(mirror, select_span(&self, &scope, rows, boundary, old),
									collect_row, &self);
	}
	end_collector(&self);
	return self.keys != NIL;
}
