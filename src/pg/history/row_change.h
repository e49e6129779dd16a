/*
 * Removing rows from a branch, and adding copies of the rows of other snapshots.  Reverts,
 * cherry-picks and merges differ only in how they choose those rows.
 */
#ifndef LAKE_ROW_CHANGE_H
#define LAKE_ROW_CHANGE_H

#include "pg/history/row_origin.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/primary_key.h"

/* The fields that identify a row in all versions; count is 0 if there are none. */
typedef struct RowKey
{
	int			count;
	const LakeField **fields;
} RowKey;

typedef struct RowChange
{
	const LakeRelation *relation;	/* the current version */
	SnapshotFiles current;		/* of that version */
	const RowSetSource *source;
	const RowSetSource *incoming;	/* of the additions; by default the same */
	RowColumns	columns;
	bool		keeps_ids;		/* copy _row_id too? */
	RowSet	   *removals;		/* rows of the current version */
	RowSet	   *additions;		/* rows of other versions */
} RowChange;

/* The three versions of the rows that stand in the way of a change */
typedef struct RowConflicts
{
	RowKey		key;			/* relates them */
	RowSet	   *base;			/* what the change expects to find */
	RowSet	   *current;
	RowSet	   *incoming;		/* what it would leave */
} RowConflicts;

/*
 * Returns an empty change of the relation's snapshot, in the current memory context.  Rows are
 * read with write->schema.  That schema and the relation are borrowed.
 */
extern RowChange *row_change_create(const LakeRelation *relation, const WriteOptions *write);

/* Returns conflicts that have no rows yet, in the current memory context. */
extern RowConflicts row_change_no_conflicts(const RowChange *change);

/*
 * Returns the fields of a primary key or, if that is NULL, the schema's identifier fields.
 * Other engines do not keep either of them unique.
 */
extern RowKey row_change_key(const RowChange *change, const PrimaryKey *primary);

/* Returns _row_id as a key, or no key if the table lacks row lineage. */
extern RowKey row_change_id_key(const RowChange *change);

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

/*
 * Records that a change has kept the key of the rows that it updates.  A revert of the result can
 * skip rows only if it knows that the key pairs their versions.
 */
extern void row_change_note_key(const RowChange *change, RowKey key, PendingTable *table);

/* Returns palloc'd copies of count fields, in which they and their members are optional. */
extern LakeField *fields_copy_as_optional(const LakeField *fields, int count);

#endif							/* LAKE_ROW_CHANGE_H */
