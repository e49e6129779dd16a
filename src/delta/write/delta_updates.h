/*
 * The contents of a Delta commit that has not been written yet.
 *
 * All changes that a transaction makes to a table become one version, because
 * only that is atomic.  The updates are therefore the net effect of its steps.
 */
#ifndef LAKE_DELTA_UPDATES_H
#define LAKE_DELTA_UPDATES_H

#include "delta/read/delta_table.h"
#include "runtime/array.h"

/* This format's TableUpdates */
typedef struct DeltaUpdates
{
	LakeArena  *arena;
	const TableFormat *format;
	const char *location;		/* of the table */
	int64_t		version;		/* that the commit will have */
	int64_t		time_ms;
	bool		has_commit_time;	/* write time_ms as inCommitTimestamp? */
	char		txn_id[37];
	const char *operation;		/* as in Spark's DESCRIBE HISTORY */
	KeyValue	parameter;		/* a key and value of operationParameters, or
								 * NULLs */
	bool		changes_data;
	bool		has_read;		/* does it depend on the table's rows? */
	bool		has_compacted;
	int			file_steps;		/* steps that have changed files */
	bool		has_copied;		/* may one of them have copied rows? */
	int64_t		new_records;	/* other rows that they added; -1 if unknown */
	bool		has_written;	/* since any restore, other than by a revert? */
	Properties *summary;
	LakeBytes	protocol;		/* data is NULL if it is unchanged */
	LakeBytes	metadata;		/* likewise */
	LakeBytes	row_domain;		/* likewise; see DeltaTable */
	LakeBytes	feed;			/* the lines of the cdc actions */
	const char *expiration;		/* lines from delta_expire(), or NULL */
	bool		tracks_rows;	/* does the table have row ids? */
	BytesMap	files;			/* logical file key to DeltaAction */
	LAKE_ARRAY(DeltaAction *) actions;	/* pointers to those, in order; a NULL uri
								 * cancels one */
} DeltaUpdates;

static inline const DeltaUpdates *
delta_updates(const TableUpdates *updates)
{
	return (const DeltaUpdates *) (const void *) updates;
}

static inline const TableUpdates *
updates_of_delta(const DeltaUpdates *updates)
{
	return (const TableUpdates *) (const void *) updates;
}

/*
 * Starts the updates for a version, in arena.  They include those of earlier, unless
 * it is NULL, and borrow its strings.
 */
extern DeltaUpdates *delta_updates_create(LakeArena *arena, const TableFormat *format,
										  const char *location, int64_t version,
										  const DeltaUpdates *earlier);

/* Returns the file actions in order, including the canceled ones. */
extern DeltaAction *const *delta_updates_actions(const DeltaUpdates *updates, size_t *count);

/* Adds a file action, whose strings are borrowed.  It cancels an opposite one. */
extern void delta_updates_add(DeltaUpdates *updates, DeltaAction action);

/* Adds ranges of versions to the summary.  key is SUMMARY_REVERTED_ID or SUMMARY_SOURCE_ID. */
extern void delta_updates_list(DeltaUpdates *updates, const char *key, CommitRanges ranges);

/* Removes all of those ranges. */
extern void delta_updates_clear_list(DeltaUpdates *updates, const char *key);

/* Returns the contents of the commit file, in arena.  base is NULL for a new table. */
extern LakeBytes delta_commit_text(LakeArena *arena, const LakeTable *base,
								   const TableUpdates *updates);

/* These implement the TableFormat members of the same names. */
extern const int64_t *delta_new_snapshots(LakeArena *arena, const TableUpdates *updates,
										  size_t *count);
extern const TableUpdates *delta_stamp(LakeArena *arena, const LakeTable *base,
									   const TableUpdates *updates, int64_t time_ms,
									   const KeyValue *transaction);
extern EncodedMetadata delta_encode(LakeArena *arena, const LakeTable *base,
									const TableUpdates *updates, bool may_compress);
extern LakeTable *delta_apply(LakeArena *arena, const LakeTable *base, const TableUpdates *updates,
							  const char *location);
extern const char *delta_commit_evidence(LakeArena *arena, const TableUpdates *updates);
extern EvidenceMatch delta_search_log(LakeArena *arena, const LakeTable *table, ObjectStore *store,
									  const char *evidence);

#endif							/* LAKE_DELTA_UPDATES_H */
