/*
 * An Iceberg commit, expressed as requirements and updates.
 *
 * These are TableRequirement and TableUpdate of the REST catalog specification.
 * A REST catalog receives them as a request (rest_request.h); for other catalogs
 * we apply them ourselves (metadata_writer.h).
 *
 * The functions that add to a TableUpdates copy their arguments into its arena
 * and also add the requirements that the update implies.
 */
#ifndef LAKE_TABLE_UPDATE_H
#define LAKE_TABLE_UPDATE_H

#include "base/bytes.h"
#include "base/json.h"
#include "iceberg/metadata/table_history.h"
#include "iceberg/update/definition_part.h"
#include "runtime/array.h"
#include "table/changes.h"
#include "table/format.h"

typedef enum RequirementKind
{
	ASSERT_CREATE,
	ASSERT_TABLE_UUID,
	ASSERT_REF_SNAPSHOT_ID,
	ASSERT_CURRENT_SCHEMA_ID,
	ASSERT_LAST_FIELD_ID,
	ASSERT_DEFAULT_SPEC_ID,
	ASSERT_LAST_PARTITION_ID,
	ASSERT_DEFAULT_SORT_ORDER_ID
} RequirementKind;

typedef struct TableRequirement
{
	RequirementKind kind;
	const char *name;			/* the UUID or ref name, otherwise "" */
	int64_t		id;				/* expected id; -1: ref must not exist */
} TableRequirement;

/* Selects what the commit has added last, whose id a server may reassign. */
#define LAST_ADDED	(-1)

/* The comments name the members of TableUpdate that each action uses. */
typedef enum UpdateAction
{
	UPDATE_ASSIGN_UUID,			/* text */
	UPDATE_FORMAT_VERSION,		/* number */
	UPDATE_ADD_SCHEMA,			/* json; number is the last column id */
	UPDATE_SET_CURRENT_SCHEMA,	/* json; number is its id or LAST_ADDED */
	UPDATE_ADD_SPEC,			/* json; number is the last partition id */
	UPDATE_SET_DEFAULT_SPEC,	/* json; number is its id or LAST_ADDED */
	UPDATE_ADD_SORT_ORDER,		/* json */
	UPDATE_SET_DEFAULT_SORT_ORDER,	/* json; number is its id or LAST_ADDED */
	UPDATE_SET_LOCATION,		/* text */
	UPDATE_ADD_SNAPSHOT,		/* json */
	UPDATE_REMOVE_SNAPSHOTS,	/* count ids */
	UPDATE_SET_SNAPSHOT_REF,	/* ref; number is the earliest time to log */
	UPDATE_REMOVE_SNAPSHOT_REF, /* text */
	UPDATE_SET_PROPERTIES,		/* count pairs of strings: key, value */
	UPDATE_REMOVE_PROPERTIES,	/* count strings */

	/* We only receive the following from clients, and never send them. */
	UPDATE_REMOVE_SCHEMA,		/* number is its id */
	UPDATE_REMOVE_SPEC,			/* likewise */
	UPDATE_SET_STATISTICS,		/* json; number is the snapshot id */
	UPDATE_SET_PARTITION_STATISTICS,	/* likewise */
	UPDATE_REMOVE_STATISTICS,	/* number is the snapshot id */
	UPDATE_REMOVE_PARTITION_STATISTICS, /* likewise */

	/* REST has no way to bring a snapshot back from a history segment. */
	UPDATE_REINSTATE_SNAPSHOT	/* text is its JSON */
} UpdateAction;

typedef struct TableUpdate
{
	UpdateAction action;
	int			count;
	int64_t		number;
	union
	{
		const char *text;
		LakeJson   *json;		/* as it appears in table metadata */
		const SnapshotRef *ref;
		const int64_t *ids;
		const KeyValue *properties; /* without values, if they are removed */
	};
	int64_t		timestamp_ms;	/* commit time; set by updates_list() */
} TableUpdate;

/* What one commit adds to those before it in the same transaction. */
struct TableUpdates
{
	LakeArena  *arena;
	const TableUpdates *previous;	/* NULL for the first commit */
	int64_t		timestamp_ms;	/* time of the commit, since 1970 UTC */
	LAKE_ARRAY(TableRequirement) requirements;
	LAKE_ARRAY(TableUpdate) updates;
};

/* Iceberg spec, "Snapshots". */
typedef struct NewSnapshot
{
	int64_t		id;
	int64_t		parent_id;		/* -1 if none */
	int64_t		sequence_number;	/* 0 in format version 1 */
	int64_t		timestamp_ms;
	const char *operation;
	int			summary_count;	/* number of pairs */
	const KeyValue *summary;
	const char *manifest_list;
	int32_t		schema_id;
	int64_t		first_row_id;	/* these two since format version 3 */
	int64_t		added_rows;
} NewSnapshot;

/*
 * Starts the updates of a commit in arena.  head is the table after the
 * previous updates, if any, which must outlive the result.  A NULL head means
 * that the table is being created.  Pass the same head to the functions below.
 */
extern TableUpdates *updates_create(LakeArena *arena, const LakeTable *head,
									const TableUpdates *previous,
									int64_t timestamp_ms);

/* Requires that a ref is at snapshot_id, or for -1 that it does not exist. */
extern void updates_require_ref(TableUpdates *updates, const char *name,
								int64_t snapshot_id);

/*
 * Adds an update that has no function of its own.  Anything it points to must
 * already be in the arena of updates.
 */
extern void updates_add(TableUpdates *updates, TableUpdate update);

/*
 * Makes a schema, partition spec or sort order current, and sets its id.
 * version must be in the arena of updates.  last_id is the table's last column or
 * partition field id.  Returns false if an equivalent version is current already.
 */
extern bool updates_set_part(TableUpdates *updates, const LakeTable *head,
							 DefinitionPart part, LakeJson *version, int32_t last_id);

/* Requires that the definition and its last assigned ids are still those of head. */
extern void updates_require_definition(TableUpdates *updates, const LakeTable *head);

/* The actions that add a version of each part, and that make one current */
extern const UpdateAction part_add_actions[PART_COUNT];
extern const UpdateAction part_select_actions[PART_COUNT];

/* Returns the part of which an update selects a version, or PART_COUNT. */
extern DefinitionPart update_selected_part(const TableUpdate *update);

/* Adds a snapshot, whose time becomes that of the commit.  No ref moves. */
extern void updates_add_snapshot(TableUpdates *updates, const LakeTable *head,
								 const NewSnapshot *snapshot);

/* Adds a snapshot that another writer has built, whose schema need not be current. */
extern void updates_restore_snapshot(TableUpdates *updates, const LakeTable *head,
									 const NewSnapshot *snapshot);

/*
 * Removes snapshots, requiring that none of head's refs has moved.  REST cannot
 * require that no ref or snapshot has been added, so check the metadata that
 * the catalog returns before deleting any files.
 */
extern void updates_remove_snapshots(TableUpdates *updates, const LakeTable *head,
									 const int64_t *ids, int count);

/* Puts the JSON of a snapshot that the table once had back into its metadata. */
extern void updates_reinstate_snapshot(TableUpdates *updates, LakeBytes json);

/* Creates or replaces a ref.  Retention settings of -1 keep head's values. */
extern void updates_set_ref(TableUpdates *updates, const LakeTable *head,
							const SnapshotRef *ref);

/* Creates or moves a branch, keeping its retention settings. */
extern void updates_move_branch(TableUpdates *updates, const LakeTable *head,
								const char *name, int64_t snapshot_id);

/* Removes one of head's refs. */
extern void updates_remove_ref(TableUpdates *updates, const SnapshotRef *ref);

/*
 * Changes table properties, given as count pairs of key and value.  A NULL value
 * removes the property.  Throws INVALID for a reserved or empty key.
 */
extern void updates_change_properties(TableUpdates *updates,
									  const KeyValue *pairs, int count);

/* Returns true if no commit of the chain, which may be NULL, has an update. */
extern bool updates_are_empty(const TableUpdates *updates);

/* Returns the updates of the whole chain in order, as an array in arena. */
extern const TableUpdate *updates_list(LakeArena *arena,
									   const TableUpdates *updates, size_t *count);

/* Returns what the whole chain requires of its base, as an array in arena. */
extern const TableRequirement *updates_requirements(LakeArena *arena,
													const TableUpdates *updates,
													size_t *count);

/*
 * Returns the first requirement that table does not meet, in arena, or NULL if
 * it meets them all.  table is NULL if it does not exist.
 */
extern const TableRequirement *updates_find_unmet(LakeArena *arena,
												  const TableUpdates *updates,
												  const LakeTable *table);

/* Likewise tests one requirement. */
extern bool requirement_is_met(LakeArena *arena, const TableRequirement *requirement,
							   const LakeTable *table);

/* Returns the REST name of a requirement, such as "assert-create". */
extern const char *requirement_type(RequirementKind kind);

/* Adds a ref's members to object.  Iceberg spec, "Snapshot References". */
extern void snapshot_ref_to_json(LakeJson *object, const SnapshotRef *ref);

/* Do two refs have the same type and retention settings? */
extern bool snapshot_ref_same_settings(const SnapshotRef *a, const SnapshotRef *b);

#endif							/* LAKE_TABLE_UPDATE_H */
