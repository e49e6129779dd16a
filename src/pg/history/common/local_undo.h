/*
 * How the functions that undo changes reach the ordinary tables that have a history.
 *
 * Those histories belong to mirrors, which lie above this folder.  The hooks are set when the
 * library is loaded.
 */
#ifndef LAKE_LOCAL_UNDO_H
#define LAKE_LOCAL_UNDO_H

#include "pg/history/common/outcome.h"
#include "pg/history/common/selection.h"

/* The transactions to undo in some ordinary tables */
typedef struct LocalUndo LocalUndo;

/* What lake.revert_schema() or lake.rollback_schema() asks for */
typedef struct LocalRange
{
	List	   *sources;		/* OIDs of tables that have a history */
	List	   *lake_tables;	/* OIDs of those that the call undoes too */
	CommitSelection selection;
	bool		is_rollback;
	int64		xid;			/* unless 0, the only transaction to select */
} LocalRange;

typedef struct LocalUndoHooks
{
	/* Implement lake.revert_snapshot() and lake.conflicts() for such a table. */
	void		(*revert) (FunctionCallInfo fcinfo, Oid source);
	void		(*list_conflicts) (FunctionCallInfo fcinfo, Oid source);

	/*
	 * Selects the transactions of a range, and adds their roles and matches
	 * to *selected.  Raises 55000 if one has changed another table too.
	 */
	LocalUndo  *(*select) (const LocalRange *range, SelectedCommits *selected);

	/* Has that found anything to undo? */
	bool		(*has_changes) (const LocalUndo *undo);

	/* Undoes it, and returns a TableOutcome for each table. */
	List	   *(*apply) (LocalUndo *undo, ConflictAction action);
} LocalUndoHooks;

extern LocalUndoHooks local_undo;

/* Is a function's first argument a table with such a history? */
extern bool local_undo_applies(FunctionCallInfo fcinfo);

/* Returns that table to a time, for a function whose result is two snapshot ids. */
extern Datum local_undo_rollback(FunctionCallInfo fcinfo, TimestampTz time);

#endif							/* LAKE_LOCAL_UNDO_H */
