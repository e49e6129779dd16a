/*
 * The index of a table's history segments.  See iceberg/README.md for the design.
 */
#ifndef LAKE_SEGMENT_INDEX_H
#define LAKE_SEGMENT_INDEX_H

#include "base/bytes.h"
#include "runtime/array.h"
#include "table/segment.h"

/* A file that describes some consecutive segments */
typedef struct IndexPage
{
	const char *location;
	size_t		count;			/* of its segments */
} IndexPage;

typedef struct SegmentIndex
{
	const char *property;		/* PROPERTY_HISTORY_INDEX, or NULL */
	LAKE_ARRAY(IndexPage) pages;
	LAKE_ARRAY(HistorySegment) segments;

	/*
	 * If a page is missing or damaged, these are the names of that page and
	 * of all earlier ones, each after a space.  Otherwise this is NULL.
	 */
	const char *lost_pages;
	int64_t		first_end_ms;	/* until_ms of the oldest and of the newest */
	int64_t		last_end_ms;	/* segment, including any lost ones */
} SegmentIndex;

/*
 * Returns a table's index, valid until holder is reset.  It begins after the last page that is
 * missing or malformed, because another engine's orphan removal must not make the table unusable.
 * Throws the errors of the store.
 */
extern const SegmentIndex *segment_index_read(LakeArena *holder, const LakeTable *table,
											  ObjectStore *store);

/* Returns until_ms of the oldest segment without reading any file, or INT64_MAX if none exists. */
extern int64_t segment_index_first_end(const LakeTable *table);

/* Likewise for the newest segment, but the result is 0 if none exists. */
extern int64_t segment_index_last_end(const LakeTable *table);

/* Appends a segment's description to the contents of a page. */
extern void segment_encode(LakeBuffer *page, const HistorySegment *segment);

/* Returns PROPERTY_HISTORY_INDEX in arena, or NULL if the index names no page. */
extern const char *segment_index_property(LakeArena *arena, const SegmentIndex *index);

/* Could lakefdw have given a history file this name? */
extern bool is_history_file_name(const char *name);

/* Returns the location of a history file, in arena.  Throws CORRUPT for any other name. */
extern const char *history_file_location(LakeArena *arena, const LakeTable *table,
										 const char *name);

/* Appends the checksum that history_file_read() verifies. */
extern void history_file_seal(LakeBuffer *contents);

/*
 * Reads such a file into arena, without its checksum.  Returns false if it is missing, damaged or
 * larger than limit bytes.  Throws the other errors of the store.
 */
extern bool history_file_read(LakeArena *arena, ObjectStore *store, const char *location,
							  size_t limit, ByteCursor *contents);

/* These implement HistoryOps.segments and HistoryOps.open_segment. */
extern SegmentList iceberg_segments(LakeArena *holder, const LakeTable *table, ObjectStore *store,
									int64_t since_ms);
extern const LakeTable *iceberg_open_segment(LakeArena *holder, const LakeTable *table,
											 ObjectStore *store, const HistorySegment *segment);

#endif							/* LAKE_SEGMENT_INDEX_H */
