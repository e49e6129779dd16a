/*
 * One version of a Delta table, and its live files.
 */
#ifndef LAKE_DELTA_TABLE_H
#define LAKE_DELTA_TABLE_H

#include <stdckdint.h>

#include "delta/log/delta_definition.h"
#include "delta/log/log_replay.h"
#include "table/format.h"

/*
 * A transaction keeps its uncommitted version in a hidden file of the log, whose
 * name ends with the commit's own name and this suffix.  If the table is catalog-managed,
 * the file begins with a line that has this mark and the ratified commits of its base.
 */
#define DELTA_PRIVATE_SUFFIX ".tmp"
#define DELTA_RATIFIED_MARK '#'

/* The metadata domain that has the highest row id */
#define DELTA_ROW_DOMAIN "delta.rowTracking"

/* The member of commitInfo that holds the summary entries of our own commits */
#define DELTA_SUMMARY_MEMBER "lakefdw"

/* Shared by the files of a partition */
typedef struct DeltaPartition
{
	LakeBytes	json;			/* partitionValues */
	const LakeValue *values;
} DeltaPartition;

typedef struct DeltaVector
{
	LakeBytes	json;			/* the descriptor */
	const DeleteFile *file;
} DeltaVector;

typedef struct DeltaFile
{
	const char *location;
	const char *uri;			/* as in the log */
	int64_t		size;			/* bytes */
	int64_t		modified_ms;
	int64_t		record_count;	/* before deletes; -1 if unknown */
	LakeBytes	stats;			/* see stats_pack() */
	const DeltaPartition *partition;
	const DeltaVector *vector;	/* or NULL */
	RowIds		row_ids;
} DeltaFile;

typedef struct DeltaTable
{
	LakeTable	base;
	LakeSnapshot snapshot;		/* its id is the version */
	DeltaLog	log;
	const DeltaDefinition *definition;
	LakeBytes	private_commit; /* the last commit's text, if it is not
								 * committed */
	LakeBytes	row_domain;		/* the action for DELTA_ROW_DOMAIN, if any */
	const char *constraints;	/* its SUMMARY_CONSTRAINTS, or NULL */

	uint64_t	serial;			/* identifies this struct within the process */

	/*
	 * In an order that does not depend on how the version was loaded.  Unless
	 * the table comes from delta_with_files(), files may be NULL, and the
	 * snapshot's totals are then unknown.
	 */
	int			file_count;
	const DeltaFile *files;
} DeltaTable;

/* A file of an earlier version, or else the action that has added it */
typedef struct DeltaFileSource
{
	const DeltaFile *file;
	const DeltaAction *action;
} DeltaFileSource;

static inline const DeltaTable *
delta_table(const LakeTable *table)
{
	return (const DeltaTable *) table;
}

/* Returns the last version that is committed, which is -1 for a new table. */
static inline int64_t
delta_committed_version(const DeltaTable *table)
{
	return table->snapshot.id - (table->private_commit.data != NULL);
}

/*
 * TableFormat.open for a result of delta_locate(), or for a private version.  The handle of a
 * catalog-managed table has log_commit_location(), even if that file does not exist yet, and
 * ratified_encode() as its metadata.  Without the latter, such a table throws UNSUPPORTED.
 */
extern LakeTable *delta_open(LakeArena *arena, ObjectStore *store, const TableHandle *handle);

/*
 * Returns the same version with its files, which is valid for as long as table is.
 * arena is for temporary memory.  Throws the errors of delta_open().
 */
extern const DeltaTable *delta_with_files(LakeArena *arena, const DeltaTable *table,
										  ObjectStore *store);

/*
 * Returns the private version, in arena, that results from a commit on base, which
 * is NULL for a new table.  Performs no I/O.
 */
extern LakeTable *delta_table_apply(LakeArena *arena, const TableFormat *format,
									const char *table_location, const DeltaTable *base,
									LakeBytes commit, const char *metadata_location);

/*
 * Returns a table, in arena, that has copies of count files and borrows the definition of version.
 * The files must have that definition.  The result serves only for delta_plan_files().
 */
extern const DeltaTable *delta_table_part(LakeArena *arena, const DeltaTable *version,
										  const DeltaFileSource *sources, size_t count);

/*
 * Returns table itself or an earlier version of it, which is valid until holder is
 * reset.  Returns NULL if the log does not have that version, or no longer.
 */
extern const DeltaTable *delta_find_version(LakeArena *holder, const DeltaTable *table,
											ObjectStore *store, int64_t version);

/* Like delta_find_version(), but throws MISSING instead of returning NULL. */
extern const DeltaTable *delta_get_version(LakeArena *holder, const DeltaTable *table,
										   ObjectStore *store, int64_t version);

/* Visits the actions of one commit of the table.  Returns false if it does not exist. */
extern bool delta_read_commit(LakeArena *arena, const DeltaTable *table, ObjectStore *store,
							  int64_t version, ActionVisitor *visitor);

/* Returns ratified_encode() for a catalog-managed table, in arena, or else NULL.  Accepts NULL. */
extern const char *delta_ratified_text(LakeArena *arena, const DeltaTable *table);

/* Returns logical_file_key() for a live file. */
extern LakeBytes delta_file_key(LakeArena *arena, const DeltaFile *file);

/* Returns a member of a commitInfo, which may be absent; data is NULL if there is none. */
extern LakeBytes commit_info_member(LakeBytes info, const char *key);

/* Adds to a total, which becomes -1 if either number is unknown or the sum overflows. */
static inline void
delta_add_total(int64_t *total, int64_t amount)
{
	if (*total >= 0 && (amount < 0 || ckd_add(total, *total, amount)))
		*total = -1;
}

#endif							/* LAKE_DELTA_TABLE_H */
