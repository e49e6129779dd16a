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

/*
 * Return a partition value of the record in slots, or NULL if it is NULL or
 * void.  The result is valid until the next record is read.  Throws DATETIME
 * for a date that is outside the range of the type it was promoted to.
 */
extern const AvroSlot *manifest_spec_slot(const ManifestSpec *spec,
										  const AvroSlot *slots, int field);

/* the spec's id by the header; 0 if it is silent */
extern int32_t manifest_spec_header_id(const AvroReader *avro);

/* does the header say "content": "deletes"? */
extern bool manifest_spec_says_deletes(const AvroReader *avro);

#endif							/* LAKE_MANIFEST_SPEC_H */
