/*
 * The live entries of a manifest as planning wants them: parsed once, kept in
 * the store's cache, shared by all plans that are made from it.
 */
#ifndef LAKE_MANIFEST_CACHE_H
#define LAKE_MANIFEST_CACHE_H

#include "compute/transform.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/manifest_reader.h"
#include "iceberg/scan/packed_bounds.h"
#include "io/store.h"
#include "table/format.h"
#include "types/value.h"

/* a partition tuple that occurs in a manifest */
typedef struct ManifestTuple
{
	uint32_t	index;			/* among the manifest's tuples */
	LakeBytes	key;			/* see manifest_reader_partition_key */
	const LakeValue *values;
} ManifestTuple;

typedef struct ManifestDataFile
{
	const char *path;
	const char *format;			/* NULL: Parquet */
	/* as in ManifestEntry */
	int64_t		record_count;
	int64_t		size;
	int64_t		sequence_number;
	int64_t		first_row_id;
	const ManifestTuple *tuple;
} ManifestDataFile;

typedef struct ManifestDeleteFile
{
	ManifestEntry entry;
	const ManifestTuple *tuple;
} ManifestDeleteFile;

/* live entries; shared, and unchanged but for bounds that are added */
typedef struct ManifestContents
{
	LakeArena  *arena;			/* owns all of it */
	ManifestFile listed;		/* what the entries inherited */
	LakePartitionSpec spec;		/* a copy, for comparison */
	size_t		file_count;
	const ManifestDataFile *files;
	size_t		delete_count;	/* entries that are deletes */
	const ManifestDeleteFile *deletes;
	size_t		tuple_count;
	/* the data files' values of the spec's fields of known types */
	int			tuple_bounds_count;
	const PackedBounds **tuple_bounds;
	struct ManifestColumn *columns; /* bounds of columns, so far */
} ManifestContents;

/*
 * The manifest's contents, parsed now or before, held for holder; its spec as
 * manifest_reader_open finds it.  They have the bounds of the columns given.
 */
extern const ManifestContents *manifest_contents_get(LakeArena *holder,
													 LakeArena *spec_arena,
													 const LakeTable *table,
													 ObjectStore *store,
													 const ManifestFile *manifest,
													 const BoundsColumn *columns,
													 int column_count,
													 const LakePartitionSpec **spec);

/* of a column that the contents were asked for with */
extern const PackedBounds *manifest_contents_bounds(
													const ManifestContents *contents,
													const BoundsColumn *column);

#endif							/* LAKE_MANIFEST_CACHE_H */
