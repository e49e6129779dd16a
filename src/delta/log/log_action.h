/*
 * The actions that make up Delta commits and checkpoints.
 *
 * Delta protocol, "Actions" and "Deletion Vectors".
 */
#ifndef LAKE_LOG_ACTION_H
#define LAKE_LOG_ACTION_H

#include "base/bytes.h"
#include "base/bytes_pool.h"
#include "io/store.h"
#include "table/task.h"

/* A larger JSON file in the log throws LIMIT. */
#define DELTA_MAX_COMMIT_BYTES ((size_t) 1000 << 20)

typedef enum ActionKind
{
	ACTION_ADD,
	ACTION_REMOVE,
	ACTION_METADATA,
	ACTION_PROTOCOL,
	ACTION_TXN,
	ACTION_DOMAIN,
	ACTION_SIDECAR,
	ACTION_COMMIT_INFO,
	ACTION_CDC,
	ACTION_KINDS
} ActionKind;

#define ACTION_BIT(kind) (1u << (kind))
#define FILE_ACTIONS (ACTION_BIT(ACTION_ADD) | ACTION_BIT(ACTION_REMOVE))
#define HEADER_ACTIONS (ACTION_BIT(ACTION_METADATA) | ACTION_BIT(ACTION_PROTOCOL))

/* The key of each kind in a commit, which is also its column in a checkpoint */
extern const char *const action_names[ACTION_KINDS];

/* The baseRowId and defaultRowCommitVersion of a file (Delta protocol, "Row Tracking") */
typedef struct RowIds
{
	bool		is_assigned;
	int64_t		base;
	int64_t		version;		/* -1 if absent */
} RowIds;

/* Members of type LakeBytes are JSON texts, whose data is NULL if they are absent. */
typedef struct DeltaAction
{
	ActionKind	kind;
	LakeBytes	body;			/* the whole action, unless it is a file
								 * action */

	/* The rest is for add and remove. */
	const char *uri;			/* percent-encoded, and usually relative */
	int64_t		size;			/* bytes; -1 if absent */
	int64_t		time_ms;		/* modificationTime or deletionTimestamp */
	bool		changes_data;
	LakeBytes	partition;
	LakeBytes	stats;
	LakeBytes	vector;			/* deletion vector descriptor */
	LakeBytes	tags;
	LakeBytes	clustering;		/* clusteringProvider */
	RowIds		row_ids;
} DeltaAction;

/* A request for some kinds of actions.  Callers embed it in their own state. */
typedef struct ActionVisitor
{
	unsigned	kinds;			/* made of ACTION_BIT(); visit may clear some */

	/* action and scratch are valid only during the call. */
	void		(*visit) (struct ActionVisitor *visitor, LakeArena *scratch,
						  const DeltaAction *action);
} ActionVisitor;

/*
 * Visits the actions in newline-delimited JSON, from the last to the first.
 * Unknown actions and fields are ignored.  Throws CORRUPT.
 */
extern void actions_parse(LakeArena *arena, LakeBytes text, ActionVisitor *visitor);

/* actions_parse() for a file.  Returns false if it does not exist. */
extern bool actions_read(LakeArena *arena, ObjectStore *store, const char *location,
						 ActionVisitor *visitor);

/* Returns a copy of an action whose strings are in pool. */
extern DeltaAction action_copy(BytesPool *pool, const DeltaAction *action);

/* Appends an action as one line of a commit. */
extern void action_append(LakeBuffer *out, const DeltaAction *action);

/* Appends only the object that has the action's members. */
extern void action_append_body(LakeBuffer *out, const DeltaAction *action);

/* Returns the location, in arena, that a URI in the log of a table refers to. */
extern char *action_location(LakeArena *arena, const char *table_location, const char *uri);

/* The inverse of action_location(), for a location within the table's directory. */
extern char *action_uri(LakeArena *arena, const char *table_location, const char *location);

/*
 * Returns, in arena, what identifies a logical file: its location and its
 * deletion vector, which may be absent.  Throws CORRUPT.
 */
extern LakeBytes logical_file_key(LakeArena *arena, const char *location, LakeBytes vector);

/* logical_file_key() for a file action. */
extern LakeBytes action_key(LakeArena *arena, const char *table_location,
							const DeltaAction *action);

/* Returns the Z85 text, in arena, by which a descriptor refers to a file's UUID. */
extern const char *vector_encode_uuid(LakeArena *arena, const uint8_t uuid[16]);

/* Converts a deletion vector descriptor, allocating in arena.  Throws CORRUPT. */
extern DeleteFile *vector_descriptor_parse(LakeArena *arena, const char *table_location,
										   LakeBytes vector);

#endif							/* LAKE_LOG_ACTION_H */
