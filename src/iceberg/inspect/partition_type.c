/*
 * Building the unified partition type of a table.
 *
 * The metadata functions show files of all partition specs in one result, so
 * they need a type that has the fields of every spec.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/sort.h"
#include "iceberg/inspect/partition_type.h"

static bool
is_void(const PartitionField *field)
{
	return field->transform.kind == TRANSFORM_VOID;
}

static bool
is_same_transform(const LakeTransform *a, const LakeTransform *b)
{
	return a->kind == b->kind && a->parameter == b->parameter;
}

/* Sorts by descending spec id, so that the newest field names win. */
static int
compare_specs(const void *a, const void *b)
{
	int32_t		x = (*(const LakePartitionSpec *const *) a)->id;
	int32_t		y = (*(const LakePartitionSpec *const *) b)->id;

	return (x < y) - (x > y);
}

COMPARE_BY_NUMBER(compare_fields, PartitionField, field_id);

/* Reconciles a field of an older spec with the newer one of the same id. */
static void
merge_field(PartitionField *known, const PartitionField *field,
			int32_t spec_id)
{
	if (known->source_id != field->source_id ||
		(!is_same_transform(&known->transform, &field->transform) &&
		 !is_void(known) && !is_void(field)))
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "partition field %d is \"%s\" (%s) in spec %d but \"%s\" "
				   "(%s) in a later one: their partitions cannot be shown "
				   "together", field->field_id, field->name,
				   field->transform.text, spec_id, known->name,
				   known->transform.text);
	/* Version 1 drops a field by making it void. Use its original type. */
	if (is_void(known) && !is_void(field))
	{
		known->transform = field->transform;
		known->result_type = field->result_type;
	}
}

static void
add_spec(LakePartitionSpec *type, BytesMap *by_id, const LakePartitionSpec *spec)
{
	for (int i = 0; i < spec->field_count; i++)
	{
		const PartitionField *field = &spec->fields[i];
		LakeBytes	id = {(const uint8_t *) &field->field_id, sizeof field->field_id};
		PartitionField *known;

		lake_check_interrupts();
		if (field->transform.kind == TRANSFORM_UNKNOWN)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "partition field \"%s\" has the unknown transform "
					   "\"%s\"", field->name, field->transform.text);
		if (field->source_type == NULL)
			continue;
		known = bytes_map_find(by_id, id);
		if (known == NULL)
		{
			type->fields[type->field_count] = *field;
			bytes_map_add(by_id, id, &type->fields[type->field_count++]);
		}
		else
			merge_field(known, field, spec->id);
	}
}

/* Different fields may have had the same name at different times. */
static void
make_names_unique(LakeArena *arena, LakePartitionSpec *type)
{
	BytesMap	names;

	bytes_map_init(&names, arena);
	for (int i = type->field_count - 1; i >= 0; i--)
	{
		PartitionField *field = &type->fields[i];
		LakeBytes	name = {(const uint8_t *) field->name,
		strlen(field->name)};

		if (bytes_map_find(&names, name) == NULL)
			bytes_map_add(&names, name, field);
		else
			field->name = lake_printf(arena, "%s_%d", field->name,
									  field->field_id);
	}
}

const LakePartitionSpec *
iceberg_partition_type(LakeArena *arena, const LakeTable *table)
{
	size_t		count = (size_t) table->spec_count;
	const LakePartitionSpec **specs = lake_alloc_array(arena, count,
													   sizeof *specs);
	LakePartitionSpec *type = lake_alloc(arena, sizeof *type);
	size_t		total = 0;
	BytesMap	by_id;

	for (size_t i = 0; i < count; i++)
	{
		specs[i] = &table->specs[i];
		total += (size_t) specs[i]->field_count;
	}
	lake_sort(specs, count, sizeof *specs, compare_specs);
	type->fields = lake_alloc_array(arena, total, sizeof(PartitionField));
	bytes_map_init(&by_id, arena);
	for (size_t i = 0; i < count; i++)
		add_spec(type, &by_id, specs[i]);
	type->id = -1;
	lake_sort(type->fields, (size_t) type->field_count,
			  sizeof(PartitionField), compare_fields);
	make_names_unique(arena, type);
	return type;
}
