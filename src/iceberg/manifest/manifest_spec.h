/*
 * The partition spec of a manifest, and where its tuples have the spec's
 * fields.
 */
#ifndef LAKE_MANIFEST_SPEC_H
#define LAKE_MANIFEST_SPEC_H

#include "avro/avro.h"
#include "avro/avro_reader.h"
#include "base/json.h"
#include "compute/transform.h"
#include "iceberg/manifest/manifest_list.h"
#include "table/format.h"

typedef struct ManifestSpec
{
	const LakePartitionSpec *spec;
	LakeJson   *header_fields;	/* the header's "partition-spec", or NULL */
	int		   *slots;			/* of the spec's fields; -1: not in the file */
} ManifestSpec;

/*
 * The spec by the list's or the header's id.  One that the table metadata lacks
 * is taken from the header and lives in spec_arena; CORRUPT when that has none.
 */
extern void manifest_spec_find(ManifestSpec *spec, LakeArena *arena,
							   LakeArena *spec_arena, const LakeTable *table,
							   const ManifestFile *manifest,
							   const AvroReader *avro);

/* asks for the values of all fields; CORRUPT when the tuples lack one */
extern void manifest_spec_project(ManifestSpec *spec, LakeArena *arena,
								  AvroReader *avro);

/* a partition value of the record in slots; NULL when it is NULL or void */
extern const AvroSlot *manifest_spec_slot(const ManifestSpec *spec,
										  const AvroSlot *slots, int field);

/* the spec's id by the header; 0 if it is silent */
extern int32_t manifest_spec_header_id(const AvroReader *avro);

/* does the header say "content": "deletes"? */
extern bool manifest_spec_says_deletes(const AvroReader *avro);

#endif							/* LAKE_MANIFEST_SPEC_H */
