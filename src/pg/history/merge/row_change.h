/*
 * Removing rows from a branch, and adding copies of the rows of other snapshots.  Reverts,
 * cherry-picks and merges differ only in how they choose those rows.
 */
#ifndef LAKE_ROW_CHANGE_H
#define LAKE_ROW_CHANGE_H

#include "data/sort/record_sorter.h"
#include "pg/executor/modify/branch_check.h"
#include "pg/history/merge/computed_columns.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/primary_key.h"

/* The argument on_conflict */
typedef enum ConflictAction
{
	RESOLVE_ERROR,
	RESOLVE_SKIP,				/* the current side wins */
	RESOLVE_OVERWRITE,			/* the incoming side wins */
	RESOLVE_MATCH				/* skip, but a revert removes equal rows */
} ConflictAction;

/* Rows to add that are in no file */
typedef struct MergedRows
{
	RecordSorter *rows;			/* a RowVersion.missing, and a packed row */
	int			width;			/* number of columns, with any row id */
	int64		count;
	int64		combined;		/* how many have changes of both sides */
	bool		inserts;		/* has any a key that the table lacks? */
	bool		deletes;		/* does the merge also remove a key? */
} MergedRows;

/* The rows to remove from a table's current version, and the rows to add to it */
typedef struct RowChange
{
	const LakeRelation *relation;	/* the current version */
	SnapshotFiles current;		/* of that version */
	const RowSetSource *source;
	const RowSetSource *incoming;	/* of the additions; by default the same */
	RowColumns	columns;
	const ComputedColumns *computed;
	const Bitmapset *unseen;	/* columns that the incoming commits lacked;
								 * see restored_fields.c */
	bool		keeps_ids;		/* copy _row_id too? */
	RowSet	   *removals;		/* rows of the current version */
	RowSet	   *additions;		/* rows of other versions */
	MergedRows	merged;
} RowChange;

/* Returns the number of rows that a change adds. */
static inline int64
row_change_added(const RowChange *change)
{
	return change->additions->count + change->merged.count;
}

/* Does a change neither remove nor add a row? */
static inline bool
row_change_is_empty(const RowChange *change)
{
	return change->removals->count + row_change_added(change) == 0;
}

/* Returns how branch_check() must treat the added rows: can they bring new keys? */
static inline BranchEntry
row_change_entry(const RowChange *change)
{
	/* A generated column may belong to the key. */
	bool		may_add_keys = change->additions->count > 0 || change->merged.inserts ||
		!bms_is_empty(change->computed->generated);

	return may_add_keys ? ENTRY_COPIED_ROWS : ENTRY_UPDATED_ROWS;
}

/* The three versions of the rows that stand in the way of a change */
typedef struct RowConflicts
{
	RowKey		key;			/* relates them */
	RowSet	   *base;			/* what the change expects to find */
	RowSet	   *current;
	RowSet	   *incoming;		/* what it would leave */
	struct RowConflicts *next;	/* of these keys in a further step, or NULL */
	int64		count;			/* of keys, or else rows, including those */
} RowConflicts;

/*
 * Returns an empty change of the relation's snapshot, in the current memory context.  Rows are
 * read with write->schema.  That schema and the relation are borrowed.
 */
extern RowChange *row_change_create(const LakeRelation *relation, const WriteOptions *write);

/* Returns conflicts that have no rows yet, in the current memory context. */
extern RowConflicts row_change_no_conflicts(const RowChange *change);

/* Adds the conflicts of other rows to "conflicts", whose "next" must be NULL. */
extern void row_conflicts_add(RowConflicts *conflicts, const RowConflicts *other);

/*
 * Returns the fields of the primary key or, if there is none, the schema's identifier fields.
 * Other engines do not keep either of them unique.
 */
extern RowKey row_change_key(const RowChange *change);

/* Returns a field in change->unseen that is not a generated column, or NULL. */
extern const LakeField *row_change_unseen_field(const RowChange *change);

/* Returns _row_id as a key, or no key if the table lacks row lineage. */
extern RowKey row_change_id_key(const RowChange *change);

/* Returns a palloc'd predicate that matches at least the keys of some rows, or NULL for all. */
extern const Predicate *row_key_filter(RowKey key, const RowSet *rows);

/*
 * Finds rows that the current version has gained since base, and that equal one of the lost
 * rows.  Adds them to the removals, takes their partners out of "lost", and returns their
 * number.  "wanted" has all rows of base that are to be removed, including the lost ones.
 */
extern int64 row_change_match(RowChange *change, const LakeSnapshot *base, const RowSet *wanted,
							  RowSet *lost);

/*
 * Adds the change to a log that holds no rows and has the same version.  use selects the table's
 * mode for updates or for deletes.  If ends_log is set, the caller must end the log at once.
 * Raises 23502 for a null in a required field.
 */
extern void row_change_apply(RowChange *change, PendingTable *table, PendingUse use,
							 bool ends_log);

/* Returns palloc'd copies of count fields, in which they and their members are optional. */
extern LakeField *fields_copy_as_optional(const LakeField *fields, int count);

#endif							/* LAKE_ROW_CHANGE_H */
