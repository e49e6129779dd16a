/*
 * Rebasing pending changes onto the version that a new statement reads.
 */
#ifndef LAKE_PENDING_REBASE_H
#define LAKE_PENDING_REBASE_H

#include "io/store.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/pin.h"
#include "pg/relation/relation.h"
#include "table/changes.h"
#include "table/handle.h"

/*
 * Copies a relation to another version, in the current memory context.  The copy reads main
 * if its branch is gone.
 */
extern LakeRelation *pending_relation_at(const LakeRelation *from, TableHandle handle);

/*
 * Validates the filter that was added last, if its statement reads an older
 * version (relation) than the log has been rebased onto.  Throws 40001.
 */
extern void pending_validate_read(PendingTable *table,
								  const LakeRelation *relation);

/*
 * A commit does not describe rows that were deleted before a TRUNCATE.  Throws
 * 40001 if one of them is missing from head, the version on which the
 * chain's commit with index step is about to be built.
 */
extern void pending_validate_truncated(const PendingTable *table, int step,
									   const LakeTable *head);

/*
 * Returns the version that command curcid reads of a table whose log is
 * pinned, and sets *uncommitted if that version is not committed.
 * InvalidCommandId selects the newest private version.
 *
 * pointer is what the statement found in the catalog, or NULL for the log's
 * base.  If it is newer than that base, the log is rebased; a conflict raises
 * 40001.
 */
extern TableHandle pending_resolve_version(const char *key, const CommittedVersion *pointer,
										   CommandId curcid,
										   UncommittedFiles **uncommitted);

/* Do the log's FOR UPDATE locks still hold in head, a version after its base? */
extern bool pending_keeps_locks(const PendingTable *table, const LakeTable *head);

/*
 * At commit, rebases the log onto a version if a compaction has moved rows that it
 * deletes.  Returns true if so; the old base may have been freed.  Throws 40001.
 */
extern bool pending_rebase_if_moved(PendingTable *table, TableHandle handle);

#endif							/* LAKE_PENDING_REBASE_H */
