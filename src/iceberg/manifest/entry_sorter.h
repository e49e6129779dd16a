/*
 * Sorting manifest entries by partition, in bounded memory.
 */
#ifndef LAKE_ENTRY_SORTER_H
#define LAKE_ENTRY_SORTER_H

#include "compute/transform.h"
#include "iceberg/manifest/manifest_entries.h"

typedef struct EntrySorter EntrySorter;

/*
 * Creates a sorter for entries of one borrowed spec.  It uses about "memory"
 * bytes and then temporary files, all of which belong to arena.
 */
extern EntrySorter *entry_sorter_create(LakeArena *arena,
										const LakePartitionSpec *spec, size_t memory);

/* Adds a copy of an entry.  partition has one value per field of the spec. */
extern void entry_sorter_add(EntrySorter *sorter, const IcebergEntry *entry,
							 const LakeValue *partition);

/*
 * Returns the next entry and its partition, which are valid until the next
 * call, or NULL at the end.  Entries of one partition keep their order.
 */
extern const IcebergEntry *entry_sorter_next(EntrySorter *sorter,
											 const LakeValue **partition);

#endif							/* LAKE_ENTRY_SORTER_H */
