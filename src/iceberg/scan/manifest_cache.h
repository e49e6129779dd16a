/*
 * Cache of parsed manifests, shared between scan plans.
 */
#ifndef LAKE_MANIFEST_CACHE_H
#define LAKE_MANIFEST_CACHE_H

#include "compute/transform.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/manifest_reader.h"
#include "iceberg/scan/packed_bounds.h"
#include "io/file_window.h"
#include "io/store.h"
#include "table/format.h"
#include "types/value.h"

/* A distinct partition tuple of a manifest. */
typedef struct ManifestTuple
{
	uint32_t	index;			/* zero-based number within the manifest */
	LakeBytes	key;			/* see manifest_reader_partition_key */
	const LakeValue *values;
} ManifestTuple;

typedef struct ManifestDataFile
{
	const char *path;
	const char *format;			/* NULL for Parquet and Avro */
	/* See ManifestEntry for the next five fields. */
	int64_t		record_count;
	int64_t		size;
	int64_t		sequence_number;
	int64_t		first_row_id;
	int64_t		snapshot_id;
	const ManifestTuple *tuple;
} ManifestDataFile;

typedef struct ManifestDeleteFile
{
	ManifestEntry entry;
	const ManifestTuple *tuple;
} ManifestDeleteFile;

/*
 * The live entries of a manifest.  They are shared and immutable, except that
 * bounds for more columns can be added.
 */
typedef struct ManifestContents
{
	LakeArena  *arena;			/* owns this struct and all it points to */
	ManifestFile listed;		/* list entry that supplied inherited values */
	LakePartitionSpec spec;		/* copy, for validating cache hits */
	size_t		file_count;
	const ManifestDataFile *files;	/* may be NULL; see manifest_index_get() */
	double		row_count;		/* sum of their known record counts */
	size_t		delete_count;	/* number of delete files */
	const ManifestDeleteFile *deletes;
	size_t		tuple_count;
	/* Partition values of the data files, for each field of known type. */
	int			tuple_bounds_count;
	const PackedBounds **tuple_bounds;
	struct ManifestColumn *columns; /* column bounds loaded so far */
} ManifestContents;

/*
 * Returns a manifest's contents, including bounds for the given columns, from
 * the cache if possible.  They are valid until holder is reset.  *spec is set
 * to the manifest's partition spec.  See manifest_reader_open() for
 * spec_arena and errors; this also throws LIMIT for too many files.
 */
extern const ManifestContents *manifest_contents_get(LakeArena *holder,
													 LakeArena *spec_arena,
													 const LakeTable *table,
													 ObjectStore *store,
													 const ManifestFile *manifest,
													 const BoundsColumn *columns,
													 int column_count,
													 const LakePartitionSpec **spec);

/*
 * Like manifest_contents_get(), but the result may lack the data files and their
 * partitions, and then has only their number and bounds, which do not support
 * packed_bounds_get().  That takes 17 bytes per file and integer column.
 */
extern const ManifestContents *manifest_index_get(LakeArena *holder, const LakeTable *table,
												  ObjectStore *store, const ManifestFile *manifest,
												  const BoundsColumn *columns, int column_count);

/* Like manifest_contents_get() without columns, but bypasses the cache. */
extern const ManifestContents *manifest_contents_read(LakeArena *arena, LakeArena *spec_arena,
													  const LakeTable *table, ObjectStore *store,
													  const ManifestFile *manifest,
													  const LakePartitionSpec **spec);

/* Might the contents of those of count manifests that list data files exceed the cache? */
extern bool manifests_exceed_cache(const ObjectStore *store, const ManifestFile *manifests,
								   size_t count);

/*
 * Borrows the bounds of a column that was passed to manifest_contents_get().
 */
extern const PackedBounds *manifest_contents_bounds(
													const ManifestContents *contents,
													const BoundsColumn *column);

/* Adds a manifest to window if manifest_contents_get() would have to read it. */
extern void manifest_contents_prefetch(FileWindow *window, ObjectStore *store,
									   const ManifestFile *manifest,
									   const BoundsColumn *columns, int column_count);

/* Likewise for manifest_index_get(). */
extern void manifest_index_prefetch(FileWindow *window, ObjectStore *store,
									const ManifestFile *manifest,
									const BoundsColumn *columns, int column_count);

#endif							/* LAKE_MANIFEST_CACHE_H */
