/*
 * The text of a metadata file while the next one is made of it: what its members
 * were, and what they become.
 */
#ifndef LAKE_METADATA_EDIT_H
#define LAKE_METADATA_EDIT_H

#include "base/bytes.h"
#include "iceberg/update/metadata_writer.h"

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

#endif							/* LAKE_METADATA_EDIT_H */
