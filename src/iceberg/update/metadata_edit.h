/*
 * The text of a metadata file while the next one is made of it: what its members
 * were, and what they become.
 */
#ifndef LAKE_METADATA_EDIT_H
#define LAKE_METADATA_EDIT_H

#include "iceberg/commit_int.h"

#include "base/json.h"

/* members that an update may rewrite */
typedef enum EditKey
{
	EDIT_LAST_UPDATED_MS,
	EDIT_LAST_SEQUENCE_NUMBER,
	EDIT_NEXT_ROW_ID,
	EDIT_CURRENT_SNAPSHOT_ID,
	EDIT_REFS,
	EDIT_SNAPSHOTS,
	EDIT_STATISTICS,
	EDIT_PARTITION_STATISTICS,
	EDIT_SNAPSHOT_LOG,
	EDIT_METADATA_LOG,
	EDIT_PROPERTIES,
	EDIT_COUNT
} EditKey;

typedef struct MetadataEditor
{
	LakeArena  *arena;
	LakeBytes	base;
	const MetadataUpdate *update;
	int64_t		format_version;
	int64_t		base_updated_ms;
	int64_t		updated_ms;
	LakeBytes	old[EDIT_COUNT];	/* len 0: absent or null */
	LakeBuffer	new[EDIT_COUNT];
	bool		is_edited[EDIT_COUNT];
	bool		is_written[EDIT_COUNT];

	/*
	 * When snapshots go: their ids, and those of the others; both ascending,
	 * of int64_t.
	 */
	LakeBuffer	removed;
	LakeBuffer	kept;
} MetadataEditor;

/* ---- metadata_writer.c ---- */

/* the member's new text, empty; with that it is edited */
extern LakeBuffer *edit_begin(MetadataEditor *editor, EditKey key);

/* CORRUPT when the member has something else */
extern int64_t edit_old_integer(const MetadataEditor *editor, EditKey key,
								int64_t if_absent);

/* appends a comma or what else separates it from the last one, and the member */
extern void edit_append_member(LakeBuffer *out, const char **separator,
							   LakeBytes key, LakeBytes value);

/* is that the name of a member?  Writers may escape what need not be. */
extern bool edit_is_key(MetadataEditor *editor, LakeBytes raw,
						const char *name);

/* the value of a property after the update, or NULL */
extern const char *edit_property_after(MetadataEditor *editor,
									   const char *key);

/* ---- metadata_snapshots.c ---- */

/* adds snapshots, and removes others with their statistics */
extern void edit_snapshots(MetadataEditor *editor);

/* is the snapshot one that goes? */
extern bool edit_removes_snapshot(const MetadataEditor *editor, int64_t id);

/* when snapshots go: is it one of those that are left? */
extern bool edit_keeps_snapshot(const MetadataEditor *editor, int64_t id);

/* ---- metadata_refs.c: after the snapshots, in this order ---- */

extern void edit_refs(MetadataEditor *editor);
extern void edit_snapshot_log(MetadataEditor *editor);

/* base_location NULL: the base is no version that readers have seen */
extern void edit_metadata_log(MetadataEditor *editor,
							  const char *base_location);

#endif							/* LAKE_METADATA_EDIT_H */
