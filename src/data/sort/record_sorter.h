/*
 * A stable external sort of byte strings.
 */
#ifndef LAKE_RECORD_SORTER_H
#define LAKE_RECORD_SORTER_H

#include "runtime/runtime.h"

typedef struct RecordSorter RecordSorter;

/*
 * Creates a sorter in a child of arena.  It uses at most "memory" bytes, but
 * needs at least 128 kB and room for its two largest records.  Other records
 * are kept in temporary files.  After an error, it can only be destroyed.
 */
extern RecordSorter *record_sorter_create(LakeArena *arena, size_t memory);

/*
 * Adds a copy of a record.  Keys compare as unsigned bytes, and a prefix sorts
 * first.  Throws LIMIT if the record takes 1 GB or more.
 */
extern void record_sorter_add(RecordSorter *sorter, LakeBytes key,
							  LakeBytes payload);

/*
 * Fetches the next record in key order, or returns false at the end.  The
 * bytes are unaligned, and valid until the next call.  No record may be added
 * after the first call.
 */
extern bool record_sorter_next(RecordSorter *sorter, LakeBytes *key,
							   LakeBytes *payload);

/* Has the sorter written records to a temporary file? */
extern bool record_sorter_has_spilled(const RecordSorter *sorter);

/* Releases the sorter's memory and temporary files. */
extern void record_sorter_destroy(RecordSorter *sorter);

#endif							/* LAKE_RECORD_SORTER_H */
