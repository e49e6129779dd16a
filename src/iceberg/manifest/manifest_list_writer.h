/*
 * Manifest lists, written: rows of older lists as they were, and new manifests
 * with what a commit gives them, sequence numbers and row ids.
 */
#ifndef LAKE_MANIFEST_LIST_WRITER_H
#define LAKE_MANIFEST_LIST_WRITER_H

#include "codec/codec.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/manifest_writer.h"
#include "io/store.h"

/* one row: an old manifest, carried over as its list had it, or a new one */
typedef struct ListedManifest
{
	const ManifestFile *old;	/* NULL: it is a new one */
	const NewManifest *added;
} ListedManifest;

typedef struct ManifestListHeader
{
	int			format_version;
	int64_t		snapshot_id;
	int64_t		parent_id;		/* -1 none */
	int64_t		sequence_number;
	int64_t		first_row_id;	/* v3: the table's next-row-id */
} ManifestListHeader;

/*
 * Writes a list into the store's put set and returns the next row id after all
 * of its manifests (v3; else first_row_id).  What newer versions require of old
 * rows is looked up in their manifests, which may throw as reading them does.
 */
extern int64_t manifest_list_write(LakeArena *arena, ObjectStore *store,
								   const char *location,
								   const ManifestListHeader *header,
								   const ListedManifest *manifests,
								   size_t count, LakeCodec codec,
								   int32_t level);

#endif							/* LAKE_MANIFEST_LIST_WRITER_H */
