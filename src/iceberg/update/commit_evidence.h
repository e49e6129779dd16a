/*
 * Recognizing a commit in later versions of its table.
 */
#ifndef LAKE_COMMIT_EVIDENCE_H
#define LAKE_COMMIT_EVIDENCE_H

#include "table/format.h"

/* Implements TableFormat.commit_evidence. */
extern const char *iceberg_commit_evidence(LakeArena *arena,
										   const TableUpdates *updates);

/* Implements TableFormat.match_evidence. */
extern EvidenceMatch iceberg_match_evidence(LakeArena *arena,
											const LakeTable *table,
											const char *evidence);

/* Implements TableFormat.search_files, for commits that add a snapshot. */
extern EvidenceMatch iceberg_search_manifests(LakeArena *arena, const LakeTable *table,
											  ObjectStore *store, const char *evidence);

/*
 * Describes an update that a catalog has acknowledged but not applied, as in: change to
 * reference "main".  Returns NULL if there is none.  base is the version that the updates
 * were built on, or NULL for a new table.  result may include later commits.  Allocates
 * in arena.
 */
extern const char *iceberg_find_ignored(LakeArena *arena, const TableUpdates *updates,
										const LakeTable *base, const LakeTable *result);

#endif							/* LAKE_COMMIT_EVIDENCE_H */
