/*
 * The files that only history segments need.
 */
#ifndef LAKE_SEGMENT_FILES_H
#define LAKE_SEGMENT_FILES_H

#include "base/bytes.h"
#include "table/cleanup.h"
#include "table/segment.h"

/* The contents of the file HistorySegment.released, while it is being built */
typedef struct ReleasedFiles
{
	LakeBuffer	records;
	uint64_t	bytes;			/* the total size of the files */
} ReleasedFiles;

/* FileVisitor that adds a file to ReleasedFiles. */
extern void released_files_add(void *files, TableFileKind kind, const char *location, int64_t size);

/* Likewise for a file that the metadata still has.  It is not queued when the segment expires. */
extern void released_files_add_shared(void *files, TableFileKind kind, const char *location,
									  int64_t size);

/* Returns the finished file, in the arena of the records. */
extern LakeBytes released_files_finish(const ReleasedFiles *files);

/*
 * Calls visitor for the files that can be deleted when the first count segments expire, including
 * their own.  A missing or damaged list is reported to guard, and leaves orphans.  arena is for
 * temporary memory.
 */
extern void segments_visit_expired(LakeArena *arena, ObjectStore *store, const LakeTable *table,
								   SegmentList segments, size_t count, DamageGuard guard,
								   FileVisitor visitor, void *arg);

/*
 * Calls visitor, possibly more than once, for the files of a table's segments and for those that
 * they list.  Passes over whatever is missing or damaged.  arena is for temporary memory.
 */
extern void segments_visit_files(LakeArena *arena, ObjectStore *store, const LakeTable *table,
								 FileVisitor visitor, void *arg);

/* Implements CleanupOps.visit_segments. */
extern void segments_visit_needed(LakeArena *arena, ObjectStore *store, const LakeTable *table,
								  bool with_contents, FileVisitor visitor, void *arg);

/* Implements CleanupOps.visit_lost_segments. */
extern void segments_visit_lost(LakeArena *arena, ObjectStore *store, const LakeTable *table,
								const BytesMap *known, FileVisitor visitor, void *arg);

#endif							/* LAKE_SEGMENT_FILES_H */
