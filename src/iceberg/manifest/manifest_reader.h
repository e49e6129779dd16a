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

/* A live entry.  Its pointers are valid until the next entry is read. */
typedef struct ManifestEntry
{
	FileContent content;
	LakeBytes	path;
	LakeBytes	format;			/* such as "PARQUET"; case-insensitive */
	int64_t		snapshot_id;	/* snapshot that added the file, or -1 */
	/* Data sequence number; -1 if the writer wrongly omitted it. */
	int64_t		sequence_number;
	int64_t		first_row_id;	/* -1 if unassigned */
	int64_t		record_count;	/* -1 if unknown */
	int64_t		size;			/* bytes */
	/* The remaining fields apply to delete files. */
	LakeBytes	referenced_file;	/* data is NULL if absent */
	int64_t		content_offset; /* of a deletion vector; -1 if absent */
	int64_t		content_size;
	LakeBytes	lower_path;		/* file_path bounds; data is NULL if unknown */
	LakeBytes	upper_path;
	int			equality_count;
	const int64_t *equality_ids;	/* each fits in 32 bits */
} ManifestEntry;

/* A column whose bounds and counts are to be read. */
typedef struct BoundsColumn
{
	int32_t		field_id;
	const LakeType *type;
} BoundsColumn;

/*
 * Opens a manifest until arena is reset, to read its entries with the metrics
 * of the given columns.  manifest must outlive the reader.  A spec that the
 * table lacks is parsed from the manifest's header into spec_arena.  Throws
 * MISSING, CORRUPT or UNSUPPORTED.
 */
extern ManifestReader *manifest_reader_open(LakeArena *arena,
											LakeArena *spec_arena,
											const LakeTable *table,
											ObjectStore *store,
											const ManifestFile *manifest,
											const BoundsColumn *columns,
											int column_count);

/* Returns the manifest's partition spec, owned by the table or spec_arena. */
extern const LakePartitionSpec *manifest_reader_spec(
													 const ManifestReader *reader);

/* Reads the next live entry, or returns false at the end.  Throws CORRUPT. */
extern bool manifest_reader_next(ManifestReader *reader,
								 ManifestEntry *entry);

/*
 * Appends a key for the current entry's partition.  Keys are equal if and only
 * if both the spec IDs and the partition tuples are.
 */
extern void manifest_reader_partition_key(const ManifestReader *reader,
										  LakeBuffer *key);

/* Returns the current entry's partition values, one per field, in arena. */
extern LakeValue *manifest_reader_partition(const ManifestReader *reader,
											LakeArena *arena);

/*
 * A BoundsLookup for the current entry; arg is the reader.  Returns false for
 * a column that was not passed to manifest_reader_open().  UUID bounds are
 * unknown unless lakefdw has written the file.
 */
extern bool manifest_reader_bounds(void *arg, int32_t field_id,
								   const LakeType *type, LakeBounds *bounds);

/* Likewise, but keeps all UUID bounds.  They are values of the file, if not its extremes. */
extern bool manifest_reader_recorded_bounds(const ManifestReader *reader, int32_t field_id,
											const LakeType *type, LakeBounds *bounds);

/*
 * Decodes serialized lower and upper bounds (Iceberg spec, Appendix D) into
 * *bounds, which may point into them.  Bounds that are absent, invalid, NaN
 * or reversed are marked unknown.  The counts are not changed.
 */
extern void bounds_set(LakeBounds *bounds, const LakeType *type,
					   LakeBytes lower, LakeBytes upper);

/* Sets *bounds to describe a single value, whose bytes are borrowed. */
extern void bounds_set_value(LakeBounds *bounds, const LakeType *type,
							 const LakeValue *value);

#endif							/* LAKE_MANIFEST_READER_H */
