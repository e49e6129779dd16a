/*
 * Reading the outer plan of a changelog join; see planner/changelog_join.c.
 */
#include "postgres.h"

#include "executor/executor.h"

#include "pg/executor/scan/changelog_input.h"
#include "pg/util/compat.h"

void
scan_feed_begin(LakeScan *scan, Oid relid, const List *columns,
				const List *attnums)
{
	ScanFeed   *feed = palloc0(sizeof *feed);
	int			attribute = 0;
	ListCell   *cell;

	feed->outer = outerPlanState(&scan->node->ss.ps);
	feed->relid = relid;
	feed->part = linitial_int(columns);
	feed->attributes = palloc(sizeof(int) * list_length(columns));
	feed->columns = palloc(sizeof(int) * list_length(columns));
	foreach(cell, attnums)
	{
		if (lfirst_int(cell) == 0)
		{
			feed->attributes[feed->count] = attribute;
			feed->count++;
			feed->columns[feed->count - 1] =
				list_nth_int(columns, feed->count) - 1;
		}
		attribute++;
	}
	scan->feed = feed;
}

bool
scan_feed_next(LakeScan *scan)
{
	ScanFeed   *feed = scan->feed;
	MemoryContext old_context =
		MemoryContextSwitchTo(feed->outer->state->es_query_cxt);

	feed->row = ExecProcNode(feed->outer);
	MemoryContextSwitchTo(old_context);
	if (TupIsNull(feed->row))
		feed->row = NULL;
	else
		slot_getallattrs(feed->row);
	scan->selection.is_stale = true;
	return feed->row != NULL;
}

void
scan_feed_rewind(ScanFeed *feed)
{
	feed->row = NULL;
}

Datum
scan_feed_part(const ScanFeed *feed, bool *is_null)
{
	return slot_getattr(feed->row, feed->part, is_null);
}

void
scan_feed_fill(const ScanFeed *feed, TupleTableSlot *slot, int natts)
{
	for (int i = 0; i < feed->count; i++)
	{
		int			attribute = feed->attributes[i];

		if (attribute < slot->tts_nvalid || attribute >= natts)
			continue;
		slot->tts_values[attribute] = feed->row->tts_values[feed->columns[i]];
		slot->tts_isnull[attribute] = feed->row->tts_isnull[feed->columns[i]];
	}
}

const LakeRelation *
scan_feed_relation(const LakeScan *scan)
{
	LakeRelation *relation = palloc(sizeof *relation);

	*relation = *scan->version.relation;
	relation->column_count = 0;
	relation->columns = palloc0(sizeof(LakeColumn) *
								(list_length(scan->attnums) + 1));
	foreach_int(attnum, scan->attnums)
	{
		if (attnum > 0)
			relation->columns[relation->column_count] =
				scan->version.relation->columns[attnum - 1];
		relation->column_count++;
	}
	return relation;
}
