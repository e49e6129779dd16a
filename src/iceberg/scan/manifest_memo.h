/*
 * What a series of scan plans with the same table and predicate has learned about manifests.
 *
 * Consecutive snapshots share most of their manifests.  Even a cache hit costs a check of the
 * file and of the user's access to it, which adds up when every commit of a table is planned.
 */
#ifndef LAKE_MANIFEST_MEMO_H
#define LAKE_MANIFEST_MEMO_H

#include "iceberg/scan/manifest_cache.h"
#include "iceberg/scan/path_index.h"

typedef struct ManifestMemo ManifestMemo;

/* Creates an empty memo in arena, which must not outlive the table. */
extern ManifestMemo *manifest_memo_create(LakeArena *arena);

/* The next four functions do nothing, or return false, if memo is NULL. */

/* Call this between plans.  Empties the memo if it has grown much larger than a manifest list. */
extern void manifest_memo_trim(ManifestMemo *memo, const ManifestFile *manifests, size_t count);

/* Records that no file of a data manifest matches the predicate. */
extern void manifest_memo_exclude(ManifestMemo *memo, const ManifestFile *manifest);

/* Has a data manifest been excluded, or a delete manifest been loaded? */
extern bool manifest_memo_has(const ManifestMemo *memo, const ManifestFile *manifest);

/* Does the memo have a delete manifest, or room for it? */
extern bool manifest_memo_can_hold(const ManifestMemo *memo, const ManifestFile *manifest);

/*
 * Like manifest_contents_get(), for a delete manifest that the memo can hold.  The contents are
 * valid until the memo is trimmed.
 */
extern const ManifestContents *manifest_memo_deletes(ManifestMemo *memo, const LakeTable *table,
													 ObjectStore *store,
													 const ManifestFile *manifest,
													 const LakePartitionSpec **spec);

/* Returns the index of a manifest, valid until the memo is trimmed, or NULL if it has none yet. */
extern const PathIndex *manifest_memo_index(const ManifestMemo *memo, const ManifestFile *manifest);

/* Likewise, but creates the index if necessary.  See path_index_create() for a NULL result. */
extern const PathIndex *manifest_memo_add_index(ManifestMemo *memo, const ManifestFile *manifest,
												const ManifestContents *contents);

#endif							/* LAKE_MANIFEST_MEMO_H */
