/*
 * Selecting the snapshots and refs to expire.
 */
#ifndef LAKE_EXPIRE_H
#define LAKE_EXPIRE_H

#include "table/format.h"

/* The caller's retention settings. Times are Unix milliseconds. */
typedef struct ExpiryRules
{
	int64_t		now_ms;
	int64_t		older_than_ms;	/* ICEBERG_NONE to use the table property */
	int64_t		retain_last;	/* per branch; 0 to use the table property */
	/* Measure age from when a snapshot was superseded, not from its commit? */
	bool		ages_when_superseded;
	/* ids of snapshots to expire regardless of their age */
	int			named_count;
	const int64_t *named;
	/* snapshots to keep regardless of any retention setting */
	int64_t		keep_since_ms;	/* those of this time or later; 0 for none */
	int			kept_count;
	const int64_t *kept;		/* ids, which need not exist */
} ExpiryRules;

/* The snapshots and refs that have expired. */
typedef struct Expiry
{
	int			snapshot_count;
	const int64_t *snapshots;	/* oldest first */
	int64_t		newest_ms;		/* timestamp of the last one */
	int			ref_count;
	const char *const *refs;

	/*
	 * If retained refs point to a named snapshot, these are its id and their
	 * quoted names, and nothing expires. Otherwise needed_by is NULL.
	 */
	int64_t		needed_id;
	const char *needed_by;
} Expiry;

/*
 * Applies the retention rules without reading any files. The result is in
 * arena. Throws UNDEFINED if a named snapshot does not exist, and INVALID for
 * a malformed retention property.
 */
extern const Expiry *iceberg_find_expired(LakeArena *arena,
										  const LakeTable *table,
										  const ExpiryRules *rules);

/* Returns gc.enabled, which is false if other tables may share the files. */
extern bool iceberg_allows_deletion(const LakeTable *table);

#endif							/* LAKE_EXPIRE_H */
