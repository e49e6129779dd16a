/*
 * Lookup and on-demand parsing of snapshots (Iceberg spec, "Snapshots").
 */
#ifndef LAKE_SNAPSHOT_H
#define LAKE_SNAPSHOT_H

#include "base/bytes.h"
#include "iceberg/metadata/iceberg_table.h"
#include "table/format.h"

/*
 * Returns the snapshot with this ID, or NULL if none.  The current snapshot is
 * owned by the table; any other is parsed into arena, which can throw
 * CORRUPT.
 */
extern const LakeSnapshot *iceberg_find_snapshot(LakeArena *arena,
												 const LakeTable *table,
												 int64_t snapshot_id);

/*
 * Returns a snapshot's JSON, owned by the table, or empty text if not found.
 */
extern LakeBytes snapshot_find_text(const LakeTable *table,
									int64_t snapshot_id);

/* Likewise, but also looks in the history segments, which stay open until holder is reset. */
extern LakeBytes snapshot_fetch_text(LakeArena *holder, const LakeTable *table, ObjectStore *store,
									 int64_t snapshot_id);

/* Sorts a buffer of int64_t snapshot IDs in place. */
extern void snapshot_ids_sort(LakeBuffer *ids);

/* Does a buffer sorted by snapshot_ids_sort() contain id? */
extern bool snapshot_ids_contain(const LakeBuffer *ids, int64_t id);

/*
 * Extracts the ID and sequence number (0 if absent) from a snapshot's JSON
 * without parsing the rest.  sequence_number may be NULL if it is not needed.
 * Throws CORRUPT if there is no valid ID.
 */
extern void snapshot_scan(LakeBytes text, int64_t *id,
						  int64_t *sequence_number);

/*
 * Parses a snapshot's JSON into arena.  id is the ID that snapshot_scan()
 * found in it.  Throws CORRUPT or LIMIT.
 */
extern IcebergSnapshot *snapshot_parse(LakeArena *arena, LakeBytes text,
									   int64_t id);

#endif							/* LAKE_SNAPSHOT_H */
