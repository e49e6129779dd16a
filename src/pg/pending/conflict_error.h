/*
 * Reporting conflicts with concurrent commits as serialization failures.
 */
#ifndef LAKE_CONFLICT_ERROR_H
#define LAKE_CONFLICT_ERROR_H

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"

/*
 * Counts a conflict and throws 40001.  base is the version that the
 * transaction read, table its pending changes (or NULL), and latest the
 * current version.  kind is a ConflictKind or ServerConflict, and
 * reason a full sentence in UTF-8 for the DETAIL.
 */
[[noreturn]] extern void conflict_throw(const LakeRelation *base,
										const PendingTable *table,
										const LakeTable *latest, int kind,
										const char *reason);

#endif							/* LAKE_CONFLICT_ERROR_H */
