/*
 * Fields whose first values were written by rewriting the table.
 *
 * If a new field's default cannot be stored in the schema, it is written into the
 * rows of all branches instead.  Older snapshots still have files without the
 * field, so a table property records what those rows should show.  Other engines
 * ignore the property.  It must therefore never apply to the head of a branch, and
 * such files must be rewritten when they return to one.
 */
#ifndef LAKE_BACKFILL_H
#define LAKE_BACKFILL_H

#include "table/format.h"
#include "table/history.h"
#include "table/task.h"

/* All properties of this module start with this. */
#define BACKFILL_PREFIX "lakefdw.backfill."

/* The property value if rows got different values, or one without a JSON form. */
#define BACKFILL_UNKNOWN "unknown"

/* A property that is set once a generated column has received a new expression. */
#define BACKFILL_REGENERATED BACKFILL_PREFIX "regenerated"

typedef struct Backfills Backfills;

/*
 * Returns the key, in arena, of the property that holds a field's value.  Iceberg
 * spec, "JSON single-value serialization".
 */
extern const char *backfill_key(LakeArena *arena, int32_t field_id);

/*
 * Sets pair to a property, in arena, which says that a snapshot has received the
 * files of source, and so may lack fields of its own schema.
 */
extern void backfill_link_snapshot(const Backfills *backfills, LakeArena *arena,
								   int64_t snapshot_id, const LakeSnapshot *source,
								   KeyValue *pair);

/* Reads the properties into arena.  Returns NULL if the table has none. */
extern const Backfills *backfills_load(LakeArena *arena, const LakeTable *table);

/* Is BACKFILL_REGENERATED set? */
extern bool backfills_regenerated(const Backfills *backfills);

/* Was this top-level field backfilled? */
extern bool backfills_contain(const Backfills *backfills, int32_t field_id);

/*
 * Prepares a copy of a top-level field for reading the files of a snapshot, which
 * may be NULL.  If the snapshot is older than the field's backfill, sets its
 * initial_default or has_unknown_default, and returns true.  Otherwise undoes an
 * earlier call.  The default is in the arena of backfills, which may be NULL.
 */
extern bool backfills_apply(const Backfills *backfills, const LakeSnapshot *snapshot,
							LakeField *field);

/*
 * Returns the field whose default applies to a file that lacks it.  If
 * backfills_apply() has set the default but the file was added after the backfill,
 * that is a copy in arena without a default.
 */
extern const LakeField *backfill_field_in_file(LakeArena *arena, const LakeField *field,
											   const ScanTask *task);

/*
 * Returns *count pairs of a key and NULL, in the arena of backfills, for the
 * properties that are no longer needed once some snapshots of index have expired.
 * A dropped field needs its property while a snapshot can show it.
 */
extern const KeyValue *backfills_expire(const Backfills *backfills, const SnapshotIndex *index,
										const int64_t *expired, int expired_count,
										int *count);

#endif							/* LAKE_BACKFILL_H */
