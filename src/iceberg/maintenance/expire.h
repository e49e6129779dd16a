/*
 * Which snapshots and refs of a table are too old to be kept.
 */
#ifndef LAKE_EXPIRE_H
#define LAKE_EXPIRE_H

#include "table/format.h"

typedef struct ExpiryRules
{
	int64_t		now_ms;
	int64_t		older_than_ms;	/* ICEBERG_NONE: as the table's properties say */
	int64_t		retain_last;	/* of each branch; 0: as the properties say */
	/* snapshots that go whatever their age */
	int			named_count;
	const int64_t *named;
} ExpiryRules;

typedef struct Expiry
{
	int			snapshot_count;
	const int64_t *snapshots;	/* oldest first */
	int64_t		newest_ms;		/* time of the last of them */
	int			ref_count;
	const char *const *refs;

	/*
	 * A named one that refs which stay are at, and their names, quoted;
	 * nothing expires then.  NULL: there is none.
	 */
	int64_t		needed_id;
	const char *needed_by;
} Expiry;

/*
 * Decides by the metadata alone; the result is on arena.  Throws UNDEFINED for a
 * named snapshot that the table does not have, INVALID for properties that
 * cannot be understood.
 */
extern const Expiry *iceberg_find_expired(LakeArena *arena,
										  const LakeTable *table,
										  const ExpiryRules *rules);

/* false where files may belong to other tables too (gc.enabled) */
extern bool iceberg_allows_deletion(const LakeTable *table);

#endif							/* LAKE_EXPIRE_H */
