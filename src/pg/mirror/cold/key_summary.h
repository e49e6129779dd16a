/*
 * The summary of a transparent table's keys, as stored in lake_private.key_summaries.
 *
 * For each key it is a set of fingerprints, which includes those of all cold rows.  If the key has
 * positions, it also has a range that includes theirs.
 */
#ifndef LAKE_KEY_SUMMARY_H
#define LAKE_KEY_SUMMARY_H

#include "utils/snapshot.h"
#include "utils/tuplesort.h"

#include "pg/mirror/cold/cold_keys.h"

/* The summary under one snapshot, which must stay registered */
typedef struct KeySummary
{
	Oid			target;
	Snapshot	snapshot;
	bool		is_trusted;		/* false after another engine's commit */
} KeySummary;

extern KeySummary key_summary_open(Oid target, Snapshot snapshot);

/* Might a cold row have a fingerprint?  It might if that key has no trusted summary. */
extern bool key_summary_may_have(const KeySummary *summary, int64 signature, uint64 fingerprint);

/* Likewise for a position in a range.  This is faster, and suffices for most ascending keys. */
extern bool key_summary_may_overlap(const KeySummary *summary, int64 signature, KeyRange range);

/* The remaining functions use the latest state.  Those that change it must exclude refreshes. */

/* Does a key have a summary, whether trusted or not? */
extern bool key_summary_exists(Oid target, int64 signature);

/*
 * Adds the values of a finished sort of bigints to a key's summary, which it creates if needed.
 * range has the positions of the same rows, and is NULL if the key has none.
 */
extern void key_summary_add(Oid target, int64 signature, Tuplesortstate *fingerprints,
							const KeyRange *range);

/* Does any key but the listed ColdKeys have a summary? */
extern bool key_summary_has_others(Oid target, const List *keys);

/* Removes the summaries of all keys but the listed ColdKeys. */
extern void key_summary_keep(Oid target, const List *keys);

#endif							/* LAKE_KEY_SUMMARY_H */
