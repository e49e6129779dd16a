/*
 * Finding and opening history segments.
 */
#include "base/sort.h"
#include "table/segment.h"

SegmentList
table_segments(LakeArena *holder, const LakeTable *table, ObjectStore *store, int64_t since_ms)
{
	if (store == NULL || table->format->history->segments == NULL)
		return (SegmentList) {0};
	return table->format->history->segments(holder, table, store, since_ms);
}

size_t
segments_count_snapshots(SegmentList segments)
{
	size_t		count = 0;

	for (size_t i = 0; i < segments.count; i++)
		count += segments.items[i].count;
	return count;
}

bool
segment_contains(const HistorySegment *segment, int64_t id)
{
	size_t		at = LOWER_BOUND(size_t, i, segment->count, segment->ids[i] < id);

	return at < segment->count && segment->ids[at] == id;
}

const HistorySegment *
segments_find(SegmentList segments, int64_t id)
{
	lake_check_interrupts();
	for (size_t i = 0; i < segments.count; i++)
	{
		if (segment_contains(&segments.items[i], id))
			return &segments.items[i];
	}
	return NULL;
}

const HistorySegment *
segments_find_time(SegmentList segments, int64_t time_ms)
{
	for (size_t i = 0; i < segments.count; i++)
	{
		const HistorySegment *segment = &segments.items[i];

		if (segment->location != NULL && segment->log_from_ms < segment->log_until_ms &&
			time_ms < segment->log_until_ms)
			return segment;
	}
	return NULL;
}

const LakeTable *
segment_open(LakeArena *holder, const LakeTable *table, ObjectStore *store,
			 const HistorySegment *segment)
{
	LakeErrorContext context;
	const LakeTable *opened;

	lake_context_push(&context, "reading history segment", segment->location);
	opened = table->format->history->open_segment(holder, table, store, segment);
	lake_context_pop(&context);
	return opened;
}

const LakeTable *
segment_open_for(LakeArena *holder, const LakeTable *table, ObjectStore *store, int64_t id)
{
	const HistorySegment *segment = id == -1 ? NULL :
		segments_find(table_segments(holder, table, store, INT64_MIN), id);

	return segment == NULL ? NULL : segment_open(holder, table, store, segment);
}
