/*
 * Locking and changing single rows of ordinary tables for a revert.
 *
 * User triggers and the actions of foreign keys do not fire, because their effects are in the
 * history themselves.  Every constraint is checked, and mirrors and publications get the changes.
 */
#ifndef LAKE_REVERT_TARGET_H
#define LAKE_REVERT_TARGET_H

#include "pg/mirror/undo/source_history.h"

typedef struct RevertTarget RevertTarget;

/* Where a row is stored */
typedef struct StoredRow
{
	Oid			leaf;
	ItemPointerData tid;
} StoredRow;

/*
 * Returns a target in an executor's memory.  That must have a snapshot if rows are to be changed.
 */
extern RevertTarget *revert_target_open(SourceHistory *history, EState *estate);

/* Closes it, after the executor's result relations. */
extern void revert_target_close(RevertTarget *target);

/*
 * Locks the latest version of a row, and moves *place to it.  Returns false if the row has been
 * deleted.  Raises 40001 if it has changed, unless the isolation level is READ COMMITTED.
 */
extern bool revert_target_lock(RevertTarget *target, StoredRow *place);

/* Returns the cells of a version of a row, in the current memory context. */
extern LakeBytes *revert_target_read(RevertTarget *target, StoredRow place);

/*
 * These change rows, and queue AFTER triggers.  A row to delete or update must be locked.  An empty
 * cell stands for the present value in an update, and for the default in an insertion.
 */
extern void revert_target_delete(RevertTarget *target, StoredRow place);
extern void revert_target_insert(RevertTarget *target, const LakeBytes *cells);

/*
 * Returns false if the new row would collide with another one, which may yet change.  The row is
 * then deleted instead, and its empty cells are filled, so that the caller can insert it later.
 */
extern bool revert_target_update(RevertTarget *target, StoredRow place, LakeBytes *cells);

/* Advances the table's sequences past the inserted rows.  Raises 42501 without the privilege. */
extern void revert_target_cover_ids(const RevertTarget *target);

#endif							/* LAKE_REVERT_TARGET_H */
