/*
 * Rebasing pending changes onto the version that a new statement reads.
 */
#ifndef LAKE_PENDING_REBASE_H
#define LAKE_PENDING_REBASE_H

#include "pg/pending/pending_table.h"
#include "pg/relation/relation.h"

/* Installs the pin_resolver, which rebases a log when its table is opened. */
extern void pending_rebase_init(void);

/*
 * Validates the filter that was added last, if its statement reads an older
 * version (relation) than the log has been rebased onto.  Throws 40001.
 */
extern void pending_validate_read(PendingTable *table,
								  const LakeRelation *relation);

/*
 * A commit does not describe rows that were deleted before a TRUNCATE.  Throws
 * 40001 if one of them is missing from the version at location, on which the
 * chain's commit with index step is about to be built.
 */
extern void pending_validate_truncated(const PendingTable *table, int step,
									   const char *location);

#endif							/* LAKE_PENDING_REBASE_H */
