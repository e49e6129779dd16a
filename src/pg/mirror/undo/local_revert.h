/*
 * Undoing the selected transactions in the rows of ordinary tables.
 */
#ifndef LAKE_LOCAL_REVERT_H
#define LAKE_LOCAL_REVERT_H

#include "pg/mirror/undo/undo_set.h"

/*
 * Implements LocalUndoHooks.apply.  Raises 55000 for conflicts if the action is RESOLVE_ERROR, and
 * the errors of the tables' constraints.
 */
extern List *local_revert_apply(LocalUndo *undo, ConflictAction action);

/* Adds the base, current and incoming version of each conflicting row of one table to a result. */
extern void local_revert_list_conflicts(LocalUndo *undo, Oid source, ReturnSetInfo *result);

#endif							/* LAKE_LOCAL_REVERT_H */
