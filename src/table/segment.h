/*
 * History segments, which hold the snapshots that no longer fit into a table's metadata.
 *
 * Times are in milliseconds since 1970 UTC.  See iceberg/README.md for the files.
 */
#ifndef LAKE_SEGMENT_H
#define LAKE_SEGMENT_H

#include "table/history.h"

/* How the names of all their files begin */
#define HISTORY_FILE_PREFIX "history-"

/* Some commit is neither an append nor a compaction. */
#define SEGMENT_REMOVES_ROWS	0x01

/* Some commit is a revert or cherry-pick, has no parent, or follows a change of schema. */
#define SEGMENT_IS_IRREGULAR	0x02

/* snapshot_keeps_row_ids() is false for some commit. */
#define SEGMENT_LOSES_ROW_IDS	0x04

/* Some commit has published a write-audit-publish id. */
#define SEGMENT_HAS_WAP_IDS		0x08

/* The transaction of some commit has also changed another table. */
#define SEGMENT_SPANS_TABLES	0x10

/* anchor_id is set.  Version 0.9.0 recorded no anchor. */
#define SEGMENT_HAS_ANCHOR		0x20

/* A file of some commit could not be read, so the list of released files may be incomplete. */
#define SEGMENT_IS_UNLISTED		0x40

/* What is known about a segment without opening it.  Any of its three locations can be NULL. */
typedef struct HistorySegment
{
	/* Table metadata with consecutive commits, and a part of the snapshot log */
	const char *location;
	size_t		count;
	const int64_t *ids;			/* of those commits, sorted */
	SnapshotInfo last;			/* the newest, but with the oldest's parent */
	unsigned	flags;
	int64_t		from_ms;		/* its earliest commit or log entry */
	int64_t		until_ms;		/* by when all had been superseded; ascending */
	int64_t		log_from_ms;	/* its log covers this half-open interval */
	int64_t		log_until_ms;

	/*
	 * The list of the files that left the metadata with this segment and its
	 * predecessors in the same expiration.  Their snapshots need only the
	 * listed files and those of the anchor, a snapshot that stayed in the
	 * metadata.  Its id is -1 if the list alone suffices.
	 */
	const char *released;
	int64_t		anchor_id;
	uint64_t	bytes;			/* size of those files and of the segment */

	/*
	 * The manifest list of a snapshot that has returned from an earlier
	 * segment
	 */
	const char *restored;
} HistorySegment;

/* A table's segments, oldest first.  A snapshot can be in several, and in the metadata too. */
typedef struct SegmentList
{
	size_t		count;
	const HistorySegment *items;
	bool		has_lost_pages; /* is the index of any earlier ones damaged? */
} SegmentList;

/*
 * Returns all segments of a table, valid until holder is reset.  Returns none, without reading any
 * file, if they all end before since_ms, or if store is NULL.
 */
extern SegmentList table_segments(LakeArena *holder, const LakeTable *table, ObjectStore *store,
								  int64_t since_ms);

/* Adds up the numbers of their snapshots. */
extern size_t segments_count_snapshots(SegmentList segments);

/* Does a segment have this snapshot? */
extern bool segment_contains(const HistorySegment *segment, int64_t id);

/* Returns the oldest segment that has a snapshot, or NULL. */
extern const HistorySegment *segments_find(SegmentList segments, int64_t id);

/* Returns the segment whose log covers a time, or else the first that begins later, or NULL. */
extern const HistorySegment *segments_find_time(SegmentList segments, int64_t time_ms);

/*
 * Opens a segment that has a location, until holder is reset.  Throws MISSING, or CORRUPT if it is
 * damaged or is not the one that was saved.
 */
extern const LakeTable *segment_open(LakeArena *holder, const LakeTable *table, ObjectStore *store,
									 const HistorySegment *segment);

/*
 * Opens the segment that has a snapshot, as segment_open() does.  Returns NULL if there is none.
 * Look in the metadata first.  Throws UNDEFINED if the table has lost its schema or a spec.
 */
extern const LakeTable *segment_open_for(LakeArena *holder, const LakeTable *table,
										 ObjectStore *store, int64_t id);

#endif							/* LAKE_SEGMENT_H */
