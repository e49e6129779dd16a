/*
 * Choosing the transactions that a revert or a rollback undoes in ordinary tables.
 *
 * All results are in the current memory context.
 */
#ifndef LAKE_UNDO_SET_H
#define LAKE_UNDO_SET_H

#include "utils/hsearch.h"

#include "pg/history/common/local_undo.h"
#include "pg/mirror/undo/log_table.h"
#include "pg/mirror/undo/source_history.h"

/* What a call knows of a transaction in one table */
typedef struct KnownTransaction
{
	int64		xid;			/* hash key */
	TimestampTz time;
	const TransactionDetails *details;	/* NULL unless the call names it */
	bool		is_selected;	/* is it to be undone? */
	bool		is_reverted;	/* by a revert that is still in effect */
	bool		is_revert;		/* is it such a revert? */
	int64		named_revert;	/* one that the call names, and that leads to
								 * it through the targets of reverts; or 0 */
} KnownTransaction;

typedef struct LocalTable
{
	SourceHistory *history;
	HTAB	   *transactions;	/* KnownTransactions */
	int64		selected_count;
	EntryFilter filter;			/* has all entries of the selected ones */
	bool		has_any_key;	/* if so, the filter's bounds do not apply */
	LakeBuffer	first_key;
	LakeBuffer	last_key;
	TableOutcome outcome;
} LocalTable;

struct LocalUndo
{
	List	   *tables;			/* LocalTables, ordered by OID */
	bool		is_rollback;	/* then all later entries are undone */
	bool		is_listing;		/* of conflicts, without locks or changes */
	const char *arguments;		/* with which lake.conflicts() repeats it */
	List	   *lake_commits;	/* LinkedCommits of the selected transactions */
};

/* A lake table that a transaction with a history has changed too */
typedef struct LinkedCommit
{
	Oid			relid;			/* InvalidOid if it has been dropped */
	int64		xid;
	int64		time_ms;
	bool		is_found;		/* among the commits of that table? */
} LinkedCommit;

/* Implements LocalUndoHooks.select. */
extern LocalUndo *undo_set_of_range(const LocalRange *range, SelectedCommits *selected);

/* Which tables a call on some transactions may leave as they are */
typedef enum UndoScope
{
	SCOPE_WHOLE,				/* none */
	SCOPE_PARTIAL,				/* those whose history it cannot use */
	SCOPE_LISTING				/* likewise, for lake.conflicts() */
} UndoScope;

/*
 * Selects transactions by their sorted ids, in all histories that the current user may read.
 * Passes over those that are unknown there.  Raises 55000 if one has changed a table beyond the
 * scope.
 */
extern LocalUndo *undo_set_of_ids(const int64 *xids, int count, UndoScope scope);

/* Returns what a table knows of a transaction, or NULL. */
static inline KnownTransaction *
undo_set_find(const LocalTable *table, int64 xid)
{
	return hash_search(table->transactions, &xid, HASH_FIND, NULL);
}

/* Implements LocalUndoHooks.has_changes. */
extern bool undo_set_has_changes(const LocalUndo *undo);

/* Logs that the current transaction has reverted the selected ones of a table. */
extern void undo_set_record(const LocalTable *table);

#endif							/* LAKE_UNDO_SET_H */
