/*
 * The next metadata file, out of the text of the last one.
 */
#ifndef LAKE_METADATA_WRITER_H
#define LAKE_METADATA_WRITER_H

#include "io/store.h"
#include "table/format.h"

/* where the table's new metadata files go; in arena */
extern const char *metadata_directory(LakeArena *arena, const LakeTable *table);

typedef struct NewSnapshot
{
	int64_t		id;
	int64_t		parent_id;		/* -1 none */
	int64_t		sequence_number;	/* 0 in v1 */
	int64_t		timestamp_ms;
	const char *operation;
	int			summary_count;	/* pairs: key, value, ... */
	const char *const *summary;
	const char *manifest_list;
	int32_t		schema_id;
	int64_t		first_row_id;	/* v3 */
	int64_t		added_rows;
} NewSnapshot;

/* all of it is optional: NULL, 0 or -1 */
typedef struct MetadataUpdate
{
	int64_t		last_updated_ms;	/* required; raised to the base's */
	int			snapshot_count;
	const NewSnapshot *snapshots;
	/* moved to a snapshot; created when it is new */
	const char *ref;
	int64_t		ref_snapshot_id;
	bool		ref_is_tag;		/* of a new one */
	/* retention of the ref: what is not set stays as it was */
	int64_t		max_ref_age_ms;
	int64_t		max_snapshot_age_ms;
	int64_t		min_snapshots_to_keep;
	int			dropped_count;
	const char *const *dropped; /* refs that go */
	int			removed_count;
	const int64_t *removed;		/* snapshots that go, with refs to them */
	int			property_count; /* pairs: key, value (NULL: unset), ... */
	const char *const *properties;

	/*
	 * For the snapshot log, when main moves: since when it is there (else
	 * last_updated_ms).  And where readers have seen it last, if the base is
	 * of the same change, whose entry is replaced.
	 */
	int64_t		main_since_ms;
	bool		is_main_logged;
	int64_t		seen_main_id;
} MetadataUpdate;

/*
 * The base's text with the update applied (reference, 1.4): last sequence
 * number, next row id, logs and all; members that are not concerned keep their
 * bytes.  base_location goes to the metadata log (NULL: nobody has seen the base).
 */
extern LakeBytes metadata_apply(LakeArena *arena, LakeBytes base,
								const char *base_location,
								const MetadataUpdate *update);

/*
 * Puts a metadata file for the text into a directory, named after the version
 * that follows base_location's (NULL: the first one), compressed as the text's
 * properties say; returns its location.  With a hidden name (CommitOptions) it is where the base
 * is: a file catalog knows its tables' directories, not what metadata says.
 */
extern const char *metadata_put(LakeArena *arena, ObjectStore *store,
								const char *directory,
								const char *base_location, bool hidden_name,
								LakeBytes text);

/* metadata_directory once the update's property changes have been applied */
extern const char *metadata_directory_after(LakeArena *arena,
											const LakeTable *table,
											const MetadataUpdate *update);

/* throws INVALID for names that no table property can have */
extern void metadata_check_property(const char *key);

#endif							/* LAKE_METADATA_WRITER_H */
