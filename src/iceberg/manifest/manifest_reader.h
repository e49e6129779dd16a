/*
 * A manifest as scan planning and conflict detection see it: validated live
 * entries in a compact form, with typed bounds for selected columns.
 */
#ifndef LAKE_MANIFEST_READER_H
#define LAKE_MANIFEST_READER_H

#include "base/bytes.h"
#include "compute/predicate_bounds.h"
#include "compute/transform.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list.h"
#include "io/store.h"
#include "table/format.h"
#include "types/type.h"
#include "types/value.h"

typedef struct ManifestReader ManifestReader;

/* a live entry; bytes are borrowed until the reader's next call */
typedef struct ManifestEntry
{
	FileContent content;
	LakeBytes	path;
	LakeBytes	format;			/* "PARQUET", in any case */
	int64_t		snapshot_id;	/* that added the file */
	/* data sequence number; -1: missing, though it must not be */
	int64_t		sequence_number;
	int64_t		first_row_id;	/* -1 none */
	int64_t		record_count;	/* -1 unknown */
	int64_t		size;			/* bytes */
	/* of delete files */
	LakeBytes	referenced_file;	/* data NULL: none */
	int64_t		content_offset; /* -1 none */
	int64_t		content_size;
	LakeBytes	lower_path;		/* bounds of file_path, data NULL: unknown */
	LakeBytes	upper_path;
	int			equality_count;
	const int64_t *equality_ids;	/* each fits in 32 bits */
} ManifestEntry;

/* a column whose bounds a predicate asks for */
typedef struct BoundsColumn
{
	int32_t		field_id;
	const LakeType *type;
} BoundsColumn;

/*
 * Opens a manifest for reading in arena.  A spec that the table metadata lacks
 * is taken from the manifest's header and lives in spec_arena.
 */
extern ManifestReader *manifest_reader_open(LakeArena *arena,
											LakeArena *spec_arena,
											const LakeTable *table,
											ObjectStore *store,
											const ManifestFile *manifest,
											const BoundsColumn *columns,
											int column_count);
extern const LakePartitionSpec *manifest_reader_spec(
													 const ManifestReader *reader);

/* the next entry that is not DELETED; false at the end */
extern bool manifest_reader_next(ManifestReader *reader,
								 ManifestEntry *entry);

/* appends bytes that are equal exactly for equal (spec id, partition tuple) */
extern void manifest_reader_partition_key(const ManifestReader *reader,
										  LakeBuffer *key);

/* the current entry's partition tuple, one value a field, in arena */
extern LakeValue *manifest_reader_partition(const ManifestReader *reader,
											LakeArena *arena);

/* a BoundsLookup for the current entry; arg is the reader */
extern bool manifest_reader_bounds(void *arg, int32_t field_id,
								   const LakeType *type, LakeBounds *bounds);

/* sets the bounds of a column from their bytes, if they can be believed */
extern void bounds_set(LakeBounds *bounds, const LakeType *type,
					   LakeBytes lower, LakeBytes upper);

/* bounds of a column that has that value only */
extern void bounds_set_value(LakeBounds *bounds, const LakeType *type,
							 const LakeValue *value);

#endif							/* LAKE_MANIFEST_READER_H */
