/*
 * Writing of manifest lists (Iceberg spec, "Manifest Lists").
 */
#ifndef LAKE_MANIFEST_LIST_WRITER_H
#define LAKE_MANIFEST_LIST_WRITER_H

#include "codec/codec.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/manifest_writer.h"
#include "io/store.h"

/*
 * A manifest to list: either an entry of an earlier list or a new manifest.
 */
typedef struct ListedManifest
{
	const ManifestFile *old;	/* if NULL, "added" is used */
	const NewManifest *added;
} ListedManifest;

typedef struct ManifestListHeader
{
	int			format_version;
	int64_t		snapshot_id;
	int64_t		parent_id;		/* -1 if none */
	int64_t		sequence_number;
	int64_t		first_row_id;	/* v3: the table's next-row-id */
} ManifestListHeader;

/*
 * Writes a list of count manifests as an uncommitted file of the store, using
 * arena for temporary memory.  Returns the table's new next-row-id, which is
 * header->first_row_id before v3.
 *
 * If an old entry lacks a required value, its manifest is read, which can
 * throw MISSING or CORRUPT.  Throws LIMIT for too many manifests or row IDs.
 */
extern int64_t manifest_list_write(LakeArena *arena, ObjectStore *store,
								   const char *location,
								   const ManifestListHeader *header,
								   const ListedManifest *manifests,
								   size_t count, LakeCodec codec,
								   int32_t level);

#endif							/* LAKE_MANIFEST_LIST_WRITER_H */
