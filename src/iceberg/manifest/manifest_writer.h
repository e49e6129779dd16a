/*
 * Manifests, written: the files that a commit adds, and entries of older
 * manifests that it keeps or removes.
 */
#ifndef LAKE_MANIFEST_WRITER_H
#define LAKE_MANIFEST_WRITER_H

#include "codec/codec.h"
#include "compute/transform.h"
#include "iceberg/manifest/manifest_entries.h"
#include "iceberg/manifest/manifest_list.h"
#include "io/store.h"
#include "table/changes.h"
#include "types/type.h"
#include "types/value.h"

/*
 * What a manifest list says of a manifest, as the writer knows it: all of it
 * but what the list gives (sequence_number and first_row_id are -1).
 * min_sequence_number is of the live entries that were carried, -1: of none.
 */
typedef struct NewManifest
{
	ManifestFile file;
} NewManifest;

typedef struct ManifestWriter ManifestWriter;

/*
 * Begins a manifest of one spec and content in the store's put set.
 * schema: the table's current one.  codec as write.manifest.compression-codec
 * says.  Throws UNSUPPORTED, naming the field, when values of the spec cannot
 * be written.
 */
extern ManifestWriter *manifest_writer_create(LakeArena *arena,
											  ObjectStore *store,
											  const char *location,
											  int format_version,
											  const LakeSchema *schema,
											  const LakePartitionSpec *spec,
											  bool has_deletes,
											  int64_t snapshot_id,
											  LakeCodec codec, int32_t level);

/* ADDED by this commit: numbers that are inherited are left out */
extern void manifest_writer_add(ManifestWriter *writer,
								const WrittenFile *file);

/*
 * An entry of another manifest, with all that it inherited made explicit:
 * STATUS_EXISTING, or STATUS_DELETED by this commit's snapshot.  CORRUPT when it
 * lacks what must be explicit.  Or STATUS_ADDED: this commit adds the file anew,
 * and the numbers of then are left out.  partition: of the spec's fields.
 */
extern void manifest_writer_add_existing(ManifestWriter *writer,
										 const IcebergEntry *entry,
										 const LakeValue *partition,
										 EntryStatus status);

/* bytes so far, without those of the block that is not full yet */
extern uint64_t manifest_writer_size(const ManifestWriter *writer);
extern const NewManifest *manifest_writer_finish(ManifestWriter *writer);

#endif							/* LAKE_MANIFEST_WRITER_H */
