/*
 * Recording in a snapshot's summary what its statements read.
 *
 * An upsert that only inserts looks like an append.  Its filters are kept so that
 * a cherry-pick can validate it as COMMIT did.
 */
#ifndef LAKE_RECORDED_READS_H
#define LAKE_RECORDED_READS_H

#include "table/changes.h"
#include "table/format.h"

/* The value of SUMMARY_READS if any change of the table's rows is a conflict */
#define RECORDED_ALL_ROWS "all"

/* The value of SUMMARY_READS for a statement that might have read any row */
#define RECORDED_ANY_FILTER "[['ums',['true']]]"

/* The longest value, in bytes.  Every version of the metadata repeats it. */
#define RECORDED_MAX_SIZE 16384

/*
 * Returns the value of SUMMARY_READS, in arena, or NULL if no read can cause a
 * conflict.  The filters are widened until the value has at most max_size bytes.
 */
extern const char *recorded_reads_encode(LakeArena *arena, const ChangeSet *changes,
										 size_t max_size);

/*
 * Sets the reads of changes, in arena, from a value of SUMMARY_READS other than
 * RECORDED_ALL_ROWS.  A condition that does not fit schema matches every row.  Throws
 * CORRUPT if the value is malformed.
 */
extern void recorded_reads_decode(LakeArena *arena, const LakeSchema *schema, const char *text,
								  ChangeSet *changes);

/*
 * Validates a value of SUMMARY_READS by comparing its snapshot with the current one,
 * which need not be related to it.  Returns NULL, or a sentence in arena that describes
 * the conflict.  Unlike COMMIT, this regards rows that a compaction has moved as new.
 */
extern const char *recorded_reads_compare(LakeArena *arena, const LakeTable *table,
										  ObjectStore *store,
										  const LakeSnapshot *snapshot, const char *text);

#endif							/* LAKE_RECORDED_READS_H */
