/*
 * Manifest lists: the manifests of a snapshot with what planning needs to pass
 * over them unread.
 */
#ifndef LAKE_MANIFEST_LIST_H
#define LAKE_MANIFEST_LIST_H

#include "iceberg/metadata/properties.h"
#include "io/store.h"
#include "table/format.h"

extern void iceberg_totals(LakeArena *arena, ObjectStore *store,
						   const LakeSnapshot *snapshot, IcebergTotals *totals);

/* of the values of one partition field in a manifest */
typedef struct FieldSummary
{
	bool		has_null;		/* false: surely none is NULL */
	bool		has_nan;		/* false: surely none is NaN */
	bool		nan_is_known;	/* the list says has_nan */
	LakeBytes	lower;			/* data NULL: unknown */
	LakeBytes	upper;
} FieldSummary;

typedef struct ManifestFile
{
	const char *path;
	int64_t		length;			/* bytes; -1 unknown */
	int32_t		spec_id;		/* -1: only the manifest says it */
	bool		has_deletes;	/* content is 1 */
	int64_t		sequence_number;
	int64_t		min_sequence_number;	/* of live files' data */
	int64_t		snapshot_id;	/* that added the manifest; -1 unknown */
	int64_t		first_row_id;	/* -1 none */
	int64_t		added_files;	/* -1 unknown, as are the next */
	int64_t		existing_files;
	int64_t		deleted_files;
	int64_t		added_rows;
	int64_t		existing_rows;
	int64_t		deleted_rows;
	int64_t		live_files;		/* added and existing */
	int64_t		live_rows;
	LakeBytes	key_metadata;	/* data NULL: none */
	bool		has_summaries;	/* false: the list has none, not even 0 */
	int			summary_count;	/* 0: nothing is known */
	const FieldSummary *summaries;	/* in order of the spec's fields */
} ManifestFile;

/* the manifests of a snapshot, in arena */
extern const ManifestFile *manifest_list_read(LakeArena *arena,
											  ObjectStore *store,
											  const LakeSnapshot *snapshot,
											  size_t *count);

#endif							/* LAKE_MANIFEST_LIST_H */
