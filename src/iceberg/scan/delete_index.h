/*
 * Which delete files apply to which data files.
 */
#ifndef LAKE_DELETE_INDEX_H
#define LAKE_DELETE_INDEX_H

#include "base/bytes.h"
#include "compute/transform.h"
#include "iceberg/manifest/manifest_reader.h"
#include "table/task.h"

typedef struct DeleteEntry DeleteEntry;

/* delete files in order of their sequence numbers, once sorted */
typedef struct DeleteList
{
	LakeBuffer	entries;		/* of DeleteEntry * */
	bool		is_sorted;
	const DeleteFile **files;	/* of the sorted entries; the plan's */
	size_t		counted_from;	/* entries from here on are in its numbers */
} DeleteList;

/* a partition that has deletes, or is asked for them */
typedef struct Partition
{
	const LakePartitionSpec *spec;
	LakeBytes	key;			/* see manifest_reader_partition_key */
	bool		may_match;		/* the predicate's projection */
	DeleteList	position_deletes;
	DeleteList	equality_deletes;	/* unless they are global */
} Partition;

typedef struct DeleteIndex DeleteIndex;

/*
 * DeleteFile objects are made in arena, everything else in scratch, which ends
 * with planning.
 */
extern DeleteIndex *delete_index_create(LakeArena *arena, LakeArena *scratch);
extern void delete_list_init(DeleteList *list, LakeArena *scratch);
extern void delete_index_add(DeleteIndex *index, const ManifestEntry *entry,
							 Partition *partition);
extern bool delete_index_is_empty(const DeleteIndex *index);

/*
 * When all deletes are in: sets task's, and counts them in plan.  A task's
 * sequence number may be -1, unknown: position deletes apply then.
 */
extern void delete_index_attach(DeleteIndex *index, ScanTask *task,
								Partition *partition, ScanPlan *plan);

#endif							/* LAKE_DELETE_INDEX_H */
