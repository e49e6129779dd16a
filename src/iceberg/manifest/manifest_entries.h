/*
 * An iterator over the entries of a manifest (Iceberg spec, "Manifests").
 */
#ifndef LAKE_MANIFEST_ENTRIES_H
#define LAKE_MANIFEST_ENTRIES_H

#include "avro/avro_reader.h"
#include "base/bytes.h"
#include "compute/transform.h"
#include "iceberg/manifest/manifest_list.h"
#include "io/store.h"
#include "table/file_entry.h"
#include "table/format.h"
#include "types/value.h"

/* A manifest entry, including the values it inherits from the manifest list. */
typedef FileEntry IcebergEntry;

typedef struct EntryIterator EntryIterator;

/*
 * Flags that select what an iterator reads.  With none, it returns the status,
 * content and path of live entries.  Fields that are not read are zero.
 */
#define ENTRIES_DELETED			0x01	/* also return deleted entries */
#define ENTRIES_FILE			0x02	/* format, sizes, inherited fields */
#define ENTRIES_DELETE_SCOPE	0x04	/* equality IDs, referenced file, blob */
#define ENTRIES_SPLITS			0x08	/* split offsets */
#define ENTRIES_METRICS			0x10	/* all other fields, including maps */

/*
 * Creates an iterator in arena over a manifest from avro_field_open().
 * manifest is its borrowed manifest list entry.  The caller supplies the error context.
 */
extern EntryIterator *entry_iterator_create(LakeArena *arena, ObjectStore *store, AvroReader *avro,
											const ManifestFile *manifest,
											int flags);

/*
 * Also read partition tuples, and return their spec.  A spec that the table
 * lacks is parsed from the manifest's header into spec_arena.  Call this before
 * reading entries.  Throws CORRUPT if the spec or one of its fields is missing.
 */
extern const LakePartitionSpec *entry_iterator_project_partition(EntryIterator *iter,
																 LakeArena *arena,
																 LakeArena *spec_arena,
																 const LakeTable *table);

/*
 * Also read one metric of one column, and return its slot number.  Call this
 * before reading entries, and not together with ENTRIES_METRICS.
 */
extern int	entry_iterator_project_metric(EntryIterator *iter, MetricKind kind,
										  int32_t field_id);

/*
 * Opens a manifest in arena to read all entries, including deleted ones, with
 * ENTRIES_FILE, or with every field if metrics is true.  Partition tuples are
 * mapped to the fields of type (see iceberg_partition_type).  The iterator
 * supplies its own error context.
 */
extern EntryIterator *entry_iterator_open(LakeArena *arena, const LakeTable *table,
										  ObjectStore *store,
										  const ManifestFile *manifest,
										  const LakePartitionSpec *type,
										  bool metrics);

/*
 * Returns the manifest's partition spec ID, even if the manifest list omits
 * it.  The iterator must be reading partition tuples.
 */
extern int32_t entry_iterator_spec_id(const EntryIterator *iter);

/*
 * Returns the next entry, or NULL at the end.  The iterator owns the entry,
 * which is valid until the next call.  Throws CORRUPT.
 */
extern const IcebergEntry *entry_iterator_next(EntryIterator *iter);

/*
 * Returns the current entry's partition tuple in arena, with one value for
 * each field of the iterator's partition type.  Fields that the manifest's
 * spec lacks are NULL.  Throws CORRUPT for a value of the wrong type.
 */
extern LakeValue *entry_iterator_partition(const EntryIterator *iter,
										   LakeArena *arena);

/*
 * Appends a key for the current entry's partition tuple.  Within one partition
 * type, keys are equal if and only if the tuples are.
 */
extern void entry_iterator_partition_key(const EntryIterator *iter, LakeBuffer *key);

/* Returns a projected count of the current entry, or -1 if it is unknown. */
extern int64_t entry_iterator_count(const EntryIterator *iter, MetricKind kind,
									int slot);

/* Borrows a projected bound of the current entry; data is NULL if it has none. */
extern LakeBytes entry_iterator_bound(const EntryIterator *iter,
									  MetricKind kind, int slot);

/* Throws CORRUPT for the named field; problem is a phrase such as "is missing". */
[[noreturn]] extern void entry_throw(const IcebergEntry *entry, const char *name,
									 const char *problem);

#endif							/* LAKE_MANIFEST_ENTRIES_H */
