/*
 * Finding a manifest's partition spec, and mapping the spec's fields to the
 * stored partition tuples.
 *
 * Normally the spec ID comes from the manifest list and its definition from
 * the table metadata.  Old writers can omit either, in which case we use the
 * manifest's header.  See Iceberg spec, "Manifests" and "Partition Specs".
 */
#include <stdckdint.h>
#include <string.h>

#include "base/json_scan.h"
#include "iceberg/manifest/manifest_spec.h"
#include "iceberg/metadata/partition_spec.h"

#define DATA_FILE_ID 2
#define PARTITION_ID 102

static const int32_t tuple_path[] = {DATA_FILE_ID, PARTITION_ID};

/* Parses the header's array of partition fields, or returns NULL if absent. */
static LakeJson *
header_spec_fields(LakeArena *arena, const AvroReader *avro)
{
	LakeBytes	text;

	if (!avro_reader_header(avro, "partition-spec", &text) || text.len == 0)
		return NULL;
	return json_parse(arena, text, "partition-spec");
}

int32_t
manifest_spec_header_id(const AvroReader *avro)
{
	LakeBytes	text;
	int64_t		id;

	/* v1 writers omitted the ID if the table had only one spec. */
	if (!avro_reader_header(avro, "partition-spec-id", &text))
		return 0;
	if (!json_scan_int64(text, &id) || id < INT32_MIN || id > INT32_MAX)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "\"partition-spec-id\" in the header is not an integer");
	return (int32_t) id;
}

bool
manifest_header_has_deletes(const AvroReader *avro)
{
	static const char deletes[] = "deletes";
	LakeBytes	text;

	return avro_reader_header(avro, "content", &text) &&
		text.len == sizeof deletes - 1 &&
		memcmp(text.data, deletes, text.len) == 0;
}

void
manifest_spec_find(ManifestSpec *spec, LakeArena *arena,
				   LakeArena *spec_arena, const LakeTable *table,
				   const ManifestFile *manifest, const AvroReader *avro)
{
	int32_t		id = manifest->spec_id;
	LakePartitionSpec *written;

	spec->header_fields = header_spec_fields(arena, avro);
	if (id == -1)
		id = manifest_spec_header_id(avro);
	spec->spec = iceberg_find_spec(table, id);
	if (spec->spec != NULL)
		return;
	if (spec->header_fields == NULL)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "partition spec %d is neither in the table metadata nor "
				   "in the manifest's header", id);
	written = lake_alloc(spec_arena, sizeof *written);
	partition_spec_parse(spec_arena, spec->header_fields, id, table, written);
	spec->spec = written;
}

/*
 * Locates a field in tuples that have no field IDs, by matching its source and
 * transform against the spec in the header.  Returns position if that fails.
 */
static int
header_position(LakeJson *header_fields, const PartitionField *field,
				int position)
{
	size_t		count;

	if (header_fields == NULL)
		return position;
	count = json_array_length(header_fields, "partition-spec");
	for (size_t i = 0; i < count; i++)
	{
		LakeJson   *json = json_array_at(header_fields, i);
		int32_t		source_id;

		if (json_find_int32(json, "source-id", &source_id) &&
			source_id == field->source_id &&
			strcmp(json_get_string(json, "transform"),
				   field->transform.text) == 0)
			return (int) i;
	}
	return position;
}

/* Returns the position of the spec's field i in the stored tuples, or -1. */
static int
tuple_position(const ManifestSpec *spec, AvroReader *avro, int i)
{
	const PartitionField *field = &spec->spec->fields[i];
	int			written = avro_reader_record_fields(avro, tuple_path, 2);
	bool		has_ids = false;
	int			position;

	if (i < written && avro_reader_record_field_id(avro, tuple_path, 2, i) == field->field_id)
		return i;
	for (position = 0; position < written; position++)
	{
		int32_t		id = avro_reader_record_field_id(avro, tuple_path, 2,
													 position);

		if (id == field->field_id)
			return position;
		has_ids |= id != -1;
	}
	if (has_ids)
		return -1;
	position = header_position(spec->header_fields, field, i);
	return position < written ? position : -1;
}

/*
 * Returns the length of a day in a type that a date can be promoted to, or 0 for
 * other types.  Iceberg spec, "Schema Evolution".
 */
static int64_t
units_per_day(const LakeType *type)
{
	if (type != NULL && type->kind == LAKE_TIMESTAMP)
		return INT64_C(86400000000);
	if (type != NULL && type->kind == LAKE_TIMESTAMP_NS)
		return INT64_C(86400000000000);
	return 0;
}

void
manifest_spec_project(ManifestSpec *spec, LakeArena *arena, AvroReader *avro)
{
	int			count = spec->spec->field_count;

	spec->fields = lake_alloc_array(arena, (size_t) count, sizeof(TupleField));
	for (int i = 0; i < count; i++)
	{
		const PartitionField *field = &spec->spec->fields[i];
		int			position = tuple_position(spec, avro, i);

		lake_check_interrupts();
		spec->fields[i].slot = -1;
		if (avro_reader_record_field_is_int(avro, tuple_path, 2, position))
			spec->fields[i].units_per_day = units_per_day(field->result_type);
		if (position >= 0)
			spec->fields[i].slot = avro_reader_project_position(avro, tuple_path, 2,
																position);
		/* Treating a missing field as NULL could prune matching files. */
		else if (field->result_type != NULL &&
				 field->transform.kind != TRANSFORM_VOID)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "partition tuples lack the field \"%s\" of partition "
					   "spec %d", field->name, spec->spec->id);
	}
}

const AvroSlot *
manifest_spec_slot(const ManifestSpec *spec, const AvroSlot *slots, int field)
{
	TupleField *stored = &spec->fields[field];
	const AvroSlot *slot;

	if (stored->slot < 0 ||
		spec->spec->fields[field].transform.kind == TRANSFORM_VOID)
		return NULL;
	slot = &slots[stored->slot];
	if (stored->units_per_day == 0 || slot->kind != AVRO_INT)
		return slot->kind == AVRO_NULL ? NULL : slot;
	stored->promoted.kind = AVRO_INT;
	if (ckd_mul(&stored->promoted.i, slot->i, stored->units_per_day))
		lake_throw(LAKE_ERROR_DATETIME,
				   "date of partition field \"%s\" is out of range for timestamp",
				   spec->spec->fields[field].name);
	return &stored->promoted;
}
