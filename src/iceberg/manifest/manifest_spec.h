/*
 * Finding a manifest's partition spec, and mapping the spec's fields to the
 * stored partition tuples.
 */
#ifndef LAKE_MANIFEST_SPEC_H
#define LAKE_MANIFEST_SPEC_H

#include "avro/avro.h"
#include "avro/avro_reader.h"
#include "base/json.h"
#include "compute/transform.h"
#include "iceberg/manifest/manifest_list.h"
#include "table/format.h"

/* How a manifest stores one field of its partition spec. */
typedef struct TupleField
{
	int			slot;			/* -1 if the manifest lacks the field */
	int64_t		units_per_day;	/* for a timestamp stored as a date, else 0 */
	AvroSlot	promoted;		/* the last such date, as a timestamp */
} TupleField;

typedef struct ManifestSpec
{
	const LakePartitionSpec *spec;
	LakeJson   *header_fields;	/* the header's "partition-spec", or NULL */
	TupleField *fields;			/* one per field of spec */
} ManifestSpec;

/*
 * Finds the spec by the ID in the manifest list or, failing that, in the
 * manifest's header.  A spec that the table lacks is parsed from the header
 * into spec_arena; other allocations are in arena.  Throws CORRUPT if neither
 * defines the spec.
 */
extern void manifest_spec_find(ManifestSpec *spec, LakeArena *arena,
							   LakeArena *spec_arena, const LakeTable *table,
							   const ManifestFile *manifest,
							   const AvroReader *avro);

/*
 * Adds the partition fields to avro's projection, allocating spec->fields in
 * arena.  Throws CORRUPT if the tuples lack a non-void field of known type.
 */
extern void manifest_spec_project(ManifestSpec *spec, LakeArena *arena,
								  AvroReader *avro);

/*
 * Returns a partition value of the record in slots, or NULL if it is NULL or
 * void.  The result is valid until the next record is read.  Throws DATETIME
 * for a date that is outside the range of the type it was promoted to.
 */
extern const AvroSlot *manifest_spec_slot(const ManifestSpec *spec,
										  const AvroSlot *slots, int field);

/* Returns the header's spec ID, or 0 if absent.  Throws CORRUPT if invalid. */
extern int32_t manifest_spec_header_id(const AvroReader *avro);

/* Does the header identify the file as a delete manifest? */
extern bool manifest_header_has_deletes(const AvroReader *avro);

#endif							/* LAKE_MANIFEST_SPEC_H */
