/*
 * Snapshots, parsed one at a time out of the metadata text.
 */
#ifndef LAKE_SNAPSHOT_H
#define LAKE_SNAPSHOT_H

#include "base/bytes.h"
#include "iceberg/metadata/iceberg_table.h"
#include "table/format.h"

/* the current snapshot, or another one in arena; NULL: the table has none such */
extern const LakeSnapshot *iceberg_find_snapshot(LakeArena *arena,
												 const LakeTable *table,
												 int64_t snapshot_id);

/* the JSON of a snapshot; len 0: the table has none such */
extern LakeBytes snapshot_find_text(const LakeTable *table,
									int64_t snapshot_id);

/* ids of snapshots, of int64_t: has one, once they are sorted */
extern void snapshot_ids_sort(LakeBuffer *ids);
extern bool snapshot_ids_have(const LakeBuffer *ids, int64_t id);

/*
 * The two members of a snapshot's JSON that checks over all snapshots need;
 * stops when both are found.  sequence_number may be NULL, for who does not
 * need it, and is 0 when it is absent.
 */
extern void snapshot_scan(LakeBytes text, int64_t *id,
						  int64_t *sequence_number);

/* a whole snapshot, whose id has been found to be that */
extern IcebergSnapshot *snapshot_parse(LakeArena *arena, LakeBytes text,
									   int64_t id);

/* milliseconds since 1970 */
extern int64_t iceberg_now_ms(void);

#endif							/* LAKE_SNAPSHOT_H */
