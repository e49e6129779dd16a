/*
 * Reporting conflicts with concurrent commits as serialization failures.
 */
#ifndef LAKE_CONFLICT_ERROR_H
#define LAKE_CONFLICT_ERROR_H

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"

/*
 * Counts a conflict and throws 40001.  base is the version that the
 * transaction read, table its pending changes (or NULL), and location the
 * current metadata file.  kind is a ConflictKind or ServerConflict, and
 * reason a full sentence in UTF-8 for the DETAIL.
 */
extern _Noreturn void conflict_throw(const LakeRelation *base,
									 const PendingTable *table,
									 const char *location, int kind,
									 const char *reason);

#endif							/* LAKE_CONFLICT_ERROR_H */
