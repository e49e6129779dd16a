/*
 * An index that matches delete files to the data files they apply to (Iceberg
 * spec, "Scan Planning").
 */
#ifndef LAKE_DELETE_INDEX_H
#define LAKE_DELETE_INDEX_H

#include "base/bytes.h"
#include "compute/transform.h"
#include "iceberg/manifest/manifest_reader.h"
#include "runtime/array.h"
#include "table/task.h"

typedef struct DeleteEntry DeleteEntry;

/* A list of delete files, sorted by sequence number on first lookup. */
typedef struct DeleteList
{
	LAKE_ARRAY(DeleteEntry *) entries;
	bool		is_sorted;
	const DeleteFile **files;	/* sorted array, in the plan's arena */
	size_t		counted_from;	/* entries from here on are already counted */
} DeleteList;

/* A partition and the delete files that are scoped to it. */
typedef struct Partition
{
	const LakePartitionSpec *spec;
	LakeBytes	key;			/* see manifest_reader_partition_key */
	bool		may_match;		/* may it satisfy the scan's predicate? */
	DeleteList	position_deletes;
	DeleteList	equality_deletes;	/* excludes global deletes */
} Partition;

typedef struct DeleteIndex DeleteIndex;

/*
 * Creates an empty index in scratch, which can be destroyed after planning.
 * The DeleteFile objects and arrays that tasks point to are allocated in
 * arena.
 */
extern DeleteIndex *delete_index_create(LakeArena *arena, LakeArena *scratch);

/* Initializes an empty list that allocates in scratch. */
extern void delete_list_init(DeleteList *list, LakeArena *scratch);

/*
 * Adds a delete file, copying what is needed from entry.  Partitions are
 * compared by address, so each must have a single Partition struct.  Throws
 * CORRUPT for an incomplete entry, and LIMIT for too many files.
 */
extern void delete_index_add(DeleteIndex *index, const ManifestEntry *entry,
							 Partition *partition);

/* Returns the comparable path, in arena, of the only data file of position deletes, or NULL. */
extern const char *delete_entry_data_path(LakeArena *arena, const ManifestEntry *manifest_entry);

/* Returns all *count delete files in order of addition, in the plan's arena. */
extern const DeleteFile *const *delete_index_files(const DeleteIndex *index, int *count);

/* Returns true if no delete file has been added. */
extern bool delete_index_is_empty(const DeleteIndex *index);

/*
 * Sets the delete files of task, and counts them in plan.  Call this only after
 * all delete files have been added.
 *
 * If the task's sequence number is unknown (-1), position deletes of any age
 * apply, but equality deletes throw CORRUPT, as does inconsistent metadata.
 * Throws UNSUPPORTED if an applicable delete file has an unsupported format.
 */
extern void delete_index_attach(DeleteIndex *index, ScanTask *task,
								Partition *partition, ScanPlan *plan);

#endif							/* LAKE_DELETE_INDEX_H */
