/*
 * Comparing an existing table with the settings it was to be created with.
 *
 * Iceberg spec, "Partitioning" and "Sorting".
 */
#include <string.h>

#include "compute/field_term.h"
#include "compute/transform.h"
#include "iceberg/metadata/iceberg_table.h"
#include "iceberg/metadata/partition_spec.h"
#include "iceberg/metadata/properties.h"
#include "iceberg/metadata/sort_order_json.h"
#include "iceberg/update/creation_match.h"

static bool
has_partitioning(LakeArena *arena, const LakeTable *table, const char *text)
{
	const LakePartitionSpec *spec =
		iceberg_find_spec(table, iceberg_table(table)->default_spec_id);
	int			count;
	int			next = 0;
	const LakeTerm *terms = lake_terms_parse(arena, table->schema,
											 "partition_by", text, false,
											 &count);

	for (int i = 0; spec != NULL && i < spec->field_count; i++)
	{
		const PartitionField *field = &spec->fields[i];

		/* Version 1 keeps dropped partition fields as void transforms. */
		if (field->transform.kind == TRANSFORM_VOID)
			continue;
		if (next == count || field->source_id != terms[next].source->id ||
			strcmp(field->transform.text, terms[next].transform.text) != 0)
			return false;
		next++;
	}
	return next == count;
}

static bool
has_sort_order(LakeArena *arena, const LakeTable *table, const char *text)
{
	const LakeSortOrder *actual = iceberg_sort_order(arena, table);
	const LakeSortOrder *wanted = lake_sort_order_parse(arena, table->schema,
														"sort_by", text);

	return actual != NULL && sort_order_equal(actual, wanted);
}

const char *
iceberg_creation_mismatch(LakeArena *arena, ObjectStore *store,
						  const LakeTable *table, const TableCreation *creation)
{
	if (creation->format_version != 0 &&
		creation->format_version != table->format_version)
		return "format_version";
	if (creation->location != NULL &&
		strcmp(lake_store_path(store, arena, creation->location),
			   lake_store_path(store, arena, table->location)) != 0)
		return "location";
	if (creation->partition_by != NULL &&
		!has_partitioning(arena, table, creation->partition_by))
		return "partition_by";
	if (creation->sort_by != NULL &&
		!has_sort_order(arena, table, creation->sort_by))
		return "sort_by";
	for (int i = 0; i < creation->property_count; i++)
	{
		const char *value = iceberg_property(table, creation->properties[i].key);

		if (value == NULL || strcmp(value, creation->properties[i].value) != 0)
			return "properties";
	}
	return NULL;
}
